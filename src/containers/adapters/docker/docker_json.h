#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/core/result.h"
#include "base/core/time.h"
#include "containers/ports/container_engine.h"

namespace adapters {

// The Engine API's JSON and our values. Pure; docs/internals/docker.md says what is asked of
// Docker.

/// The body of POST /containers/create. Further networks are connected to afterwards: before API
/// 1.44 a container is created in one at most.
std::string create_body(const ports::ContainerConfig& config);

/// The warnings in the response to a create request, such as a limit that the kernel lacks.
std::vector<std::string> create_warnings(const std::string& body);

/// The body of POST /networks/NAME/connect.
std::string connect_body(const std::string& container, const ports::ContainerConfig& config,
                         const std::string& network);

std::string network_body(const ports::NetworkConfig& config);

/// The answer to GET /containers/json, which came at `now`. corrupt: it is something else.
core::Result<std::vector<ports::ContainerSeen>> containers_of(const std::string& body,
                                                              core::WallMs now);

core::Result<ports::EngineFacts> facts_of(const std::string& body);

/// The text field `name` of an answer; empty if it has none.
std::string text_in(const std::string& body, const char* name);

/// What the list says of health and exit code in words: "Up 5 seconds (healthy)", "Exited (137) 2
/// seconds ago". Asking for more would be an inspect, which hangs with a container that does (Q35).
ports::ContainerSeen::Health health_in(std::string_view status);
std::int64_t exit_code_in(std::string_view status);

/// How long ago something was that the list tells in words, `5 minutes` or `About an hour`: no less
/// than the first, and less than the second.
std::pair<core::Time, core::Time> age_in(std::string_view words);

/// Of what a registry has; empty: the body does not tell.
std::string digest_in(const std::string& body);

/// The error in a piece of progress, which comes after a status of 200; empty if it is none.
std::string error_in_progress(const std::string& line);

/// `image` as the repository and the tag or digest that POST /images/create wants apart: without a
/// tag it would fetch all of them.
struct ImageName {
  std::string repository;
  std::string tag;
  bool operator==(const ImageName&) const = default;
};
ImageName split_image(std::string_view image);

/// Whether an inspected container has a json-file log that is never rotated.
bool has_unlimited_log(const std::string& inspected);

}  // namespace adapters
