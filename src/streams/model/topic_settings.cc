#include "streams/model/topic_settings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "base/core/encoding/number.h"
#include "streams/model/cleaner/cleaner_state.h"
#include "streams/model/config_values.h"
#include "streams/model/features.h"

namespace stream {
namespace {

using Type = SettingType;

constexpr std::int64_t kMostInt = std::numeric_limits<std::int32_t>::max();
constexpr std::int64_t kMostLong = std::numeric_limits<std::int64_t>::max();
constexpr std::string_view kForEver = "9223372036854775807";
constexpr std::int64_t kLeastInt = std::numeric_limits<std::int32_t>::min();
constexpr std::int64_t kLeastLong = std::numeric_limits<std::int64_t>::min();
constexpr std::string_view kGzipLevel = "compression.gzip.level";

// Nodes from before kKeyCompaction ignore these, and accept only their defaults.
constexpr std::array<std::string_view, 5> kSinceCleanerFormat{
    "compression.type", "max.compaction.lag.ms", "max.decompressed.message.bytes",
    "message.timestamp.after.max.ms", "message.timestamp.before.max.ms"};

constexpr std::array kKnown{
    KnownSetting{"cleanup.policy", "log.cleanup.policy", Type::list, "delete", 0, 0,
                 "compact,delete"},
    KnownSetting{kGzipLevel, kGzipLevel, Type::integer, "-1", -1, 9},
    KnownSetting{"compression.lz4.level", "compression.lz4.level", Type::integer, "9", 1, 17},
    KnownSetting{"compression.type", "compression.type", Type::text, "producer", 0, 0,
                 "uncompressed,zstd,lz4,snappy,gzip,producer"},
    KnownSetting{"compression.zstd.level", "compression.zstd.level", Type::integer, "3", -131'072,
                 22},
    KnownSetting{"delete.retention.ms", "log.cleaner.delete.retention.ms", Type::big_integer,
                 "86400000"},
    KnownSetting{"errors.deadletterqueue.group.enable", "", Type::boolean, "false"},
    KnownSetting{"file.delete.delay.ms", "log.segment.delete.delay.ms", Type::big_integer, "60000"},
    KnownSetting{"flush.messages", "log.flush.interval.messages", Type::big_integer, kForEver, 1},
    KnownSetting{"flush.ms", "log.flush.interval.ms", Type::big_integer, kForEver},
    KnownSetting{"follower.replication.throttled.replicas", "", Type::list, ""},
    KnownSetting{"index.interval.bytes", "log.index.interval.bytes", Type::integer, "4096", 0,
                 kMostInt},
    KnownSetting{"internal.segment.bytes", "", Type::integer, "", kLeastInt, kMostInt, "", true},
    KnownSetting{"leader.replication.throttled.replicas", "", Type::list, ""},
    KnownSetting{"local.retention.bytes", "log.local.retention.bytes", Type::big_integer, "-2", -2},
    KnownSetting{"local.retention.ms", "log.local.retention.ms", Type::big_integer, "-2", -2},
    KnownSetting{"max.compaction.lag.ms", "log.cleaner.max.compaction.lag.ms", Type::big_integer,
                 kForEver, 1},
    KnownSetting{"max.decompressed.message.bytes", "max.decompressed.message.bytes", Type::integer,
                 "2147483639", 1, 2'147'483'639},
    KnownSetting{"max.message.bytes", "message.max.bytes", Type::integer, "", 0, kMostInt},
    KnownSetting{"message.timestamp.after.max.ms", "log.message.timestamp.after.max.ms",
                 Type::big_integer, kForEver},
    KnownSetting{"message.timestamp.before.max.ms", "log.message.timestamp.before.max.ms",
                 Type::big_integer, kForEver},
    KnownSetting{"message.timestamp.type", "log.message.timestamp.type", Type::text, "CreateTime",
                 0, 0, "CreateTime,LogAppendTime"},
    KnownSetting{"min.cleanable.dirty.ratio", "log.cleaner.min.cleanable.ratio", Type::real, "0.5",
                 0, 1},
    KnownSetting{"min.compaction.lag.ms", "log.cleaner.min.compaction.lag.ms", Type::big_integer,
                 "0"},
    KnownSetting{"min.insync.replicas", "min.insync.replicas", Type::integer, "1", 1, kMostInt},
    KnownSetting{"preallocate", "log.preallocate", Type::boolean, "false"},
    KnownSetting{"remote.copy.lag.bytes", "log.remote.copy.lag.bytes", Type::big_integer, "-1", -1},
    KnownSetting{"remote.copy.lag.ms", "log.remote.copy.lag.ms", Type::big_integer, "0", -1},
    KnownSetting{"remote.log.copy.disable", "", Type::boolean, "false"},
    KnownSetting{"remote.log.delete.on.disable", "", Type::boolean, "false"},
    KnownSetting{"remote.storage.enable", "", Type::boolean, "false"},
    KnownSetting{"retention.bytes", "log.retention.bytes", Type::big_integer, "-1", kLeastLong},
    KnownSetting{"retention.ms", "log.retention.ms", Type::big_integer, "-1", -1},
    // Kafka 4 requires 1 MiB, but earlier releases of Kafka and of Clouduler accept 14.
    KnownSetting{"segment.bytes", "log.segment.bytes", Type::integer, "1073741824", 14, kMostInt},
    KnownSetting{"segment.index.bytes", "log.index.size.max.bytes", Type::integer, "10485760", 4,
                 kMostInt},
    KnownSetting{"segment.jitter.ms", "log.roll.jitter.ms", Type::big_integer, "0"},
    KnownSetting{"segment.ms", "log.roll.ms", Type::big_integer, "604800000", 1},
    KnownSetting{"unclean.leader.election.enable", "unclean.leader.election.enable", Type::boolean,
                 "false"},
};

using Items = std::vector<std::string_view>;

bool has_item(const Items& items, std::string_view item) {
  return std::find(items.begin(), items.end(), item) != items.end();
}

/// Returns the items of a list without repetitions, and without the one after a trailing comma.
Items items_in(std::string_view text) {
  Items all = split_config_list(text);
  if (!all.empty() && all.back().empty()) all.pop_back();
  Items items;
  for (const std::string_view item : all) {
    if (!has_item(items, item)) items.push_back(item);
  }
  return items;
}

std::string joined(const Items& items) {
  return fmt::format("{}", fmt::join(items, ","));
}

/// The context of the error is the rule that the value breaks.
using Canonical = core::Result<std::string>;

std::unexpected<core::Error> violates(std::string rule) {
  return core::fail(core::Errc::invalid, std::move(rule));
}

Canonical canonical_integer(const KnownSetting& known, std::string_view value) {
  const auto number = parse_config_long(value);
  const bool is_good = number && *number >= known.least && *number <= known.most;
  if (known.name == kGzipLevel && (!is_good || *number == 0)) {
    return violates("a whole number from 1 to 9, or -1 for the default level");
  }
  if (is_good) return std::to_string(*number);
  return violates(fmt::format("a whole number from {} to {}", known.least, known.most));
}

/// NaN passes, as it does in Kafka.
Canonical canonical_real(const KnownSetting& known, std::string_view value) {
  const auto number = parse_config_double(value);
  if (!number || *number < static_cast<double>(known.least) ||
      *number > static_cast<double>(known.most)) {
    return violates(fmt::format("a number from {} to {}", known.least, known.most));
  }
  return format_config_double(*number);
}

Canonical canonical_choices(const KnownSetting& known, std::string_view value) {
  const Items choices = split_config_list(known.choices);
  const Items items = items_in(value);
  const auto is_choice = [&choices](std::string_view item) { return has_item(choices, item); };
  if (std::all_of(items.begin(), items.end(), is_choice)) return joined(items);
  return violates(fmt::format("empty, or one or more of {}", known.choices));
}

bool is_replica_or_empty(std::string_view item) {
  const auto is_digits = [](std::string_view text) {
    return !text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos;
  };
  const std::size_t colon = item.find(':');
  if (colon == std::string_view::npos) return item.empty();
  return is_digits(item.substr(0, colon)) && is_digits(item.substr(colon + 1));
}

Canonical canonical_replicas(std::string_view value) {
  const Items items = split_config_list(value);
  const bool is_all = fmt::format("{}", fmt::join(items, "")) == "*";
  if (is_all || std::all_of(items.begin(), items.end(), is_replica_or_empty)) return joined(items);
  return violates("* or a list of PARTITION:BROKER pairs, such as 0:1,1:2");
}

Canonical canonical(const KnownSetting& known, std::string_view value) {
  switch (known.type) {
    case Type::boolean: {
      const auto flag = parse_config_boolean(value);
      if (!flag) return violates("one of false,true");
      return std::string(*flag ? "true" : "false");
    }
    case Type::text:
      if (has_item(split_config_list(known.choices), value)) return std::string(value);
      return violates(fmt::format("one of {}", known.choices));
    case Type::list:
      return known.choices.empty() ? canonical_replicas(value) : canonical_choices(known, value);
    case Type::real: return canonical_real(known, value);
    case Type::integer:
    case Type::big_integer: break;
  }
  return canonical_integer(known, value);
}

std::unexpected<core::Error> unknown(std::string_view name) {
  return core::fail(core::Errc::invalid,
                    fmt::format("unknown or unsupported topic configuration '{}'",
                                name.substr(0, kMaxSettingBytes)));
}

core::Result<void> check_length(std::string_view name, std::string_view value) {
  const std::size_t size = trim_config(value).size();
  if (size <= kMaxSettingBytes) return {};
  return core::fail(core::Errc::invalid,
                    fmt::format("{}: the value has {} bytes, but must have at most {}", name, size,
                                kMaxSettingBytes));
}

/// A topic has few settings, and unlike find() this allocates no key for each produced batch.
std::optional<std::string_view> value_in(const TopicSettings& settings, std::string_view name) {
  for (const auto& [key, value] : settings) {
    if (key == name) return value;
  }
  return std::nullopt;
}

std::optional<std::int64_t> number_in(const TopicSettings& settings, std::string_view name) {
  const auto value = value_in(settings, name);
  return value ? core::parse_number<std::int64_t>(*value) : std::nullopt;
}

/// None: it is not set, or says that there is no limit.
std::optional<std::int64_t> limit_in(const TopicSettings& settings, std::string_view name) {
  const auto number = number_in(settings, name);
  return number && *number >= 0 ? number : std::nullopt;
}

bool has_policy(const TopicSettings& settings, std::string_view policy) {
  const std::string_view policies = value_in(settings, "cleanup.policy").value_or("delete");
  return policies.find(policy) != std::string_view::npos;
}

std::optional<Compression> compression_in(const TopicSettings& settings) {
  const auto with_level = [&settings](int codec, std::string_view name) {
    const auto level = number_in(settings, name);
    return Compression{codec, level ? std::optional(static_cast<int>(*level)) : std::nullopt};
  };
  const std::string_view type = value_in(settings, "compression.type").value_or("");
  if (type == "uncompressed") return Compression{kNoCodec};
  if (type == "gzip") return with_level(kGzipCodec, kGzipLevel);
  if (type == "snappy") return Compression{kSnappyCodec};
  if (type == "lz4") return with_level(kLz4Codec, "compression.lz4.level");
  if (type == "zstd") return with_level(kZstdCodec, "compression.zstd.level");
  return std::nullopt;
}

/// Returns the list after an append or subtract operation.
core::Result<std::string> changed_list(const TopicSettings& settings, const KnownSetting& known,
                                       SettingChange change, std::string_view value) {
  if (known.type != Type::list) {
    return core::fail(
        core::Errc::invalid,
        fmt::format("{} is not a list, so the append and subtract operations do not apply",
                    known.name));
  }
  TRY_VOID(check_length(known.name, value));
  Items items = items_in(value_in(settings, known.name).value_or(known.fallback));
  for (const std::string_view item : items_in(value)) {
    if (change == SettingChange::subtract) {
      std::erase(items, item);
    } else if (!has_item(items, item)) {
      items.push_back(item);
    }
  }
  return joined(items);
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
  TRY_VOID(check_length(name, value));
  value = trim_config(value);
  Canonical checked = canonical(*known, value);
  if (checked) return checked;
  return core::fail(core::Errc::invalid,
                    fmt::format("{}={}: must be {}", name, value, checked.error().context));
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
    TRY(wanted, changed_list(settings, *known, change, value));
  }
  TRY(std::string checked, checked_setting(name, wanted));
  settings[key] = std::move(checked);
  return {};
}

core::Result<void> check_settings(const TopicSettings& settings, std::uint32_t format_level) {
  const std::int64_t min_lag = number_in(settings, "min.compaction.lag.ms").value_or(0);
  const std::int64_t max_lag = number_in(settings, "max.compaction.lag.ms").value_or(kMostLong);
  if (min_lag > max_lag) {
    return core::fail(core::Errc::invalid, fmt::format("min.compaction.lag.ms={}: must not exceed "
                                                       "max.compaction.lag.ms={}",
                                                       min_lag, max_lag));
  }
  if (format_level >= feature::kKeyCompaction.level) return {};
  for (const std::string_view name : kSinceCleanerFormat) {
    const auto value = value_in(settings, name);
    if (!value || *value == find_setting(name)->fallback) continue;
    return feature::kKeyCompaction.named(fmt::format("{}={}", name, *value)).require(format_level);
  }
  return {};
}

bool is_compact_only(const TopicSettings* settings) {
  return settings != nullptr && has_policy(*settings, "compact") &&
         !has_policy(*settings, "delete");
}

TopicRules rules_of(const TopicSettings* settings) {
  TopicRules rules;
  if (settings == nullptr) return rules;
  if (const auto most = limit_in(*settings, "max.message.bytes")) {
    rules.max_batch = static_cast<std::size_t>(*most);
  }
  if (const auto most = limit_in(*settings, "max.decompressed.message.bytes")) {
    rules.max_record = static_cast<std::size_t>(*most);
  }
  rules.compression = compression_in(*settings);
  rules.stamps = value_in(*settings, "message.timestamp.type") == "LogAppendTime";
  const auto time_limit = [settings](std::string_view name) {
    const auto limit = limit_in(*settings, name);
    return limit == kMostLong ? std::nullopt : limit;
  };
  if (!rules.stamps) {
    rules.max_behind_ms = time_limit("message.timestamp.before.max.ms");
    rules.max_ahead_ms = time_limit("message.timestamp.after.max.ms");
  }
  rules.needs_keys = has_policy(*settings, "compact");
  if (!has_policy(*settings, "delete")) return rules;  // Then neither age nor size counts.
  rules.keep_ms = limit_in(*settings, "retention.ms");
  if (const auto most = limit_in(*settings, "retention.bytes")) {
    rules.keep_bytes = static_cast<std::uint64_t>(*most);
  }
  return rules;
}

}  // namespace stream
