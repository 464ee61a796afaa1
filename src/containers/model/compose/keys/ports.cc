#include <fmt/format.h>

#include <optional>
#include <string>
#include <string_view>

#include "base/core/encoding/number.h"
#include "containers/model/compose/keys/keys.h"
#include "containers/model/compose/limits.h"
#include "containers/model/compose/service.h"
#include "containers/model/compose/syntax/address.h"

namespace container::compose {
namespace {

/// `80` or `8000-8010`.
struct PortRange {
  std::uint32_t first = 0;
  std::uint32_t last = 0;
  std::uint32_t size() const { return last - first + 1; }
};

/// What one entry of `ports` says.
struct PortDraft {
  std::string host_ip;
  std::string published;  // Empty: any that is free.
  std::string target;
  std::string protocol = "tcp";
  PortMode mode = PortMode::unspecified;
};

std::optional<std::uint32_t> parse_port(std::string_view text) {
  const auto port = core::parse_number<std::uint16_t>(text);
  return port && *port != 0 ? std::optional<std::uint32_t>(*port) : std::nullopt;
}

std::optional<PortRange> parse_range(std::string_view text) {
  const std::size_t dash = text.find('-');
  const auto first = parse_port(text.substr(0, dash));
  const auto last = dash == std::string_view::npos ? first : parse_port(text.substr(dash + 1));
  if (!first || !last || *last < *first) return std::nullopt;
  return PortRange{*first, *last};
}

bool check_protocol(const Place& place, std::string& protocol) {
  for (char& c : protocol) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  if (protocol == "tcp" || protocol == "udp" || protocol == "sctp") return true;
  place.refuse(fmt::format("protocol {} is not supported: use tcp, udp or sctp", shown(protocol)));
  return false;
}

void add_ports(const Place& place, PortDraft draft, ServiceDraft& service) {
  if (!check_protocol(place, draft.protocol)) return;
  if (draft.published == "0") draft.published.clear();
  const auto target = parse_range(draft.target);
  const auto published = draft.published.empty() ? target : parse_range(draft.published);
  if (!target || !published) {
    place.refuse(fmt::format("{} is not a valid port or port range: ports are 1 to 65535",
                             shown(target ? draft.published : draft.target)));
  } else if (!draft.host_ip.empty() && !is_address(draft.host_ip)) {
    place.refuse(fmt::format("{} is not a valid IP address", shown(draft.host_ip)));
  } else if (target->size() != published->size()) {
    place.refuse(fmt::format(
        "port ranges must have the same length, but {} has {} ports and {} has {}",
        shown(draft.published), published->size(), shown(draft.target), target->size()));
  } else if (place.reading().ports += target->size(); place.reading().ports > kMostPorts) {
    place.refuse(
        fmt::format("a stack can publish at most {} ports: use network_mode: host if it needs more",
                    kMostPorts));
  } else {
    for (std::uint32_t i = 0; i < target->size(); ++i) {
      PublishedPort port;
      port.host_ip = draft.host_ip;
      if (!draft.published.empty())
        port.host_port = static_cast<std::uint16_t>(published->first + i);
      port.container_port = static_cast<std::uint16_t>(target->first + i);
      port.protocol = draft.protocol;
      port.mode = draft.mode;
      service.spec.ports.push_back(std::move(port));
    }
  }
}

/// Takes what stands behind the last `mark` off the end; none: there is no mark.
std::optional<std::string> take_last(std::string& text, char mark) {
  const std::size_t at = text.rfind(mark);
  if (at == std::string::npos) return std::nullopt;
  std::string last = text.substr(at + 1);
  text.resize(at);
  return last;
}

/// [IP:][PUBLISHED:]TARGET[/PROTOCOL]; an IPv6 address is in brackets.
void read_short(const Place& place, ServiceDraft& service) {
  std::string text = read_text_or_number(place);
  if (place.kind() == Kind::null || !place.node().is_scalar()) return;
  PortDraft draft;
  if (auto protocol = take_last(text, '/')) draft.protocol = std::move(*protocol);
  const auto target = take_last(text, ':');
  draft.target = target ? *target : text;
  if (target) {
    const auto published = take_last(text, ':');
    draft.published = published ? *published : text;
    if (published) draft.host_ip = text;
    if (text.starts_with('[') && text.ends_with(']')) {
      draft.host_ip = text.substr(1, text.size() - 2);
    } else if (draft.host_ip.find(':') != std::string::npos) {
      place.refuse(
          fmt::format("IPv6 address {} must be in brackets, such as [::1]", shown(draft.host_ip)));
      return;
    }
    if (draft.published.empty() && draft.host_ip.empty()) {
      place.warn(fmt::format("{} has no host port, so Docker publishes it on any free port",
                             shown(place.node().text)));
    }
  }
  add_ports(place, std::move(draft), service);
}

void read_port_mode(const Place& place, PortDraft& draft) {
  const std::string mode = read_text(place);
  if (mode == "host") {
    draft.mode = PortMode::host;
  } else if (mode == "ingress") {
    draft.mode = PortMode::ingress;
    place.warn_for(AppliesTo::single_node_networks,
                   "without the cluster network, ingress mode is ignored: a port is published only "
                   "on the nodes that run an instance");
  } else {
    place.refuse(fmt::format("{} must be host or ingress", shown(mode)));
  }
}

constexpr Key<PortDraft> kPortKeys[] = {
    {"target", [](const Place& at, PortDraft& to) { to.target = read_text_or_number(at); }},
    {"published", [](const Place& at, PortDraft& to) { to.published = read_text_or_number(at); }},
    {"host_ip", [](const Place& at, PortDraft& to) { to.host_ip = read_text(at); }},
    {"protocol", [](const Place& at, PortDraft& to) { to.protocol = read_text(at); }},
    {"mode", read_port_mode},
    {"name", nullptr, Severity::warning, "it only documents the port"},
    {"app_protocol", nullptr, Severity::warning, "it only documents the port"},
};

}  // namespace

void read_ports(const Place& place, ServiceDraft& service) {
  if (place.kind() != Kind::list) place.refuse("must be a list, with a dash before each port");
  for (const Place& item : place.items()) {
    if (item.kind() == Kind::map) {
      PortDraft draft;
      read_map(item, kPortKeys, draft);
      add_ports(item, std::move(draft), service);
    } else {
      read_short(item, service);
    }
  }
}

/// Containers of a network reach every port of each other anyway: this is for proxies that ask
/// Docker which port a service has.
void read_expose(const Place& place, ServiceDraft& service) {
  constexpr std::size_t kMostExposed = 100;
  if (place.kind() != Kind::list) place.refuse("must be a list, with a dash before each port");
  Words& exposed = service.spec.engine.exposed;
  for (const Place& item : place.items()) {
    std::string text = read_text_or_number(item);
    std::string protocol = take_last(text, '/').value_or("tcp");
    const auto range = parse_range(text);
    if (!range) {
      item.refuse(fmt::format("{} is not a valid port or port range", shown(text)));
    } else if (exposed.size() + range->size() > kMostExposed) {
      item.warn(
          fmt::format("this entry is ignored because a service can expose at most {} ports; other "
                      "containers on its networks can still reach the ports",
                      kMostExposed));
    } else if (check_protocol(item, protocol)) {
      for (std::uint32_t port = range->first; port <= range->last; ++port) {
        exposed.push_back(fmt::format("{}/{}", port, protocol));
      }
    }
  }
}

}  // namespace container::compose
