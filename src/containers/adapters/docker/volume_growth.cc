#include "containers/adapters/docker/volume_growth.h"

#include "base/adapters/process/process.h"
#include "containers/adapters/docker/docker_json.h"
#include "containers/adapters/docker/docker_request.h"

namespace adapters {

ports::Task<std::string> VolumeGrowth::measure(std::vector<std::string> volumes,
                                               core::Time timeout) {
  std::string sizes;
  for (const std::string& name : volumes) {
    const std::string target = "/volumes/" + docker::encoded(name);
    const auto body = co_await api_.get(target);
    if (!body) break;
    const auto work = [path = text_in(*body, "Mountpoint"), timeout] {
      return run_program({"du", "--summarize", "--bytes", "--", path}, tool_options(timeout));
    };
    auto measuring = thread_.run(work);
    const auto size = co_await std::move(measuring);
    if (size) sizes += size->output;
  }
  co_return sizes;
}

ports::Task<void> VolumeGrowth::await_stall(std::vector<std::string> volumes, core::Time timeout) {
  for (std::optional<std::string> earlier;;) {
    co_await timers_.sleep_until(timers_.now() + timeout / 2);
    std::string sizes = co_await measure(volumes, timeout);
    if (sizes == earlier) co_return;
    earlier = std::move(sizes);
  }
}

}  // namespace adapters
