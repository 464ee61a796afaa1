#include "base/cli/server/take_port.h"

#include <spdlog/spdlog.h>

#include <chrono>
#include <thread>

namespace app {
namespace {

constexpr auto kPatience = std::chrono::seconds(10);
constexpr auto kPause = std::chrono::milliseconds(100);

}  // namespace

core::Result<std::uint16_t> take_port(const std::function<core::Result<std::uint16_t>()>& listen) {
  const auto give_up = std::chrono::steady_clock::now() + kPatience;
  for (bool is_first = true;; is_first = false) {
    auto port = listen();
    if (port || port.error().code != core::Errc::conflict) return port;
    if (std::chrono::steady_clock::now() >= give_up) {
      port.error().context +=
          "; the port is still in use after 10 s. Stop the process that uses it, or choose another "
          "port";
      return port;
    }
    if (is_first) spdlog::warn("{}; retrying for 10 s", port.error().context);
    std::this_thread::sleep_for(kPause);
  }
}

core::Result<std::uint16_t> try_port(const std::function<core::Result<std::uint16_t>()>& listen) {
  auto port = listen();
  if (port || port.error().code != core::Errc::conflict) return port;
  std::this_thread::sleep_for(std::chrono::seconds(1));
  return listen();
}

}  // namespace app
