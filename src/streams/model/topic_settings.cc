#include "streams/model/topic_settings.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <vector>

#include "base/core/encoding/ascii.h"
#include "base/core/encoding/number.h"

namespace stream {
namespace {

using Type = SettingType;

constexpr std::int64_t kMostInt = std::numeric_limits<std::int32_t>::max();
constexpr std::int64_t kMostLong = std::numeric_limits<std::int64_t>::max();
constexpr std::string_view kForEver = "9223372036854775807";
constexpr std::string_view kTiered = "all records are always uploaded to the object store";
constexpr std::string_view kAnyTime =
    "record timestamps are not checked against the server's clock";

constexpr std::array kKnown{
    KnownSetting{"cleanup.policy", "log.cleanup.policy", Type::list, "delete", 0, 0,
                 "compact,delete"},
    KnownSetting{"compression.type", "compression.type", Type::text, "producer", 0, 0, "producer",
                 "batches are stored with the producer's compression"},
    KnownSetting{"delete.retention.ms", "log.cleaner.delete.retention.ms", Type::big_integer,
                 "86400000"},
    KnownSetting{"file.delete.delay.ms", "log.segment.delete.delay.ms", Type::big_integer, "60000"},
    KnownSetting{"flush.messages", "log.flush.interval.messages", Type::big_integer, kForEver, 1},
    KnownSetting{"flush.ms", "log.flush.interval.ms", Type::big_integer, kForEver},
    KnownSetting{"index.interval.bytes", "log.index.interval.bytes", Type::integer, "4096", 0,
                 kMostInt},
    KnownSetting{"local.retention.bytes", "log.local.retention.bytes", Type::big_integer, "-2", -2,
                 kMostLong, "", kTiered},
    KnownSetting{"local.retention.ms", "log.local.retention.ms", Type::big_integer, "-2", -2,
                 kMostLong, "", kTiered},
    KnownSetting{"max.compaction.lag.ms", "log.cleaner.max.compaction.lag.ms", Type::big_integer,
                 kForEver, 1, kMostLong, "", "log compaction by key is not supported"},
    KnownSetting{"max.message.bytes", "message.max.bytes", Type::integer, "", 0, kMostInt},
    KnownSetting{"message.timestamp.after.max.ms", "log.message.timestamp.after.max.ms",
                 Type::big_integer, kForEver, 0, kMostLong, "", kAnyTime},
    KnownSetting{"message.timestamp.before.max.ms", "log.message.timestamp.before.max.ms",
                 Type::big_integer, kForEver, 0, kMostLong, "", kAnyTime},
    KnownSetting{"message.timestamp.type", "log.message.timestamp.type", Type::text, "CreateTime",
                 0, 0, "CreateTime,LogAppendTime"},
    KnownSetting{"min.cleanable.dirty.ratio", "log.cleaner.min.cleanable.ratio", Type::real, "0.5",
                 0, 1},
    KnownSetting{"min.compaction.lag.ms", "log.cleaner.min.compaction.lag.ms", Type::big_integer,
                 "0"},
    KnownSetting{"min.insync.replicas", "min.insync.replicas", Type::integer, "1", 1, kMostInt},
    KnownSetting{"preallocate", "log.preallocate", Type::boolean, "false", 0, 0, "false,true"},
    KnownSetting{"remote.storage.enable", "", Type::boolean, "false", 0, 0, "false,true", kTiered},
    KnownSetting{"retention.bytes", "log.retention.bytes", Type::big_integer, "-1", -1},
    KnownSetting{"retention.ms", "log.retention.ms", Type::big_integer, "-1", -1},
    KnownSetting{"segment.bytes", "log.segment.bytes", Type::integer, "1073741824", 14, kMostInt},
    KnownSetting{"segment.index.bytes", "log.index.size.max.bytes", Type::integer, "10485760", 4,
                 kMostInt},
    KnownSetting{"segment.jitter.ms", "log.roll.jitter.ms", Type::big_integer, "0"},
    KnownSetting{"segment.ms", "log.roll.ms", Type::big_integer, "604800000", 1},
    KnownSetting{"unclean.leader.election.enable", "unclean.leader.election.enable", Type::boolean,
                 "false", 0, 0, "false,true"},
};

/// What stands between the commas, each once, in order of its first appearance.
std::vector<std::string_view> items_in(std::string_view text) {
  std::vector<std::string_view> items;
  while (!text.empty()) {
    const std::size_t comma = std::min(text.find(','), text.size());
    const std::string_view item = core::trimmed(text.substr(0, comma));
    if (std::find(items.begin(), items.end(), item) == items.end()) items.push_back(item);
    text.remove_prefix(std::min(comma + 1, text.size()));
  }
  return items;
}

std::string joined(const std::vector<std::string_view>& items) {
  std::string text;
  for (const std::string_view item : items) text.append(text.empty() ? "" : ",").append(item);
  return text;
}

std::optional<double> parse_real(std::string_view text) {
  double number = 0;
  const char* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, number);
  return error == std::errc() && stop == end ? std::optional(number) : std::nullopt;
}

/// What it must be; empty: it is.
std::string broken_rule(const KnownSetting& known, std::string_view value) {
  const std::vector<std::string_view> choices = items_in(known.choices);
  const auto is_choice = [&choices](std::string_view item) {
    return std::find(choices.begin(), choices.end(), item) != choices.end();
  };
  switch (known.type) {
    case Type::boolean:
    case Type::text: return is_choice(value) ? "" : fmt::format("one of {}", known.choices);
    case Type::list: {
      const std::vector<std::string_view> items = items_in(value);
      const bool is_good = !items.empty() && std::all_of(items.begin(), items.end(), is_choice);
      return is_good ? "" : fmt::format("one or more of {}", known.choices);
    }
    case Type::real: {
      const auto number = parse_real(value);
      const bool is_good = number && *number >= static_cast<double>(known.least) &&
                           *number <= static_cast<double>(known.most);
      return is_good ? "" : fmt::format("a number from {} to {}", known.least, known.most);
    }
    case Type::integer:
    case Type::big_integer: {
      const auto number = core::parse_number<std::int64_t>(value);
      const bool is_good = number && *number >= known.least && *number <= known.most;
      return is_good ? "" : fmt::format("a whole number from {} to {}", known.least, known.most);
    }
  }
  return "a valid value";
}

tl::unexpected<core::Error> unknown(std::string_view name) {
  return core::fail(core::Errc::invalid,
                    fmt::format("unknown or unsupported topic configuration '{}'", name));
}

const std::string* value_in(const TopicSettings& settings, const char* name) {
  const auto found = settings.find(name);
  return found == settings.end() ? nullptr : &found->second;
}

/// None: it is not set, or says that there is no limit.
std::optional<std::int64_t> limit_in(const TopicSettings& settings, const char* name) {
  const std::string* value = value_in(settings, name);
  if (value == nullptr) return std::nullopt;
  const auto number = core::parse_number<std::int64_t>(*value);
  return number && *number >= 0 ? number : std::nullopt;
}

}  // namespace

