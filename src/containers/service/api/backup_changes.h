#pragma once

#include <functional>
#include <string>

#include "base/ports/timers.h"
#include "containers/model/secret/secret_box.h"
#include "containers/model/state/backup_row.h"
#include "containers/service/api/json/view_json.h"
#include "containers/service/service.h"

namespace drivers {

/// `GET /v1/backup`. Pure.
ApiJson backup_json(const container::State& state);

/// Seals the keys of the cluster that this node has to the public half of a recovery key.
using SealKeys = std::function<core::Result<container::RecoveryKey>(const std::string& public_key)>;

/// What an operator may change about the backup. On the logic thread; errors as ContainerChanges
/// has them.
class BackupChanges {
 public:
  using Answer = ports::Task<core::Result<ApiJson>>;

  BackupChanges(ContainerService& service, ports::Timers& timers,
                const container::SecretBox& secrets, SealKeys seal_keys)
      : service_(service), timers_(timers), secrets_(secrets), seal_keys_(std::move(seal_keys)) {}

  Answer set(ApiJson asked);
  Answer turn_off();
  /// Returns when the leader has looked at the remote, or after a while.
  Answer look_now();
  Answer set_recovery_key(ApiJson asked);

 private:
  /// The version of what it set.
  ports::Task<core::Result<core::Index>> propose(container::BackupPlace place, core::Index seen);

  ContainerService& service_;
  ports::Timers& timers_;
  const container::SecretBox& secrets_;
  const SealKeys seal_keys_;
};

}  // namespace drivers
