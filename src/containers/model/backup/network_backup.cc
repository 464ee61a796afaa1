#include "containers/model/backup/network_backup.h"

#include <fmt/format.h>

#include <set>

#include "base/core/json/json_reader.h"
#include "containers/model/backup/json_fields.h"
#include "containers/model/backup/layout.h"
#include "containers/model/network/network_settings.h"
#include "containers/model/spec/parts.h"
#include "containers/model/state/features.h"

namespace container {
namespace {

std::optional<StackNetworkBackup> network_use_of(const State& state, const std::string& stack,
                                                 const StackSpec& spec) {
  std::set<std::string> creates;
  std::set<std::string> joins;
  for (const auto& [key, network] : spec.networks) {
    const auto row = state.network.networks.find(network_name(spec, stack, key));
    if (!network.is_cluster || row == state.network.networks.end()) continue;
    // A stack that declares a shared network as less isolated than it is must not create it.
    const bool can_create = !network.is_external && !row->second.is_standalone &&
                            network.is_internal == row->second.is_internal;
    (can_create ? creates : joins).insert(row->first);
  }
  if (creates.empty() && joins.empty()) return std::nullopt;
  for (const std::string& name : creates) joins.erase(name);
  StackNetworkBackup use{{creates.begin(), creates.end()}, {joins.begin(), joins.end()}, {}};
  for (const auto& [name, service] : spec.services) {
    for (const PublishedPort& port : service.ports) {
      if (port.mode == PortMode::ingress) use.ingress_ports.push_back(host_port_text(port));
    }
  }
  return use;
}

core::Result<NetworkSettings> read_saved_settings(const BackupJson& object) {
  FieldReader in(object, fmt::format("{}, network", kSettingsFile));
  NetworkSettings settings;
  settings.is_enabled = in.flag("enabled");
  const std::string mode = in.text("port_mode");
  in.expect(mode == "ingress" || mode == "host", "port_mode", "ingress or host");
  settings.is_ingress_default = mode == "ingress";
  const auto range = parse_subnet(in.text("range"));
  if (in.expect(range.has_value(), "range", "a range such as 10.84.0.0/14"))
    settings.range = *range;
  settings.subnet_prefix = in.number("subnet_prefix");
  settings.tunnel_port = in.number("tunnel_port");
  if (in.field("mtu") != "auto") settings.mtu = in.number("mtu");
  if (const std::string floating = in.text("floating_ip"); !floating.empty()) {
    settings.floating_ip = parse_ipv4(floating).value_or(0);
    in.expect(settings.floating_ip != 0, "floating_ip", "an IPv4 address, or empty");
  }
  TRY_VOID(in.finish());
  if (const auto valid = check(settings); !valid) {
    return core::fail(core::Errc::corrupt,
                      fmt::format("{}: {}", kSettingsFile, valid.error().context));
  }
  return settings;
}

core::Result<void> read_saved_networks(const std::string& text, Backup& backup) {
  const BackupJson networks = core::json_or_null<BackupJson>(text);
  TRY_VOID(FieldReader(networks, kNetworksFile).finish());
  for (const auto& [name, value] : networks.items()) {
    FieldReader in(value, fmt::format("{}, {}", kNetworksFile, name));
    backup.networks[name] = {in.flag("internal"), in.flag("standalone")};
    TRY_VOID(in.finish());
  }
  return {};
}

core::Result<StackNetworkBackup> read_saved_use(const std::string& path, const std::string& text,
                                                const Backup& backup) {
  FieldReader in(core::json_or_null<BackupJson>(text), path);
  StackNetworkBackup use{in.words("creates"), in.words("joins"), in.words("ingress_ports")};
  TRY_VOID(in.finish());
  for (const std::string& name : use.joins) {
    if (backup.networks.contains(name)) continue;
    return core::fail(core::Errc::corrupt, fmt::format("{}: network '{}' is missing from {}", path,
                                                       name, kNetworksFile));
  }
  return use;
}

}  // namespace

void add_networks_to_backup(const State& state, Backup& backup) {
  if (!state.cluster.supports(feature::kClusterNetwork)) return;
  backup.network = state.network.settings;
  std::set<std::string> joined;
  for (const auto& [name, row] : state.stacks) {
    if (!backup.stacks.contains(name)) continue;
    const auto& use = backup.stacks.at(name).network = network_use_of(state, name, row.spec);
    if (use) joined.insert(use->joins.begin(), use->joins.end());
  }
  for (const auto& [name, row] : state.network.networks) {
    if (!row.is_standalone && !joined.contains(name)) continue;
    backup.networks[name] = {.is_internal = row.is_internal, .is_standalone = row.is_standalone};
  }
}

BackupJson network_settings_object(const NetworkSettings& settings) {
  return {{"enabled", settings.is_enabled},
          {"port_mode", settings.is_ingress_default ? "ingress" : "host"},
          {"range", text_of(settings.range)},
          {"subnet_prefix", settings.subnet_prefix},
          {"tunnel_port", settings.tunnel_port},
          {"mtu", settings.mtu == 0 ? BackupJson("auto") : BackupJson(settings.mtu)},
          {"floating_ip", settings.floating_ip == 0 ? "" : ipv4_text(settings.floating_ip)}};
}

void write_network_files(const Backup& backup, core::FileTree& files) {
  BackupJson networks = BackupJson::object();
  for (const auto& [name, network] : backup.networks) {
    networks[name] = {{"internal", network.is_internal}, {"standalone", network.is_standalone}};
  }
  if (!networks.empty()) files[kNetworksFile] = json_tree_file(networks);
  for (const auto& [name, stack] : backup.stacks) {
    if (!stack.network) continue;
    BackupJson use;
    use["creates"] = stack.network->creates;
    use["joins"] = stack.network->joins;
    use["ingress_ports"] = stack.network->ingress_ports;
    files[StackFolder(name).network()] = json_tree_file(use);
  }
}

core::Result<void> read_network_files(const core::FileTree& files, const BackupJson& settings,
                                      Backup& backup) {
  if (settings.contains("network")) {
    TRY(backup.network, read_saved_settings(settings.at("network")));
  }
  if (const auto file = files.find(kNetworksFile); file != files.end()) {
    TRY_VOID(read_saved_networks(file->second.content, backup));
  }
  for (auto& [name, stack] : backup.stacks) {
    const auto file = files.find(StackFolder(name).network());
    if (file == files.end()) continue;
    TRY(stack.network, read_saved_use(file->first, file->second.content, backup));
  }
  return {};
}

}  // namespace container