std::span<const KnownSetting> known_settings() {
  return kKnown;
}

const KnownSetting* find_setting(std::string_view name) {
  const auto found = std::find_if(kKnown.begin(), kKnown.end(),
                                  [name](const KnownSetting& one) { return one.name == name; });
  return found == kKnown.end() ? nullptr : &*found;
}

core::Result<std::string> checked_setting(std::string_view name, std::string_view value) {
  const KnownSetting* known = find_setting(name);
  if (known == nullptr) return unknown(name);
  value = core::trimmed(value);
  if (!known->why_fixed.empty() && value != known->fallback) {
    return core::fail(core::Errc::invalid,
                      fmt::format("{}={}: only {} is supported, because {}", name, value,
                                  known->fallback, known->why_fixed));
  }
  if (const std::string rule = broken_rule(*known, value); !rule.empty()) {
    return core::fail(core::Errc::invalid, fmt::format("{}={}: must be {}", name, value, rule));
  }
  return known->type == Type::list ? joined(items_in(value)) : std::string(value);
}

core::Result<void> change_setting(TopicSettings& settings, std::string_view name,
                                  SettingChange change, std::string_view value) {
  const std::string key(name);
  if (change == SettingChange::unset) {
    // Of whatever name: MirrorMaker takes away all that another cluster has by default.
    settings.erase(key);
    return {};
  }
  const KnownSetting* known = find_setting(name);
  if (known == nullptr) return unknown(name);
  std::string wanted(value);
  if (change != SettingChange::set) {
    if (known->type != Type::list) {
      return core::fail(
          core::Errc::invalid,
          fmt::format("{} is not a list, so the append and subtract operations do not apply",
                      name));
    }
    const std::string* had = value_in(settings, key.c_str());
    const std::string before(had == nullptr ? known->fallback : std::string_view(*had));
    std::vector<std::string_view> items = items_in(before);
    for (const std::string_view item : items_in(value)) {
      std::erase(items, item);
      if (change == SettingChange::append) items.push_back(item);
    }
    wanted = joined(items);
  }
  TRY(std::string checked, checked_setting(name, wanted));
  settings[key] = std::move(checked);
  return {};
}

TopicRules rules_of(const TopicSettings* settings) {
  TopicRules rules;
  if (settings == nullptr) return rules;
  if (const auto most = limit_in(*settings, "max.message.bytes")) {
    rules.max_batch = static_cast<std::size_t>(*most);
  }
  const std::string* type = value_in(*settings, "message.timestamp.type");
  rules.stamps = type != nullptr && *type == "LogAppendTime";
  const std::string* policy = value_in(*settings, "cleanup.policy");
  const std::string_view chosen = policy == nullptr ? std::string_view("delete") : *policy;
  const std::vector<std::string_view> policies = items_in(chosen);
  const auto has = [&policies](std::string_view one) {
    return std::find(policies.begin(), policies.end(), one) != policies.end();
  };
  rules.needs_keys = has("compact");
  if (!has("delete")) return rules;  // Then neither age nor size counts.
  rules.keep_ms = limit_in(*settings, "retention.ms");
  if (const auto most = limit_in(*settings, "retention.bytes")) {
    rules.keep_bytes = static_cast<std::uint64_t>(*most);
  }
  return rules;
}

}  // namespace stream
