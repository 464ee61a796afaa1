#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/cluster/problem.h"
#include "base/core/result.h"
#include "base/core/time.h"
#include "base/log/verdict.h"
#include "base/ports/task.h"
#include "containers/model/schedule/image_needs.h"
#include "containers/model/state/command.h"
#include "containers/model/state/state.h"
#include "containers/model/volumes/project_container.h"

namespace drivers {

/// What a node knows of itself and of the others at this moment, beyond what the log says.
struct ContainerStatus {
  core::NodeId self{};
  bool has_quorum = false;  // It was sure of one within the last 1.5 s (C09, C10).
  bool is_fenced = true;
  std::string fenced_because;  // A sentence, if it is.
  std::optional<core::NodeId> leader;
  bool is_leader = false;
  std::optional<core::Time> quorum_age;   // Since it was last sure of a quorum; none: never yet.
  std::optional<core::Time> guard_until;  // Until when its guard lets runs go on; none: no guard.
  cluster::Problems clock_problems;       // Empty unless the clocks of the nodes differ.
  bool has_clock_jumped = false;          // And the new time is not accepted yet.
  core::WallMs date_ms = 0;               // The latest plausible time.

  struct Probe {
    /// Since the last answered one left; none: it has not answered this leader.
    std::optional<core::Time> answered_ago;
    std::string problem;     // What its answer, or its silence, says is wrong; empty: nothing.
    bool is_fenced = false;  // Its answer said so.
  };
  std::map<core::NodeId, Probe> probes;  // Known to the leader, and to others from its beats.

  struct Handover {
    core::Time safe_in{};  // At the latest, if its node stays silent. 0: somebody has to say so.
    std::string why;       // Whom it waits for.
  };
  std::map<container::Run, Handover> handovers;  // Of leaving runs that hold somebody up; so, too.
};

/// The progress of a pull on one node. Sent between nodes: fields are only ever appended.
struct PullStatus {
  enum class State : std::uint8_t { pulling, present, failed };
  State state = State::pulling;
  std::string error = {};
};

using StorageStates = std::map<container::Storage, container::StorageState>;

/// A container node as its API and its command line see it. containers/service/node.h is one; tests
/// of the API have another.
class ContainerService {
 public:
  ContainerService() = default;
  ContainerService(const ContainerService&) = delete;
  ContainerService& operator=(const ContainerService&) = delete;
  virtual ~ContainerService() = default;

  virtual container::StatePtr view() const = 0;
  virtual ContainerStatus status() const = 0;

  /// Through the log, from any node; `view` shows its effect when this returns.
  /// unavailable: nothing happened; there is no leader, say. unknown: it may yet.
  virtual ports::Task<core::Result<cmdlog::Outcome>> propose(container::Command command) = 0;

  /// Returns when `view` is newer than `after`.
  virtual ports::Task<void> changed(core::Index after) = 0;

  /// Which image a registry has under that name now, as this node's engine hears it.
  virtual ports::Task<core::Result<std::string>> digest(std::string image) = 0;

  /// Has `node` pull an image, and waits about a second for the result. Call again while it is
  /// `pulling`. An error means that the node could not be asked.
  virtual ports::Task<core::Result<PullStatus>> pull(core::NodeId node,
                                                     container::ImageRequest request) = 0;

  /// Returns the stack's services that have a container on `node` whose image name now refers to
  /// another local image. Ignores containers that are already being replaced.
  virtual ports::Task<core::Result<container::Words>> retagged_services(core::NodeId node,
                                                                        std::string stack) = 0;

  /// Returns what `node` has at those storages, except for drives that it cannot read.
  virtual ports::Task<core::Result<StorageStates>> inspect_volumes(
      core::NodeId node, std::vector<container::Storage> storages) = 0;

  /// Returns the containers that Compose or Swarm has created on `node` for that project.
  virtual ports::Task<core::Result<container::ProjectContainers>> project_containers(
      core::NodeId node, std::string project) = 0;

  /// Returns the content of an upload, and fetches it from another node if necessary.
  virtual ports::Task<core::Result<std::string>> read_upload(container::UploadRef upload) = 0;
};

}  // namespace drivers
