#include <fmt/format.h>

#include <utility>

#include "base/cli/client/client_loop.h"
#include "base/cli/tell.h"
#include "containers/cli/commands.h"

namespace app {
namespace {

constexpr const char* kRotateCommand = "node rotate-keys";
constexpr core::Time kLook = std::chrono::milliseconds(250);

std::string progress_of(const ApiJson& rotation) {
  return fmt::format("key rotation step {} of 3 is waiting for {}", rotation.value("step", 0),
                     fmt::join(rotation.value("waits_for", std::vector<std::string>()), ", "));
}

ports::Task<int> run_rotation(ports::asio::any_io_executor executor, ApiWish wish,
                              core::Time timeout) {
  ApiClient client(std::move(executor), wish.nodes);
  const auto until = std::chrono::steady_clock::now() + timeout;
  const ApiJson nothing = ApiJson::object();
  auto cluster = co_await client.change(core::HttpMethod::post, "/v1/cluster/rotate-keys", nothing);
  std::string told;
  while (cluster && (*cluster)["key_rotation"].is_object()) {
    const std::string progress = progress_of((*cluster)["key_rotation"]);
    if (std::chrono::steady_clock::now() >= until) {
      co_return complain(kRotateCommand,
                         progress +
                             ", and --timeout expired. The rotation continues automatically once "
                             "those nodes are running or removed",
                         kFailed);
    }
    if (std::exchange(told, progress) != progress) tell("{}\n", progress);
    co_await pause_for(kLook);
    cluster = co_await client.get("/v1/cluster");
  }
  if (!cluster) co_return complain(kRotateCommand, cluster.error());
  co_return show(wish, *cluster, [](const ApiJson&) {
    return std::string("all nodes use the new keys and no longer trust the old CA\n");
  });
}

int rotate(const Invocation& invocation) {
  const auto wish = api_wish(kRotateCommand, invocation.flags);
  if (!wish) return complain(kRotateCommand, wish.error());
  const auto timeout = invocation.flags.seconds("timeout", core::Time(0));
  if (!timeout) return complain(kRotateCommand, timeout.error());
  return run_client([&](auto executor) { return run_rotation(executor, *wish, *timeout); });
}

}  // namespace

CommandSpec rotate_keys_command() {
  return {.path = kRotateCommand,
          .summary = "Rotate the cluster's CA and the key that encrypts secrets",
          .arguments = {},
          .flags = api_flags({{"timeout", "SECONDS", "120",
                               "Maximum time in seconds to wait for all nodes to switch keys"}}),
          .examples =
              "  # Rotate the keys after removing a node that may be compromised\n"
              "  clouduler node rotate-keys\n",
          .run = rotate,
          .details =
              "Run this command against a voter. Containers keep running during the rotation. "
              "Afterwards, change every secret that the removed node could read."};
}

}  // namespace app
