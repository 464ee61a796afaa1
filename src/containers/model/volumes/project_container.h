#pragma once

#include <map>
#include <string>
#include <vector>

namespace container {

inline constexpr const char* kComposeProjectLabel = "com.docker.compose.project";
inline constexpr const char* kSwarmStackLabel = "com.docker.stack.namespace";

/// A container that Docker Compose or Swarm has created for a project with a stack's name.
/// Sent between nodes: fields are only ever appended.
struct ProjectContainer {
  std::string name;
  std::string service;
  bool is_running = false;
  /// The names of its anonymous volumes that hold data, by path in the container.
  std::map<std::string, std::string> anonymous = {};
  bool operator==(const ProjectContainer&) const = default;
};

using ProjectContainers = std::vector<ProjectContainer>;

}  // namespace container
