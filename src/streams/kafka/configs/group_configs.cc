#include "streams/kafka/configs/group_configs.h"

#include <fmt/format.h>

#include <utility>

#include "streams/model/features.h"
#include "streams/model/rejection_text.h"

namespace drivers {
namespace {

using kafka::ErrorCode;

// Each attempt but the last one lost to a concurrent change of the same group.
constexpr int kGroupConfigAttempts = 5;

kafka::ConfigType wire_type(stream::GroupSettingType type) {
  switch (type) {
    case stream::GroupSettingType::boolean: return kafka::ConfigType::boolean;
    case stream::GroupSettingType::text: return kafka::ConfigType::string;
    case stream::GroupSettingType::int32: return kafka::ConfigType::int32;
    case stream::GroupSettingType::int64: return kafka::ConfigType::int64;
    case stream::GroupSettingType::list: return kafka::ConfigType::list;
  }
  return kafka::ConfigType::string;
}

std::optional<ResourceError> check_group_request(const GroupConfigChange& change) {
  const std::string& group = change.resource.name;
  if (group.empty() || group.size() > stream::kMaxNameBytes) {
    return ResourceError{
        .message = fmt::format("the name of a configured group must have 1 to {} bytes, not {}",
                               stream::kMaxNameBytes, group.size())};
  }
  return check_changes(change.resource);
}

/// Returns `settings` after the change. invalid: the change or its result breaks a rule.
core::Result<stream::GroupSettings> changed_settings(stream::GroupSettings settings,
                                                     const GroupConfigChange& change,
                                                     const stream::ConsumerLimits& limits) {
  using Change = kafka::AlterConfigsRequest::Change;
  if (change.replaces) settings.clear();
  for (const auto& config : change.resource.configs) {
    if (config.change == Change::unset) {
      settings.erase(config.name);
    } else if (config.change == Change::set) {
      settings[config.name] = config.value.value_or("");
    } else {
      // Kafka refuses these even for its one list.
      return core::fail(core::Errc::invalid,
                        fmt::format("{:.100}: group configurations do not support APPEND and "
                                    "SUBTRACT; use SET with the whole value",
                                    config.name));
    }
  }
  return stream::checked_group_settings(std::move(settings), limits);
}

/// Refuses a configuration for a group without one if the cluster cannot store it.
std::optional<ResourceError> check_new_group_config(const stream::View& view) {
  if (const auto supported = view.nodes.cluster.require(stream::feature::kGroupConfigs);
      !supported) {
    return ResourceError{ErrorCode::policy_violation, supported.error().context};
  }
  if (view.group_configs.size() < stream::kMaxConfiguredGroups) return std::nullopt;
  return ResourceError{ErrorCode::policy_violation,
                       fmt::format("{} groups have a configuration, which is the limit; delete the "
                                   "configurations of unused groups",
                                   stream::kMaxConfiguredGroups)};
}

ResourceError retry_later(std::string_view why) {
  return {ErrorCode::not_leader_or_follower,
          fmt::format("could not confirm the change of the group configuration: {}; retry", why)};
}

}  // namespace

std::vector<kafka::ConfigEntry> group_config_entries(const stream::GroupSettings* settings,
                                                     const stream::ConsumerLimits& limits) {
  using kafka::ConfigSource;
  const std::vector<stream::GroupSetting> known = stream::group_settings(limits);
  const std::vector<stream::GroupSetting> without_flags = stream::group_settings({});
  std::vector<kafka::ConfigEntry> entries;
  for (std::size_t i = 0; i < known.size(); ++i) {
    const stream::GroupSetting& setting = known[i];
    const bool is_set = settings != nullptr && settings->contains(setting.name);
    if (setting.is_internal && !is_set) continue;
    const bool is_from_flag = setting.fallback != without_flags[i].fallback;
    kafka::ConfigEntry entry{setting.name, setting.fallback,
                             is_from_flag ? ConfigSource::server : ConfigSource::fallback,
                             wire_type(setting.type)};
    entry.synonyms.push_back({setting.broker_name(), entry.value, entry.source});
    if (is_set) {
      entry.value = settings->at(setting.name);
      entry.source = ConfigSource::group;
      entry.synonyms.insert(entry.synonyms.begin(), {entry.name, entry.value, entry.source});
    }
    entries.push_back(std::move(entry));
  }
  return entries;
}

ports::Task<std::optional<ResourceError>> alter_group_config(const LocalNode& local,
                                                             stream::ConsumerLimits limits,
                                                             GroupConfigChange change) {
  if (auto refusal = check_group_request(change)) co_return refusal;
  for (int attempt = 0; attempt < kGroupConfigAttempts; ++attempt) {
    const stream::ViewPtr view = local.view();
    const stream::GroupSettings* stored = view->group_configs.find(change.resource.name);
    const stream::GroupSettings seen = stored == nullptr ? stream::GroupSettings() : *stored;
    const auto wanted = changed_settings(seen, change, limits);
    if (!wanted) co_return ResourceError{ErrorCode::invalid_config, wanted.error().context};
    if (seen.empty() && !wanted->empty()) {
      if (auto refusal = check_new_group_config(*view)) co_return refusal;
    }
    const bool can_store = view->nodes.cluster.supports(stream::feature::kGroupConfigs);
    if (change.validate_only || !can_store) co_return std::nullopt;

    // Propose even if nothing seems to change: the view may lack another node's latest change.
    const stream::Command command =
        stream::ConfigureGroup{local.life(), change.resource.name, seen, *wanted};
    const auto outcome = co_await local.proposer().propose(command);
    if (!outcome) co_return retry_later(outcome.error().context);
    if (outcome->holds()) {
      co_await local.try_make_durable();
      co_return std::nullopt;
    }
    if (outcome->verdict == cmdlog::Verdict::not_live) {
      co_return retry_later(stream::rejection_text(outcome->verdict));
    }
  }
  co_return retry_later("other requests changed it at the same time");
}

}  // namespace drivers
