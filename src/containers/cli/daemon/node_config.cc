#include "containers/cli/daemon/node_config.h"

#include <fmt/format.h>

#include <cctype>
#include <filesystem>
#include <utility>
#include <vector>

#include "base/adapters/files/whole_file.h"
#include "base/core/encoding/ascii.h"
#include "base/core/encoding/duration.h"
#include "base/core/encoding/number.h"
#include "base/core/path.h"
#include "containers/cli/daemon/drive_config.h"
#include "containers/cli/daemon/storage_drive.h"
#include "containers/model/compose/keys/keys.h"
#include "containers/model/compose/syntax/plain_text.h"
#include "containers/model/compose/syntax/yaml.h"
#include "containers/model/state/features.h"
#include "containers/model/state/names.h"
#include "containers/model/storage/ceph_row.h"

namespace app {
namespace {

namespace fs = std::filesystem;
namespace yaml = container::compose;

void read_name(const yaml::Place& place, NodeConfig& into) {
  into.name = yaml::read_text_or_number(place);
  if (!container::is_node_name(into.name)) {
    place.refuse(yaml::shown(into.name) +
                 " is not a valid node name: use at most 63 letters, digits, '-', '_' and '.', "
                 "starting with a letter or digit");
  }
}

/// Reports a value that is accepted only for the sake of existing nodes: NodeConfig::mistakes.
void note_mistake(const yaml::Place& place, std::string_view text, std::string_view why) {
  place.say_of_key(yaml::Severity::warning, fmt::format("{} {}", yaml::shown(text), why));
}

void check_no_variable(const yaml::Place& place, std::string_view text) {
  const std::size_t dollar = text.find('$');
  if (dollar == std::string_view::npos || dollar + 1 == text.size()) return;
  const char next = text[dollar + 1];
  if (next != '{' && next != '_' && std::isalpha(static_cast<unsigned char>(next)) == 0) return;
  note_mistake(
      place, text,
      "contains a variable, but variables are not expanded in this file; write the value itself");
}

bool is_host_name(std::string_view host) {
  constexpr std::size_t kMaxBytes = 253;  // The limit of DNS.
  const bool is_numeric = host.find_first_not_of("0123456789.") == std::string_view::npos;
  return !is_numeric && host.size() <= kMaxBytes && core::is_plain_word(host, "-._");
}

HostPort read_address(const yaml::Place& place, std::string_view example, bool allows_names) {
  const std::string text = yaml::read_text_or_number(place);
  if (const auto parsed = parse_listener(text)) return *parsed;
  const std::size_t colon = text.rfind(':');
  if (allows_names && colon != std::string::npos && is_host_name(text.substr(0, colon))) {
    const auto port = core::parse_number<std::uint16_t>(text.substr(colon + 1));
    if (port) return {text.substr(0, colon), *port};
  }
  place.refuse(
      fmt::format("{} must be ADDRESS:PORT such as {}, with an IP address or {} and a "
                  "port up to 65535",
                  yaml::shown(text), example, allows_names ? "a host name" : "localhost"));
  return {};
}

void read_node_address(const yaml::Place& place, NodeConfig& into) {
  into.address = read_address(place, "10.0.0.1:8421", true);
  if (into.address.port == 0) {
    place.refuse("the port must not be 0, because other nodes need a fixed port to connect to");
  }
  if (into.address.host.find_first_not_of("0.:") == std::string::npos) {
    note_mistake(place, into.address.text(),
                 "is a wildcard address, but other nodes connect to node.address: use this "
                 "machine's IP address or host name");
  }
}

void read_node_labels(const yaml::Place& place, NodeConfig& into) {
  into.labels = yaml::read_labels(place);
  for (const auto& [name, value] : into.labels) check_no_variable(place, value);
}

void read_role(const yaml::Place& place, NodeConfig& into) {
  const std::string text = yaml::read_text(place);
  into.role = container::parse_node_role(text);
  if (!into.role) place.refuse(yaml::shown(text) + " must be voter or learner");
}

std::string read_path(const yaml::Place& place) {
  std::string path = yaml::read_text_or_number(place);
  if (path.empty()) place.refuse("the path must not be empty");
  if (path.starts_with('~')) {
    note_mistake(place, path,
                 "starts with ~, which is not expanded in this file; write the full path");
  }
  check_no_variable(place, path);
  return path;
}

constexpr yaml::Key<NodeConfig> kNodeKeys[] = {
    {"name", read_name},
    {"address", read_node_address},
    {"data_dir",
     [](const yaml::Place& place, NodeConfig& into) { into.data_dir = read_path(place); }},
    {"role", read_role},
    {"labels", read_node_labels},
    {"address_command",
     [](const yaml::Place& place, NodeConfig& into) {
       into.address_command = read_config_command(place);
     }},
};

void read_loopback(const yaml::Place& place, NodeConfig& into) {
  const std::string text = yaml::read_text(place);
  if (text == "docker-users") {
    into.loopback = LoopbackAccess::docker_users;
  } else if (text == "token") {
    into.loopback = LoopbackAccess::token;
  } else if (text != "open") {
    place.refuse(yaml::shown(text) + " must be docker-users, open or token");
  }
}

constexpr yaml::Key<NodeConfig> kApiKeys[] = {
    {"listen",
     [](const yaml::Place& place, NodeConfig& into) {
       into.api_listen = read_address(place, "127.0.0.1:8420", false);
     }},
    {"tls_cert",
     [](const yaml::Place& place, NodeConfig& into) { into.api_certificate = read_path(place); }},
    {"tls_key",
     [](const yaml::Place& place, NodeConfig& into) { into.api_key = read_path(place); }},
    {"loopback", read_loopback},
};

/// A certificate that nobody would see is a mistake, and may be believed to protect something.
void check_api(const yaml::Place& place, const NodeConfig& config) {
  if (config.api_certificate.empty() != config.api_key.empty()) {
    place.refuse("tls_cert and tls_key must be set together");
  } else if (!config.api_key.empty() && config.api_listen.is_loopback()) {
    place.refuse(
        "TLS is not used on a loopback address; remove tls_cert and tls_key, or set `listen: "
        "0.0.0.0:8420` to accept other machines");
  }
}

void read_api(const yaml::Place& place, NodeConfig& into) {
  yaml::read_map(place, kApiKeys, into);
  check_api(place, into);
}

constexpr yaml::Key<NodeConfig> kDockerKeys[] = {
    {"socket",
     [](const yaml::Place& place, NodeConfig& into) { into.docker_socket = read_path(place); }},
};

constexpr yaml::Key<NodeConfig> kFenceKeys[] = {
    {"watchdog",
     [](const yaml::Place& place, NodeConfig& into) { into.watchdog = read_path(place); }},
};

void read_cleanup_threshold(const yaml::Place& place, NodeConfig& into) {
  const std::string text = yaml::read_text_or_number(place);
  std::optional<std::uint32_t> percent;
  if (text.ends_with('%')) {
    percent = core::parse_number<std::uint32_t>(text.substr(0, text.size() - 1));
  }
  if (text != "off" && percent.value_or(100) > 99) {
    place.refuse(yaml::shown(text) + " must be a percentage from 0% to 99%, or off");
  }
  into.image_cleanup.threshold_percent = percent;
}

void read_cleanup_min_age(const yaml::Place& place, NodeConfig& into) {
  constexpr std::uint64_t kYearMs = std::uint64_t{365} * 24 * 3'600'000;
  const std::string text = yaml::read_text_or_number(place);
  const std::uint64_t ms = core::parse_duration_ms(text).value_or(0);
  if (ms < 1'000 || ms > kYearMs) {
    place.refuse(yaml::shown(text) + " must be a duration from 1s to 365d, such as 1h");
  }
  into.image_cleanup.min_age_ms = ms;
}

constexpr yaml::Key<NodeConfig> kImageKeys[] = {
    {"cleanup_threshold", read_cleanup_threshold},
    {"cleanup_min_age", read_cleanup_min_age},
};

using container::FailoverSettings;

template <std::uint64_t FailoverSettings::*Field>
void read_failover_duration(const yaml::Place& place, NodeConfig& into) {
  const std::string text = yaml::read_text_or_number(place);
  const auto ms = core::parse_duration_ms(text);
  if (!ms) return place.refuse(yaml::shown(text) + " " + ms.error().context);
  (*into.failover).*Field = *ms;
  into.failover_keys.emplace(place.key());
}

constexpr yaml::Key<NodeConfig> kFailoverKeys[] = {
    {"node_timeout", read_failover_duration<&FailoverSettings::node_timeout_ms>},
    {"fence_timeout", read_failover_duration<&FailoverSettings::fence_timeout_ms>},
    {"probe_interval", read_failover_duration<&FailoverSettings::probe_interval_ms>},
    {"stop_grace", read_failover_duration<&FailoverSettings::stop_grace_ms>},
};

void read_failover(const yaml::Place& place, NodeConfig& into) {
  FailoverSettings& settings = into.failover.emplace();
  read_map(place, kFailoverKeys, into);
  settings.is_stop_grace_set =
      into.failover_keys.contains("stop_grace") && !has_explicit_grace(settings);
  if (const auto valid = check(settings); !valid) {
    place.say_of_key(yaml::Severity::error, valid.error().context);
  }
}

constexpr yaml::Key<NodeConfig> kKeys[] = {
    {"node", [](const yaml::Place& place, NodeConfig& into) { read_map(place, kNodeKeys, into); }},
    {"api", read_api},
    {"docker",
     [](const yaml::Place& place, NodeConfig& into) { read_map(place, kDockerKeys, into); }},
    {"failover", read_failover},
    {"fence",
     [](const yaml::Place& place, NodeConfig& into) { read_map(place, kFenceKeys, into); }},
    {"drives",
     [](const yaml::Place& place, NodeConfig& into) { into.drives = read_drive_configs(place); }},
    {"images",
     [](const yaml::Place& place, NodeConfig& into) { read_map(place, kImageKeys, into); }},
};

/// Generated text has no file name, and its line numbers are omitted.
std::string line_of(const std::string& file, const yaml::Message& message) {
  std::string place = file;
  if (!file.empty()) place += message.line > 0 ? fmt::format(":{}: ", message.line) : ": ";
  if (!message.path.empty()) place += message.path + ": ";
  return place + message.text;
}

/// Reports the likely cause in `text` instead of `message`, if there is one.
std::unexpected<core::Error> refuse(const std::string& file, std::string_view text,
                                    const yaml::Message& message) {
  return core::fail(core::Errc::invalid,
                    line_of(file, yaml::find_no_break_space(text).value_or(message)));
}

/// Two names for one place would hide from the cluster that two services write there.
core::Result<void> check_drives(const std::string& file,
                                const std::map<std::string, DriveConfig>& drives) {
  for (const auto& [name, drive] : drives) {
    for (const auto& [other, outer] : drives) {
      if (name == other || !core::is_within(drive.path, outer.path)) continue;
      return core::fail(
          core::Errc::invalid,
          fmt::format("{}: drives.{}.path: {} is inside drive '{}' ({}); drives must not overlap",
                      file, name, drive.path, other, outer.path));
    }
  }
  return {};
}

}  // namespace

std::string read_config_path(const yaml::Place& place) {
  return read_path(place);
}

core::Result<NodeConfig> parse_node_config(std::string_view text, const std::string& file) {
  const auto root = yaml::read_yaml(text);
  if (!root) return refuse(file, text, root.error());
  NodeConfig config;
  yaml::Reading reading;
  yaml::read_map(yaml::Place(*root, reading), kKeys, config);
  for (const yaml::Message& message : reading.messages) {
    if (message.severity == yaml::Severity::error) return refuse(file, text, message);
    config.mistakes.push_back(line_of(file, message));
  }
  if (config.name.empty()) {
    return core::fail(core::Errc::invalid,
                      file + ": node.name is missing; set it to this node's name in the cluster");
  }
  const fs::path folder = fs::path(file).parent_path();
  const auto beside = [&](const std::string& path) {
    return (folder / path).lexically_normal().string();  // An absolute path stays as it is.
  };
  config.data_dir = beside(config.data_dir);
  config.docker_socket = beside(config.docker_socket);
  for (std::string* path : {&config.api_certificate, &config.api_key, &config.watchdog}) {
    if (!path->empty()) *path = beside(*path);
  }
  for (auto& [name, drive] : config.drives) {
    drive.path = beside(drive.path);
    while (drive.path.size() > 1 && drive.path.ends_with('/')) drive.path.pop_back();
    if (!drive.ceph) continue;
    drive.ceph->config = beside(drive.ceph->config);
    if (!drive.ceph->keyring.empty()) drive.ceph->keyring = beside(drive.ceph->keyring);
  }
  TRY_VOID(check_drives(file, config.drives));
  return config;
}

core::Result<NodeConfig> read_node_config(const std::string& file) {
  TRY(const auto text, adapters::read_file(file));
  if (!text) {
    return core::fail(
        core::Errc::invalid,
        file + ": no such file; run `clouduler init` or `clouduler join` to create it");
  }
  TRY(NodeConfig config, parse_node_config(*text, file));
  if (has_storage_drive(config.data_dir)) {
    config.drives.try_emplace(container::kCephDrive, storage_drive_config());
  }
  return config;
}

std::optional<std::string> find_failover_difference(const NodeConfig& config,
                                                    const container::State& state) {
  if (!config.failover) return std::nullopt;
  const auto written = named_values(*config.failover);
  const auto live = named_values(state.settings);
  // Some stacks have another default, so the default differs from the same explicit value.
  const bool is_default_grace =
      state.cluster.supports(container::feature::kOneGrace) && !has_explicit_grace(state.settings);
  std::vector<std::string> in_effect;
  std::vector<std::string> assignments;
  for (std::size_t i = 0; i < written.size(); ++i) {
    const std::string name = written[i].first;
    const std::string value =
        name == "stop_grace" && is_default_grace ? container::kDefaultGraceText : live[i].second;
    if (!config.failover_keys.contains(name) || written[i].second == value) continue;
    in_effect.push_back(fmt::format("failover.{}={}", name, value));
    assignments.push_back(fmt::format("failover.{}={}", name, written[i].second));
  }
  if (assignments.empty()) return std::nullopt;
  return fmt::format(
      "the failover settings in clouduler.yaml apply only to a new cluster, and this cluster has "
      "{}; run `clouduler settings set {}`, or change the file and restart the daemon",
      fmt::join(in_effect, " "), fmt::join(assignments, " "));
}

}  // namespace app
