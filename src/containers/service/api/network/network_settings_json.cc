#include "containers/service/api/network/network_settings_json.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <optional>

#include "base/core/encoding/number.h"
#include "containers/model/network/host_routes.h"
#include "containers/model/network/network_settings.h"

namespace drivers {
namespace {

using container::NetworkSettings;

constexpr std::size_t kMaxSettingLength = 64;  // Every valid value is much shorter.

/// Stores the value of one setting. Returns what the value must be if it is malformed.
const char* store_setting(NetworkSettings& settings, const std::string& name,
                          const std::string& text) {
  const std::uint16_t number = core::parse_number<std::uint16_t>(text).value_or(0);
  if (name == "enabled") {
    if (text != "true" && text != "false") return "true or false";
    settings.is_enabled = text == "true";
  } else if (name == "port_mode") {
    settings.is_ingress_default = text == "ingress";
  } else if (name == "range") {
    const auto range = container::parse_subnet(text);
    if (!range) return "an IPv4 range such as 10.84.0.0/14";
    settings.range = *range;
  } else if (name == "subnet_prefix") {
    if (number == 0) return "a prefix length such as 22";
    settings.subnet_prefix = number;
  } else if (name == "tunnel_port") {
    if (number == 0) return "a port from 1 to 65535";
    settings.tunnel_port = number;
  } else if (name == "mtu") {
    if (number == 0 && text != "auto") return "auto, or a number of bytes such as 1420";
    settings.mtu = number;
  } else {
    settings.floating_ip = container::parse_ipv4(text).value_or(0);
    if (settings.floating_ip == 0 && !text.empty() && text != "none") {
      return "none, or an IPv4 address without a prefix length, such as 192.168.1.50";
    }
  }
  return nullptr;
}

/// check() would blame subnet_prefix, which the request does not mention.
core::Result<void> check_range_holds_subnet(const NetworkSettings& settings) {
  const container::Subnet& range = settings.range;
  if (range.prefix <= settings.subnet_prefix) return {};
  NetworkSettings suggested = settings;
  suggested.subnet_prefix = range.prefix + 3;  // Eight networks.
  TRY_VOID(check(suggested));
  return core::fail(
      core::Errc::invalid,
      fmt::format("network.range ({0}) is smaller than one network, whose size is /{1}; also set "
                  "network.subnet_prefix, as in `clouduler settings set network.range={0} "
                  "network.subnet_prefix={2}`",
                  text_of(range), settings.subnet_prefix, suggested.subnet_prefix));
}

std::vector<std::string> notes_on_change(const container::State& state,
                                         const NetworkSettings& before) {
  const NetworkSettings& after = state.network.settings;
  const bool has_networks = !state.network.networks.empty();
  std::vector<std::string> notes;
  if (after.is_enabled && !before.is_enabled) {
    notes.emplace_back(
        "no container restarts now; a stack moves to the cluster network when it is deployed "
        "again, which replaces its containers");
    notes.push_back(fmt::format("UDP port {} must be open between the nodes", after.tunnel_port));
    if (!after.is_ingress_default) {
      notes.emplace_back(
          "published ports without a mode stay on their instance's node; to publish them on every "
          "node, run `clouduler settings set network.port_mode=ingress`");
    }
  } else if (before.is_enabled && !after.is_enabled) {
    notes.emplace_back("a stack stays on the cluster network until it is deployed again");
  } else if (after.is_ingress_default != before.is_ingress_default) {
    notes.emplace_back("a stack's ports keep their mode until the stack is deployed again");
  }
  if (has_networks &&
      (after.range != before.range || after.subnet_prefix != before.subnet_prefix)) {
    notes.emplace_back("existing networks keep their subnets");
  }
  if (has_networks && after.tunnel_port != before.tunnel_port) {
    notes.push_back(
        fmt::format("the tunnel moves to UDP port {} now; that port must be open between the nodes",
                    after.tunnel_port));
  }
  return notes;
}

}  // namespace

api::NetworkSettings network_settings(const container::State& state) {
  const NetworkSettings& settings = state.network.settings;
  api::NetworkSettings message{
      .enabled = settings.is_enabled,
      .port_mode = settings.is_ingress_default ? "ingress" : "host",
      .range = text_of(settings.range),
      .subnet_prefix = settings.subnet_prefix,
      .tunnel_port = settings.tunnel_port,
      .mtu = std::uint64_t{settings.mtu},
      .floating_ip = settings.floating_ip == 0 ? "" : container::ipv4_text(settings.floating_ip),
      .warnings = range_warnings(state)};
  if (settings.mtu == 0) message.mtu.emplace<1>("auto");
  return message;
}

core::Result<NetworkSettings> read_network_settings(const container::State& state,
                                                    const api::NetworkSettingsChange& change) {
  NetworkSettings settings = state.network.settings;
  const ApiJson values = core::json_of(change);
  for (const auto& [name, value] : values.items()) {
    const std::string text = value.is_string() ? value.get<std::string>() : value.dump();
    if (text.size() > kMaxSettingLength) {
      return core::fail(core::Errc::invalid, fmt::format("network.{} is longer than {} characters",
                                                         name, kMaxSettingLength));
    }
    if (const char* expected = store_setting(settings, name, text)) {
      return core::fail(core::Errc::invalid,
                        fmt::format("network.{} '{}' must be {}", name, text, expected));
    }
  }
  if (!change.subnet_prefix) TRY_VOID(check_range_holds_subnet(settings));
  TRY_VOID(check(settings));
  TRY_VOID(check_against_routes(state, settings));
  return settings;
}

api::NetworkSettings changed_network_settings(const container::State& state,
                                              const NetworkSettings& before) {
  api::NetworkSettings message = network_settings(state);
  const bool is_turned_on = state.network.settings.is_enabled && !before.is_enabled;
  for (const auto& [id, node] : state.nodes) {
    if (!is_turned_on || node.facts.network.missing.empty()) continue;
    message.warnings.push_back(fmt::format("node {} cannot use the cluster network: {}", node.name,
                                           node.facts.network.missing));
  }
  message.notes = notes_on_change(state, before);
  return message;
}

std::vector<std::string> range_warnings(const container::State& state) {
  const NetworkSettings& settings = state.network.settings;
  std::vector<std::string> warnings;
  if (!settings.is_enabled) return warnings;
  if (std::string route = find_overridden_route(state); !route.empty()) {
    warnings.push_back(std::move(route));
  }
  for (const auto& [id, node] : state.nodes) {
    const auto& routes = node.facts.network.routes;
    const auto route = std::ranges::find_if(routes, [&, &node = node](const auto& one) {
      return one.destination.overlaps(settings.range) && !is_overridden(state, node, one);
    });
    if (route == routes.end()) continue;
    warnings.push_back(fmt::format(
        "network.range ({}) overlaps the route to {} on node {}, and new networks cannot use those "
        "addresses; choose another range with `clouduler settings set network.range=RANGE`",
        text_of(settings.range), text_of(route->destination), node.name));
  }
  return warnings;
}

}  // namespace drivers
