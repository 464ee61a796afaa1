#pragma once

#include <cstdint>
#include <string_view>
#include <type_traits>

#include "containers/model/spec/service_spec.h"
#include "containers/model/state/features.h"

namespace container {

// Describes every field of a service. The list of changed settings, the decision to replace
// containers, the text form and the required format level all follow from these rows. The stored
// form follows from the order of the fields in the structs, and not from the order of the rows.

/// The effect on running containers of a deploy that changes only this field.
enum class OnChange : std::uint8_t { replace, keep };

/// The treatment of a field that the cluster's format level cannot store.
enum class BelowLevel : std::uint8_t { refuse, ignore };

struct ServiceField {
  /// The name in a list of changed settings. Adjacent rows can share one. It is empty if
  /// spec_changes.cc reports the change in more detail, or if no deploy can change the field.
  std::string_view setting;
  /// The name in text_of(). It is empty if the parser never sets the field.
  std::string_view label;
  OnChange on_change = OnChange::replace;
  /// The format level that a value other than the default needs.
  std::uint32_t level = 1;
  BelowLevel below_level = BelowLevel::refuse;
};

/// Calls `row(member pointer, ServiceField)` for each field of EngineOptions.
template <class Row>
constexpr void describe_engine_options(Row row) {
  using E = EngineOptions;
  constexpr std::string_view kSetting = "runtime options";
  row(&E::ulimits, {kSetting, "ulimit"});
  row(&E::dns, {kSetting, "dns"});
  row(&E::dns_search, {kSetting, "dns search"});
  row(&E::dns_options, {kSetting, "dns options"});
  row(&E::devices, {kSetting, "device"});
  row(&E::device_rules, {kSetting, "device rules"});
  row(&E::shm_bytes, {kSetting, "shared memory"});
  row(&E::security, {kSetting, "security"});
  row(&E::has_open_system_paths, {kSetting, "open system paths"});
  row(&E::groups, {kSetting, "groups"});
  row(&E::pid_mode, {kSetting, "pid mode"});
  row(&E::ipc_mode, {kSetting, "ipc mode"});
  row(&E::uts_mode, {kSetting, "uts mode"});
  row(&E::user_mode, {kSetting, "user mode"});
  row(&E::cgroup_mode, {kSetting, "cgroup mode"});
  row(&E::runtime, {kSetting, "runtime"});
  row(&E::domain_name, {kSetting, "domain name"});
  row(&E::mac_address, {kSetting, "mac address"});
  row(&E::cpu_shares, {kSetting, "cpu shares"});
  row(&E::cpu_set, {kSetting, "cpu set"});
  row(&E::oom_score, {kSetting, "oom score"});
  row(&E::swappiness, {kSetting, "swappiness"});
  row(&E::exposed,
      {kSetting, "exposed", OnChange::replace, feature::kExposedPorts.level, BelowLevel::ignore});
  row(&E::unset_variables,
      {kSetting, "unset variables", OnChange::replace, feature::kComposeParity.level});
  constexpr auto kReplace = OnChange::replace;
  constexpr std::uint32_t kParity = feature::kComposeParity.level;
  row(&E::cpu_quota_us, {kSetting, "cpu quota us", kReplace, kParity});
  row(&E::cpu_period_us, {kSetting, "cpu period us", kReplace, kParity});
  row(&E::memory_and_swap_bytes, {kSetting, "memory and swap", kReplace, kParity});
  row(&E::disables_oom_kill, {kSetting, "no oom kill", kReplace, kParity});
  row(&E::start_interval_ms, {kSetting, "health start interval ms", kReplace, kParity});
  row(&E::storage_options, {kSetting, "storage option", kReplace, kParity});
}

/// Calls `row(member pointer, ServiceField)` for each field of ServiceSpec and its EngineOptions.
template <class Row>
constexpr void describe_service(Row row) {
  using S = ServiceSpec;
  constexpr auto kKeep = OnChange::keep;
  constexpr auto kReplace = OnChange::replace;
  constexpr auto kIgnore = BelowLevel::ignore;
  constexpr std::uint32_t kOperations = feature::kOperations.level;
  row(&S::name, {"", ""});
  row(&S::image, {"", "image"});
  row(&S::digest, {"", "", kReplace, feature::kImagePins.level});
  row(&S::image_id, {"", "", kReplace, kOperations});
  row(&S::image_revision, {"", "", kReplace, feature::kComposeParity.level});
  row(&S::environment, {"", "environment"});
  row(&S::sealed_environment, {"", "", kReplace, feature::kSealedEnvironments.level});
  row(&S::command, {"command", "command"});
  row(&S::entrypoint, {"entrypoint", "entrypoint"});
  row(&S::mounts, {"volumes", "mount"});
  row(&S::ports, {"ports", "port"});
  row(&S::networks, {"networks", "network"});
  row(&S::network_mode, {"network_mode", "network mode"});
  row(&S::depends_on, {"depends_on", "awaits", kKeep});
  row(&S::restart, {"restart", "restart", kKeep});
  row(&S::user, {"user", "user"});
  row(&S::hostname, {"hostname", "hostname"});
  row(&S::container_name, {"container_name", "container name"});
  row(&S::working_dir, {"working_dir", "working directory"});
  row(&S::labels, {"labels", "label"});
  row(&S::stop_signal, {"stop_signal", "stop signal"});
  row(&S::stop_grace_ms, {"stop_grace_period", "grace ms"});
  row(&S::has_init, {"init", "init"});
  row(&S::has_tty, {"tty", "tty"});
  row(&S::has_stdin, {"stdin_open", "stdin"});
  row(&S::is_read_only, {"read_only", "read-only"});
  row(&S::is_privileged, {"privileged", "privileged"});
  row(&S::cap_add, {"cap_add", "capabilities added"});
  row(&S::cap_drop, {"cap_drop", "capabilities dropped"});
  row(&S::extra_hosts, {"extra_hosts", "host"});
  row(&S::health, {"healthcheck", "health"});
  row(&S::logging, {"logging", "log"});
  row(&S::sysctls, {"sysctls", "sysctl"});
  row(&S::pull_policy, {"pull_policy", "pull", kKeep});
  row(&S::files, {"mounted configs or secrets", "mounted"});
  describe_engine_options(row);
  row(&S::has_placeholders, {"placeholders", "placeholders", kReplace, kOperations, kIgnore});
  row(&S::service_labels, {"deploy.labels", "service label", kKeep});
  row(&S::is_global, {"deploy.mode", "global"});
  row(&S::is_job, {"deploy.mode", "job", kReplace, kOperations});
  row(&S::runs_once, {"", "", kReplace, kOperations});
  row(&S::awaits_client, {"", "", kReplace, feature::kComposeParity.level});
  row(&S::second_writer_of, {"", "", kReplace, feature::kFailoverGroups.level});
  row(&S::replicas, {"", "instances", kKeep});
  row(&S::is_dns_round_robin,
      {"deploy.endpoint_mode", "dnsrr", kKeep, feature::kClusterNetwork.level});
  row(&S::constraints, {"deploy.placement", "constraint", kKeep});
  row(&S::spread_over, {"deploy.placement", "spread over", kKeep});
  row(&S::most_per_node, {"deploy.placement", "most on a node", kKeep});
  row(&S::reads_remotely, {"deploy.placement", "", kKeep, feature::kFailoverGroups.level});
  row(&S::limits, {"deploy.resources", "limit"});
  row(&S::reservations, {"deploy.resources", "reservation", kKeep});
  row(&S::updates_at_once, {"deploy.update_config", "updated at once", kKeep});
  row(&S::update, {"deploy.update_config", "update", kKeep, kOperations, kIgnore});
  row(&S::rollback, {"deploy.rollback_config", "rollback", kKeep, kOperations, kIgnore});
  row(&S::may_share_writers, {"x-clouduler", "may share writers"});
  row(&S::stop_delay_ms, {"x-clouduler", "stop delay ms", kKeep, kOperations});
  row(&S::replaces_unhealthy, {"x-clouduler", "replaces unhealthy", kKeep, kOperations});
  row(&S::domains, {"x-clouduler", "domain", kKeep, feature::kHttps.level});
}

/// Calls `visit(field, value in left, value in right)` for each field. `left` may be mutable.
template <class Service, class Visit>
void zip_service_fields(Service& left, const ServiceSpec& right, Visit visit) {
  describe_service([&]<class Value, class Owner>(Value Owner::*member, const ServiceField& field) {
    if constexpr (std::is_same_v<Owner, EngineOptions>) {
      visit(field, left.engine.*member, right.engine.*member);
    } else {
      visit(field, left.*member, right.*member);
    }
  });
}

}  // namespace container
