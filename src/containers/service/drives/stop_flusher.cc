#include "containers/service/drives/stop_flusher.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "base/ports/concurrency.h"
#include "containers/model/drives/mounts.h"

namespace drivers {
namespace {

constexpr core::Time kFlushRetryPause = std::chrono::seconds(2);

}  // namespace

container::StopFacts StopFlusher::facts(const container::State& view) const {
  return {view, self_, drives_.responding(), drives_.lasting(), ports_.timers.now()};
}

bool StopFlusher::look(const container::State& view) {
  stops_.look(facts(view));
  start_flushes(view);
  const auto is_released = [&](const container::Run& run) {
    if (!stops_.may_confirm(facts(view), run)) return false;
    for (const std::string& drive : stops_.unflushed_drives(view, run)) {
      log_warning(
          fmt::format("{} is handed over without a flush of drive {}, which has no storage fence; "
                      "reboot this node before the drive returns, to discard its cached writes",
                      text_of(run.instance), drive));
    }
    return true;
  };
  return std::erase_if(withheld_, is_released) > 0;
}

std::vector<container::StoppedRun> StopFlusher::confirmable(
    const container::State& view, std::vector<container::StoppedRun> stopped) {
  stops_.look(facts(view));
  std::erase_if(stopped, [&](const container::StoppedRun& one) {
    stops_.on_stopped(one.run, ports_.timers.now());
    if (stops_.may_confirm(facts(view), one.run)) return false;
    withheld_.insert(one.run);
    return true;
  });
  start_flushes(view);
  return stopped;
}

void StopFlusher::start_flushes(const container::State& view) {
  for (auto& [drive, batch] : stops_.due_flushes(view)) {
    // A flush of another mount proves nothing about the cache of the one that the runs used.
    const auto mount = drives_.responding().find(drive);
    const bool is_same_mount = mount != drives_.responding().end() &&
                               mount->second.client == mount_of(view, self_, drive).client;
    if (!is_same_mount || !flushing_.insert(drive).second) continue;
    ports::spawn(ports_.executor, flush(drive, std::move(batch)));
  }
}

ports::Task<void> StopFlusher::flush(std::string drive, container::FlushBatch batch) {
  std::vector<std::string> paths(batch.paths.begin(), batch.paths.end());
  const auto flushed = co_await ports_.mounts.flush(drive, std::move(paths));
  if (flushed) {
    stops_.on_flushed(drive, batch);
    on_flushed();
  } else {
    log_warning(
        fmt::format("cannot flush drive {}, will retry: {}", drive, flushed.error().context));
    co_await ports_.timers.sleep_until(ports_.timers.now() + kFlushRetryPause);
  }
  flushing_.erase(drive);
}

}  // namespace drivers
