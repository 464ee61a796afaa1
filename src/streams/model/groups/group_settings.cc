#include "streams/model/groups/group_settings.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>
#include <limits>
#include <optional>
#include <set>
#include <utility>

#include "base/core/encoding/ascii.h"
#include "streams/model/config_values.h"
#include "streams/model/state/command.h"

namespace stream {
namespace {

constexpr std::int64_t kMaxInt32Setting = std::numeric_limits<std::int32_t>::max();
constexpr std::int64_t kMaxInt64Setting = std::numeric_limits<std::int64_t>::max();
// An error message repeats at most this much of a name or a value.
constexpr std::size_t kMaxQuotedSetting = 100;

GroupSetting int_setting(std::string_view name, std::int64_t fallback, std::int64_t min,
                         std::int64_t max) {
  return {std::string(name), GroupSettingType::int32, std::to_string(fallback), min, max};
}

GroupSetting time_setting(std::string_view name, const TimeRange& range) {
  return int_setting(name, range.fallback.count(), range.min.count(), range.max.count());
}

GroupSetting internal_setting(GroupSetting setting) {
  setting.is_internal = true;
  return setting;
}

std::string quoted_setting(std::string_view text) {
  const bool is_long = text.size() > kMaxQuotedSetting;
  std::size_t end = std::min(text.size(), kMaxQuotedSetting);
  while (is_long && end > 0 && (static_cast<unsigned char>(text[end]) & 0xC0U) == 0x80U) --end;
  return fmt::format("'{}{}'", text.substr(0, end), is_long ? "..." : "");
}

std::unexpected<core::Error> group_setting_must_be(std::string rule) {
  return core::fail(core::Errc::invalid, std::move(rule));
}

core::Result<std::string> canonical_number(const GroupSetting& setting, std::string_view text) {
  const auto number = parse_config_long(text);
  if (number && *number >= setting.min && *number <= setting.max) return std::to_string(*number);
  return group_setting_must_be(fmt::format("an integer from {} to {}", setting.min, setting.max));
}

core::Result<std::string> canonical_list(std::string_view text) {
  std::string list;
  std::set<std::string_view> seen;
  for (const std::string_view item : split_config_list(text)) {
    if (item.empty() || !seen.insert(item).second) {
      return group_setting_must_be("a comma-separated list without empty or duplicate items");
    }
    list.append(list.empty() ? "" : ",").append(item);
  }
  return list;
}

/// Whether the text is an ISO 8601 duration as Java's Duration.parse() accepts it, without minus
/// signs.
bool is_iso_duration(std::string_view text) {
  const RE2 syntax(R"((?i)\+?P(\+?\d+D)?(T(\+?\d+H)?(\+?\d+M)?(\+?\d+([.,]\d{0,9})?S)?)?)");
  const std::string lower = core::lower_case(text);
  return RE2::FullMatch(lower, syntax) && !lower.ends_with('p') && !lower.ends_with('t');
}

core::Result<std::string> canonical_text(std::string_view name, std::string_view text) {
  constexpr std::string_view kByDuration = "by_duration:";
  if (name == "share.auto.offset.reset" && text != "latest" && text != "earliest" &&
      !(text.starts_with(kByDuration) && is_iso_duration(text.substr(kByDuration.size())))) {
    return group_setting_must_be(
        "latest, earliest or by_duration: followed by a duration such as PT1H");
  }
  if (name == "share.isolation.level" && text != "read_committed" && text != "read_uncommitted") {
    return group_setting_must_be("read_committed or read_uncommitted");
  }
  if (name == "streams.assignor.name" && text != "sticky") return group_setting_must_be("sticky");
  if (name == "errors.deadletterqueue.topic.name" && text.starts_with("__")) {
    return group_setting_must_be("a name that does not start with __");
  }
  return std::string(text);
}

/// invalid: the context completes "must be".
core::Result<std::string> canonical_value(const GroupSetting& setting, std::string_view value) {
  if (value.size() > kMaxSettingBytes) {
    return group_setting_must_be(fmt::format("at most {} bytes long", kMaxSettingBytes));
  }
  const std::string_view text = trim_config(value);
  switch (setting.type) {
    case GroupSettingType::int32:
    case GroupSettingType::int64: return canonical_number(setting, text);
    case GroupSettingType::list: return canonical_list(text);
    case GroupSettingType::text: return canonical_text(setting.name, text);
    case GroupSettingType::boolean: break;
  }
  const std::optional<bool> is_on = parse_config_boolean(text);
  if (!is_on) return group_setting_must_be("true or false");
  return std::string(*is_on ? "true" : "false");
}

const GroupSetting* find_group_setting(const std::vector<GroupSetting>& known,
                                       std::string_view name) {
  const auto found = std::find_if(known.begin(), known.end(),
                                  [name](const GroupSetting& one) { return one.name == name; });
  return found == known.end() ? nullptr : &*found;
}

std::optional<std::int64_t> stored_number(const GroupSettings& settings, std::string_view name) {
  const auto found = settings.find(std::string(name));
  if (found == settings.end()) return std::nullopt;
  return parse_config_long(found->second);
}

core::Result<void> check_sessions(const GroupSettings& settings,
                                  const std::vector<GroupSetting>& known) {
  GroupSettings all = settings;
  for (const GroupSetting& setting : known) all.try_emplace(setting.name, setting.fallback);
  for (const std::string_view kind : {"consumer", "share", "streams"}) {
    const std::string session = fmt::format("{}.session.timeout.ms", kind);
    const std::string heartbeat = fmt::format("{}.heartbeat.interval.ms", kind);
    if (stored_number(all, session) > stored_number(all, heartbeat)) continue;
    return core::fail(core::Errc::invalid, fmt::format("{}={} must be greater than {}={}", session,
                                                       all[session], heartbeat, all[heartbeat]));
  }
  return {};
}

/// The flags that set the limits of a configuration, for an error message.
std::string_view limit_flags_of(std::string_view name) {
  if (name == kConsumerSessionSetting) {
    return " (see --kafka-consumer-min-session-timeout and --kafka-consumer-max-session-timeout)";
  }
  if (name != kConsumerHeartbeatSetting) return "";
  return " (see --kafka-consumer-min-heartbeat-interval and "
         "--kafka-consumer-max-heartbeat-interval)";
}

std::chrono::milliseconds clamped_time(const GroupSettings* settings, std::string_view name,
                                       const TimeRange& range) {
  if (settings == nullptr) return range.fallback;
  const auto stored = stored_number(*settings, name);
  if (!stored) return range.fallback;
  return std::clamp(std::chrono::milliseconds(*stored), range.min, range.max);
}

}  // namespace

std::string GroupSetting::broker_name() const {
  if (name == "streams.assignor.name") return "group.streams.assignors";
  const bool has_none = name.starts_with("errors.") || name == "share.auto.offset.reset" ||
                        name == "share.isolation.level" || name == "share.renew.acknowledge.enable";
  return has_none ? name : "group." + name;
}

std::vector<GroupSetting> group_settings(const ConsumerLimits& limits) {
  using Type = GroupSettingType;
  // The constant ranges are those of a Kafka broker with its default configuration.
  return {
      int_setting("consumer.assignment.interval.ms", 1'000, 0, 15'000),
      internal_setting({"consumer.assignor.offload.enable", Type::boolean, "true"}),
      time_setting(kConsumerHeartbeatSetting, limits.heartbeat),
      time_setting(kConsumerSessionSetting, limits.session),
      {"errors.deadletterqueue.copy.record.enable", Type::boolean, "false"},
      {"errors.deadletterqueue.topic.name", Type::text, ""},
      int_setting("share.assignment.interval.ms", 1'000, 0, 15'000),
      internal_setting({"share.assignor.offload.enable", Type::boolean, "true"}),
      {"share.auto.offset.reset", Type::text, "latest"},
      int_setting("share.delivery.count.limit", 5, 2, 10),
      int_setting("share.heartbeat.interval.ms", 5'000, 5'000, 15'000),
      {"share.isolation.level", Type::text, "read_uncommitted"},
      int_setting("share.partition.max.record.locks", 2'000, 100, 4'000),
      int_setting("share.record.lock.duration.ms", 30'000, 15'000, 60'000),
      {"share.renew.acknowledge.enable", Type::boolean, "true"},
      int_setting("share.session.timeout.ms", 45'000, 45'000, 60'000),
      internal_setting(
          {"streams.acceptable.recovery.lag", Type::int64, "10000", 0, kMaxInt64Setting}),
      int_setting("streams.assignment.interval.ms", 1'000, 0, 15'000),
      {"streams.assignor.name", Type::text, "sticky"},
      internal_setting({"streams.assignor.offload.enable", Type::boolean, "true"}),
      int_setting("streams.heartbeat.interval.ms", 5'000, 5'000, 15'000),
      int_setting("streams.initial.rebalance.delay.ms", 3'000, 0, kMaxInt32Setting),
      int_setting("streams.num.standby.replicas", 0, 0, 2),
      internal_setting(int_setting("streams.num.warmup.replicas", 2, 0, 20)),
      {"streams.rack.aware.assignment.tags", Type::list, ""},
      int_setting("streams.session.timeout.ms", 45'000, 45'000, 60'000),
      internal_setting(
          int_setting("streams.task.offset.interval.ms", 60'000, 15'000, kMaxInt32Setting)),
  };
}

core::Result<GroupSettings> checked_group_settings(GroupSettings settings,
                                                   const ConsumerLimits& limits) {
  const std::vector<GroupSetting> known = group_settings(limits);
  for (auto& [name, value] : settings) {
    const GroupSetting* setting = find_group_setting(known, name);
    if (setting == nullptr) {
      return core::fail(core::Errc::invalid,
                        fmt::format("unknown group configuration {}", quoted_setting(name)));
    }
    auto canonical = canonical_value(*setting, value);
    if (!canonical) {
      return core::fail(core::Errc::invalid,
                        fmt::format("invalid value {} for {}: must be {}{}", quoted_setting(value),
                                    name, canonical.error().context, limit_flags_of(name)));
    }
    value = std::move(*canonical);
  }
  TRY_VOID(check_sessions(settings, known));
  return settings;
}

ConsumerTimes consumer_times(const GroupSettings* settings, const ConsumerLimits& limits) {
  ConsumerTimes times{clamped_time(settings, kConsumerSessionSetting, limits.session),
                      clamped_time(settings, kConsumerHeartbeatSetting, limits.heartbeat)};
  if (times.heartbeat >= times.session) {
    times.heartbeat = std::max(times.session / 3, std::chrono::milliseconds(1));
  }
  return times;
}

}  // namespace stream
