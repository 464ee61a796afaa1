#include <fmt/format.h>

#include <charconv>
#include <cmath>
#include <optional>
#include <system_error>
#include <utility>

#include "base/core/encoding/duration.h"
#include "containers/model/compose/keys/keys.h"
#include "containers/model/compose/limits.h"
#include "containers/model/compose/service.h"

namespace container::compose {
namespace {

// Invalid values are only warnings where earlier releases accepted every value.

void read_update_order(const Place& place, UpdatePace& pace) {
  const std::string order = read_text(place);
  pace.policy.is_start_first = order == "start-first";
  if (order == "start-first" || order == "stop-first") return;
  place.warn(
      fmt::format("this key is ignored: {} must be stop-first or start-first", shown(order)));
}

void read_failure_action(const Place& place, UpdatePace& pace) {
  const std::string action = read_text(place);
  if (action == "continue") {
    pace.policy.on_failure = OnUpdateFailure::proceed;
  } else if (action == "rollback") {
    pace.policy.on_failure = OnUpdateFailure::roll_back;
  } else if (action != "pause") {
    place.warn(
        fmt::format("this key is ignored: {} must be pause, continue or rollback", shown(action)));
  }
}

void read_failure_ratio(const Place& place, UpdatePace& pace) {
  const std::string& text = place.node().text;
  const char* const end = text.data() + text.size();
  double ratio = -1;
  const auto read = std::from_chars(text.data(), end, ratio);
  if (read.ec != std::errc() || read.ptr != end || std::isnan(ratio) || ratio < 0 || ratio > 1) {
    place.refuse(fmt::format("{} must be a number from 0 to 1, such as 0.25", shown(text)));
    return;
  }
  pace.policy.max_failure_ratio = static_cast<std::uint32_t>(std::lround(ratio * kWholeRatio));
}

void read_update_delay(const Place& place, UpdatePace& pace) {
  pace.policy.delay_ms = read_limited_duration_ms(place, kMaxUpdateWaitMs);
}

void read_update_monitor(const Place& place, UpdatePace& pace) {
  pace.policy.monitor_ms = read_limited_duration_ms(place, kMaxUpdateWaitMs);
}

constexpr Key<UpdatePace> kPaceKeys[] = {
    {"parallelism",
     [](const Place& at, UpdatePace& to) {
       to.at_once = static_cast<std::uint32_t>(read_count(at, kMaxReplicas));
     }},
    {"order", read_update_order},
    {"failure_action", read_failure_action},
    {"delay", read_or_ignore<read_update_delay>},
    {"monitor", read_or_ignore<read_update_monitor>},
    {"max_failure_ratio", read_or_ignore<read_failure_ratio>},
};

void read_rollback_pace(const Place& place, std::optional<UpdatePace>& pace) {
  read_map(place, kPaceKeys, pace.emplace());
}

}  // namespace

std::uint64_t read_limited_duration_ms(const Place& place, std::uint64_t max_ms) {
  const std::uint64_t ms = place.node().text == "0" ? 0 : read_duration_ms(place);
  if (ms > max_ms) {
    place.refuse(fmt::format("{} must be at most {}", shown(place.node().text),
                             core::duration_text(max_ms)));
  }
  return ms;
}

void read_update_config(const Place& place, ServiceDraft& service) {
  UpdatePace pace;
  read_map(place, kPaceKeys, pace);
  service.spec.updates_at_once = pace.at_once;
  service.spec.update = pace.policy;
}

void read_rollback_config(const Place& place, ServiceDraft& service) {
  if (place.kind() == Kind::null) return;
  read_or_ignore<read_rollback_pace>(place, service.spec.rollback);
  if (!service.spec.rollback) return;
  UpdatePace& pace = *service.spec.rollback;
  if (pace.policy.on_failure != OnUpdateFailure::roll_back) return;
  pace.policy.on_failure = OnUpdateFailure::pause;
  place.find("failure_action")
      ->warn("this key is ignored: a rollback cannot be rolled back, so use pause or continue");
}

}  // namespace container::compose
