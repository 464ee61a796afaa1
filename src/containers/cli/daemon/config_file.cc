#include "containers/cli/daemon/config_file.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <ifaddrs.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <fstream>
#include <limits>
#include <nlohmann/json.hpp>
#include <sstream>

#include "containers/model/state/names.h"

namespace app {
namespace {

constexpr const char* kLocalConfig = "clouduler.yaml";
constexpr const char* kSystemDataDir = "/var/lib/clouduler-daemon";
constexpr const char* kPeerPort = "8421";

std::string default_route_interface() {
  std::ifstream routes("/proc/net/route");
  std::string best;
  auto best_metric = std::numeric_limits<std::uint64_t>::max();
  for (std::string line; std::getline(routes, line);) {
    std::istringstream columns(line);
    std::string interface;
    std::string ignored;
    std::string mask;
    std::uint64_t metric = 0;
    // Iface, Destination, Gateway, Flags, RefCnt, Use, Metric, Mask.
    columns >> interface >> ignored >> ignored >> ignored >> ignored >> ignored >> metric >> mask;
    if (!columns || mask != "00000000" || metric >= best_metric) continue;
    best = interface;
    best_metric = metric;
  }
  return best;
}

std::string ipv4_address_of(const std::string& interface) {
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0) return "";
  std::array<char, INET_ADDRSTRLEN> text{};
  for (const ifaddrs* one = all; one != nullptr && text[0] == '\0'; one = one->ifa_next) {
    if (one->ifa_addr == nullptr || one->ifa_addr->sa_family != AF_INET) continue;
    if (one->ifa_name != interface) continue;
    const in_addr& address = reinterpret_cast<const sockaddr_in*>(one->ifa_addr)->sin_addr;
    ::inet_ntop(AF_INET, &address, text.data(), text.size());
  }
  ::freeifaddrs(all);
  return text.data();
}

/// A JSON string is a YAML string.
std::string yaml_string(const std::string& text) {
  return nlohmann::json(text).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

std::string with_peer_port(const std::string& address) {
  if (address.find(':') == std::string::npos || address.ends_with(']')) {
    return address + ":" + kPeerPort;
  }
  const bool is_bare_ipv6 = !address.starts_with('[') && address.find(':') != address.rfind(':');
  return is_bare_ipv6 ? fmt::format("[{}]:{}", address, kPeerPort) : address;
}

/// Without a trailing slash. A flag's path is relative to the current directory.
std::string absolute_path(const std::string& path) {
  std::error_code ignored;
  return (std::filesystem::absolute(path, ignored) / "").lexically_normal().parent_path().string();
}

core::Result<container::Texts> labels_of(const Flags& flags) {
  container::Texts labels;
  for (const std::string& label : flags.list("label")) {
    const std::size_t equals = label.find('=');
    if (equals == 0 || equals == std::string::npos) {
      return flags.refuse("label", "must be NAME=VALUE, such as zone=a");
    }
    labels[label.substr(0, equals)] = label.substr(equals + 1);
  }
  return labels;
}

}  // namespace

FlagSpec config_flag() {
  return {"config", "FILE", kLocalConfig,
          fmt::format("Node configuration file; {} is used if the default file is missing",
                      kSystemConfig)};
}

std::vector<FlagSpec> new_config_flags() {
  return {{"name", "NAME", "",
           "Node name to write to a new configuration file (default: the host name)"},
          {"address", "HOST[:PORT]", "",
           "Peer address to write to a new configuration file (default: the IP address of the "
           "default route's interface, port 8421)"},
          {"data-dir", "DIR", "",
           fmt::format("Data directory to write to a new configuration file (default: {} for {}, "
                       "otherwise ./data next to the file)",
                       kSystemDataDir, kSystemConfig)},
          {"label", "NAME=VALUE", "", "Node label to write to a new configuration file", true}};
}

std::string find_config(const Flags& flags) {
  if (flags.is_set("config")) return flags.text("config");
  std::error_code ignored;
  if (std::filesystem::exists(kLocalConfig, ignored)) return kLocalConfig;
  const bool uses_system = ::geteuid() == 0 || std::filesystem::exists(kSystemConfig, ignored);
  return uses_system ? kSystemConfig : kLocalConfig;
}

std::string start_command(const std::string& file) {
  std::error_code ignored;
  const bool uses_unit =
      file == kSystemConfig && std::filesystem::exists("/run/systemd/system", ignored);
  return uses_unit ? "systemctl enable --now clouduler-daemon"
                   : "clouduler daemon --config " + file;
}

std::string host_name() {
  std::array<char, 256> name{};
  return ::gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "";
}

MachineDefaults read_machine_defaults() {
  return {host_name(), ipv4_address_of(default_route_interface())};
}

core::Result<std::string> new_config_text(const Flags& flags, const MachineDefaults& machine,
                                          const std::string& file) {
  if (!flags.is_set("name") && !container::is_node_name(machine.host_name)) {
    return core::fail(
        core::Errc::invalid,
        fmt::format("the host name '{}' is not a valid node name; choose a name with --name",
                    machine.host_name));
  }
  std::string address = machine.address.empty() ? "127.0.0.1" : machine.address;
  if (flags.is_set("address")) address = flags.text("address");
  std::string data_dir = absolute_path(file) == kSystemConfig ? kSystemDataDir : "data";
  if (flags.is_set("data-dir")) data_dir = absolute_path(flags.text("data-dir"));
  TRY(const container::Texts labels, labels_of(flags));

  std::string text = fmt::format(
      "# Configuration of a Clouduler container node. Restart the daemon after a change.\n"
      "# See /etc/clouduler/clouduler.yaml.example and docs/reference/configuration.md for all "
      "keys.\n"
      "node:\n"
      "  name: {}\n"
      "  address: {}\n"
      "  data_dir: {}\n",
      yaml_string(flags.is_set("name") ? flags.text("name") : machine.host_name),
      yaml_string(with_peer_port(address)), yaml_string(data_dir));
  if (!labels.empty()) text += "  labels:\n";
  for (const auto& [name, value] : labels) {
    text += fmt::format("    {}: {}\n", yaml_string(name), yaml_string(value));
  }
  text +=
      "api:\n"
      "  loopback: docker-users  # Local users who may not use Docker need an access token.\n";

  const auto parsed = parse_node_config(text, "");
  if (parsed && parsed->mistakes.empty()) return text;
  const std::string& problem = parsed ? parsed->mistakes.front() : parsed.error().context;
  return core::fail(core::Errc::invalid,
                    fmt::format("cannot write {} with these flags: {}", file, problem));
}

core::Result<void> check_flags_match(const Flags& flags, const NodeConfig& config,
                                     const std::string& file) {
  const auto check = [&](const char* flag, bool matches) -> core::Result<void> {
    if (matches || !flags.is_typed(flag)) return {};
    return flags.refuse(
        flag,
        fmt::format("{} already exists with a different value; edit the file or omit the flag",
                    file));
  };
  TRY_VOID(check("name", flags.text("name") == config.name));
  TRY_VOID(check("address", with_peer_port(flags.text("address")) == config.address.text()));
  TRY_VOID(
      check("data-dir", absolute_path(flags.text("data-dir")) == absolute_path(config.data_dir)));
  const auto labels = labels_of(flags);
  return check("label", labels && *labels == config.labels);
}

}  // namespace app
