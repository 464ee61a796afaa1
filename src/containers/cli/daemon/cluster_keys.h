#pragma once

#include <mutex>
#include <optional>
#include <string>

#include "base/ports/timers.h"
#include "containers/adapters/identity/key_change.h"
#include "containers/model/secret/secret_box.h"
#include "containers/service/service.h"

namespace app {

/// Stands between the log, which says how far a rotation of the keys has come, and the peer port,
/// which keeps this node's identity (rule Q32, decision 35). On the logic thread.
class ClusterKeys {
 public:
  ClusterKeys(const ports::Timers& timers, std::string sealing_key)
      : timers_(timers), sealing_key_(std::move(sealing_key)) {}

  /// With the keys of the moment in which it is used, on any thread. This must outlive it.
  container::SecretBox secrets() const;

  /// Draws new keys and has the log ask all nodes to take them. conflict: this node is no voter,
  /// or an earlier rotation is past its first step.
  ports::Task<core::Result<void>> rotate(drivers::ContainerService& node);

  /// None: no rotation is under way.
  std::optional<adapters::KeyChange> change_due(const container::State& state) const;

  /// `identity` is durable and in use: tells the log, if that waits for it.
  ports::Task<void> report(drivers::ContainerService& node, adapters::NodeIdentity identity);

 private:
  const ports::Timers& timers_;
  std::optional<adapters::NextKeys> drawn_;
  mutable std::mutex mutex_;  // Of sealing_key_.
  std::string sealing_key_;
};

}  // namespace app
