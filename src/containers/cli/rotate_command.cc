#include <fmt/format.h>

#include <utility>

#include "base/cli/client/client_loop.h"
#include "base/cli/wait_flags.h"
#include "containers/cli/commands.h"

namespace app {
namespace {

constexpr const char* kRotateCommand = "node rotate-keys";
constexpr core::Time kLook = std::chrono::milliseconds(250);

AdminTask rotate(AdminCall& call) {
  CO_TRY(const WaitOptions wait, wait_options(call.flags));
  const auto until = wait.deadline();
  CO_TRY(auto cluster, co_await call.client.post<api::Cluster>("/v1/cluster/rotate-keys"));
  if (!wait.waits) co_return call.show(cluster, "the key rotation has started\n");
  while (cluster.key_rotation) {
    const std::string progress =
        fmt::format("key rotation step {} of 3 is waiting for {}", cluster.key_rotation->step,
                    fmt::join(cluster.key_rotation->waits_for, ", "));
    if (std::chrono::steady_clock::now() >= until) {
      co_return complain(kRotateCommand,
                         progress +
                             ", and --timeout expired. The rotation continues automatically once "
                             "those nodes are running or removed",
                         kFailed);
    }
    call.progress(progress);
    co_await pause_for(kLook);
    CO_TRY(cluster, co_await call.client.get<api::Cluster>("/v1/cluster"));
  }
  co_return call.show(cluster, "all nodes use the new keys and no longer trust the old CA\n");
}

}  // namespace

CommandSpec rotate_keys_command() {
  return {.path = kRotateCommand,
          .summary = "Rotate the cluster's CA and the key that encrypts secrets",
          .arguments = {},
          .flags = api_flags(with_waiting(kWaits, "all nodes use the new keys",
                                          {{"timeout", "DURATION", "2m",
                                            "Maximum time to wait for all nodes to switch keys"}})),
          .examples =
              "  # Rotate the keys after removing a node that may be compromised\n"
              "  clouduler node rotate-keys\n",
          .run = calls(kContainerApi, rotate),
          .details =
              "Run this command against a voter. Containers keep running during the rotation. "
              "Afterwards, change every secret that the removed node could read."};
}

}  // namespace app
