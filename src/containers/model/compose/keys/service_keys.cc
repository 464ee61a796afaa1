#include "containers/model/compose/keys/service_keys.h"

#include <fmt/format.h>

#include <optional>
#include <string>

#include "containers/model/compose/keys/engine_keys.h"
#include "containers/model/compose/keys/keys.h"
#include "containers/model/compose/syntax/shell_words.h"

namespace container::compose {
namespace {

/// None: the image's own.
std::optional<Words> read_command(const Place& place) {
  if (place.kind() == Kind::null) return std::nullopt;
  if (place.kind() != Kind::text) return read_words(place);
  auto split = split_words(place.node().text);
  if (!split) {
    place.refuse(split.error().context);
    return std::nullopt;
  }
  if (!split->ended_by.empty()) {
    place.warn(fmt::format(
        "the command is cut off at {} because it does not run in a shell: wrap it in sh -c '...'",
        split->ended_by));
  }
  return std::move(split->words);
}

/// `NAME:ADDRESS`, `NAME=ADDRESS`, or a map of them.
void read_extra_hosts(const Place& place, ServiceDraft& draft) {
  const auto add = [&](std::string_view name, std::string_view address) {
    if (address.starts_with('[') && address.ends_with(']')) {
      address = address.substr(1, address.size() - 2);
    }
    draft.spec.extra_hosts.push_back(fmt::format("{}:{}", name, address));
  };
  if (place.kind() == Kind::map) {
    for (const Place& item : place.items()) {
      for (const std::string& address : read_word_or_words(item)) add(item.key(), address);
    }
    return;
  }
  for (const std::string& host : read_words(place)) {
    const std::size_t equals = host.find('=');
    const std::size_t at = equals == std::string::npos ? host.find(':') : equals;
    if (at == std::string::npos || at == 0) {
      place.refuse(fmt::format("{} must be NAME:ADDRESS", shown(host)));
    } else {
      add(host.substr(0, at), host.substr(at + 1));
    }
  }
}

void read_pull_policy(const Place& place, ServiceDraft& draft) {
  const std::string policy = read_text(place);
  if (policy == "daily" || policy == "weekly" || policy == "refresh" ||
      policy.starts_with("every_")) {
    place.warn(
        "this key is ignored: each deploy resolves the image, and nodes pull it if it is missing");
    return;
  }
  if (policy != "always" && policy != "never" && policy != "missing" &&
      policy != "if_not_present" && policy != "build") {
    place.refuse(fmt::format("pull policy {} is not supported: use always, missing, never or build",
                             shown(policy)));
  }
  draft.spec.pull_policy = policy == "if_not_present" ? "missing" : policy;
}

constexpr Key<Logging> kLoggingKeys[] = {
    {"driver", [](const Place& at, Logging& to) { to.driver = read_text(at); }},
    {"options", [](const Place& at, Logging& to) { to.options = read_labels(at); }},
};

constexpr std::string_view kGuarded =
    "containers must run in Clouduler's own cgroup, so that they can be stopped when their node "
    "loses quorum";
constexpr std::string_view kWindows = "it applies only to Windows containers";
constexpr std::string_view kHooks =
    "run the hook as part of the command, or as a separate service that others wait for with "
    "`condition: service_completed_successfully`";
constexpr std::string_view kTuning = "the container runs without this resource setting";

constexpr Key<ServiceDraft> kServiceKeys[] = {
    {"image", [](const Place& at, ServiceDraft& to) { to.spec.image = read_text(at); }},
    {"build", read_build},
    {"command", [](const Place& at, ServiceDraft& to) { to.spec.command = read_command(at); }},
    {"entrypoint",
     [](const Place& at, ServiceDraft& to) { to.spec.entrypoint = read_command(at); }},
    {"environment", read_environment},
    {"env_file", read_env_files},
    {"volumes", read_mounts},
    {"tmpfs", read_tmpfs},
    {"volumes_from", read_volumes_from},
    {"configs", [](const Place& at, ServiceDraft& to) { read_file_uses(at, to, false); }},
    {"secrets", [](const Place& at, ServiceDraft& to) { read_file_uses(at, to, true); }},
    {"ports", read_ports},
    {"expose", read_expose},
    {"restart", read_restart},
    {"depends_on", read_dependencies},
    {"links", read_links},
    {"networks", read_network_uses},
    {"network_mode", read_network_mode},
    {"healthcheck", read_health},
    {"deploy", read_deploy},
    {"scale",
     [](const Place& at, ServiceDraft& to) {
       const std::optional replicas = read_count(at, 10'000);
       settle(at, to.replicas, std::optional<std::uint64_t>(), replicas);
     }},
    {"user", [](const Place& at, ServiceDraft& to) { to.spec.user = read_text(at); }},
    {"hostname", [](const Place& at, ServiceDraft& to) { to.spec.hostname = read_text(at); }},
    {"container_name",
     [](const Place& at, ServiceDraft& to) { to.spec.container_name = read_text(at); }},
    {"working_dir", [](const Place& at, ServiceDraft& to) { to.spec.working_dir = read_text(at); }},
    {"labels", [](const Place& at, ServiceDraft& to) { to.spec.labels = read_labels(at); }},
    {"stop_signal", [](const Place& at, ServiceDraft& to) { to.spec.stop_signal = read_text(at); }},
    {"stop_grace_period",
     [](const Place& at, ServiceDraft& to) { to.spec.stop_grace_ms = read_duration_ms(at); }},
    {"init", [](const Place& at, ServiceDraft& to) { to.spec.has_init = read_truth(at); }},
    {"tty", [](const Place& at, ServiceDraft& to) { to.spec.has_tty = read_truth(at); }},
    {"stdin_open", [](const Place& at, ServiceDraft& to) { to.spec.has_stdin = read_truth(at); }},
    {"read_only", [](const Place& at, ServiceDraft& to) { to.spec.is_read_only = read_truth(at); }},
    {"privileged",
     [](const Place& at, ServiceDraft& to) { to.spec.is_privileged = read_truth(at); }},
    {"cap_add", [](const Place& at, ServiceDraft& to) { to.spec.cap_add = read_words(at); }},
    {"cap_drop", [](const Place& at, ServiceDraft& to) { to.spec.cap_drop = read_words(at); }},
    {"extra_hosts", read_extra_hosts},
    {"sysctls", [](const Place& at, ServiceDraft& to) { to.spec.sysctls = read_labels(at); }},
    {"pull_policy", read_pull_policy},
    {"logging",
     [](const Place& at, ServiceDraft& to) { read_map(at, kLoggingKeys, to.spec.logging); }},
    {"cpus",
     [](const Place& at, ServiceDraft& to) {
       settle(at, to.spec.limits.nano_cpus, std::uint64_t{0}, read_cpus(at));
     }},
    {"mem_limit",
     [](const Place& at, ServiceDraft& to) {
       settle(at, to.spec.limits.memory_bytes, std::uint64_t{0}, read_size(at));
     }},
    {"mem_reservation",
     [](const Place& at, ServiceDraft& to) {
       settle(at, to.spec.reservations.memory_bytes, std::uint64_t{0}, read_size(at));
     }},
    {"pids_limit",
     [](const Place& at, ServiceDraft& to) {
       if (at.node().text == "-1") return;  // No limit.
       settle(at, to.spec.limits.pids, std::uint64_t{0}, read_count(at, 1u << 22));
     }},
    {"profiles", [](const Place&, ServiceDraft&) {}},  // It is in one that was chosen.

    {"ulimits", read_ulimits},
    {"dns", read_dns},
    {"dns_search",
     [](const Place& at, ServiceDraft& to) { to.spec.engine.dns_search = read_word_or_words(at); }},
    {"dns_opt", [](const Place& at,
                   ServiceDraft& to) { to.spec.engine.dns_options = read_word_or_words(at); }},
    {"devices", read_devices},
    {"device_cgroup_rules",
     [](const Place& at, ServiceDraft& to) { to.spec.engine.device_rules = read_words(at); }},
    {"shm_size",
     [](const Place& at, ServiceDraft& to) { to.spec.engine.shm_bytes = read_size(at); }},
    {"security_opt", read_security},
    {"group_add", read_groups},
    {"pid", read_pid_mode},
    {"ipc", read_ipc_mode},
    {"uts",
     [](const Place& at, ServiceDraft& to) { to.spec.engine.uts_mode = read_host_mode(at); }},
    {"userns_mode",
     [](const Place& at, ServiceDraft& to) { to.spec.engine.user_mode = read_host_mode(at); }},
    {"cgroup",
     [](const Place& at, ServiceDraft& to) { to.spec.engine.cgroup_mode = read_cgroup_mode(at); }},
    {"runtime", [](const Place& at, ServiceDraft& to) { to.spec.engine.runtime = read_text(at); }},
    {"domainname",
     [](const Place& at, ServiceDraft& to) { to.spec.engine.domain_name = read_text(at); }},
    {"mac_address", read_mac_address},
    {"cpu_shares",
     [](const Place& at, ServiceDraft& to) {
       to.spec.engine.cpu_shares = read_count(at, 262'144);  // The kernel's own limit.
     }},
    {"cpuset", read_cpu_set},
    {"oom_score_adj", read_oom_score},
    {"oom_kill_disable", read_oom_kill},
    {"cpu_quota", read_cpu_quota},
    {"cpu_period", read_cpu_period},
    {"memswap_limit", read_swap_limit},
    {"storage_opt",
     [](const Place& at, ServiceDraft& to) { to.spec.engine.storage_options = read_labels(at); }},
    {"mem_swappiness",
     [](const Place& at, ServiceDraft& to) {
       to.spec.engine.swappiness = static_cast<std::uint32_t>(read_count(at, 100));
     }},
    {"platform", [](const Place&, ServiceDraft&) {}},  // See settle_platform().

    {"label_file", nullptr, Severity::error, "list the labels under `labels`"},
    {"external_links", nullptr, Severity::error, "use an external network"},
    {"cgroup_parent", nullptr, Severity::error, kGuarded},
    {"gpus", nullptr, Severity::error, kNoGpus},
    {"credential_spec", nullptr, Severity::error, kWindows},
    {"isolation", nullptr, Severity::error, kWindows},
    {"models", nullptr, Severity::error, "run the model as a service"},
    {"post_start", nullptr, Severity::error, kHooks},
    {"pre_start", nullptr, Severity::error, kHooks},
    {"pre_stop", nullptr, Severity::error,
     "make the program clean up when it receives its `stop_signal`"},
    {"provider", nullptr, Severity::error, "run the dependency as an ordinary service"},
    {"use_api_socket", nullptr, Severity::error, "mount /var/run/docker.sock under `volumes`"},

    {"annotations", nullptr, Severity::warning, ""},
    {"attach", nullptr, Severity::warning, ""},
    {"develop", nullptr, Severity::warning, ""},
    {"pull_refresh_after", nullptr, Severity::warning, ""},
    {"blkio_config", nullptr, Severity::warning, kTuning},
    {"cpu_count", nullptr, Severity::warning, kTuning},
    {"cpu_percent", nullptr, Severity::warning, kTuning},
    {"cpu_rt_period", nullptr, Severity::warning, kTuning},
    {"cpu_rt_runtime", nullptr, Severity::warning, kTuning},
};

}  // namespace

void read_service_keys(const Place& place, ServiceDraft& draft) {
  read_map(place, kServiceKeys, draft);
}

}  // namespace container::compose
