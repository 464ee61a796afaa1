#include "containers/model/compose/keys/shared_network.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "containers/model/spec/parts.h"

namespace container::compose {
namespace {

/// The aliases of each network of each service, for lookups in logarithmic time.
using KnownAliases = std::map<const NetworkUse*, std::set<std::string>>;

void add_link_alias(const ServiceSpec& from, const std::string& alias, ServiceSpec& target,
                    KnownAliases& known) {
  for (NetworkUse& use : target.networks) {
    if (std::ranges::count(from.networks, use.network, &NetworkUse::network) == 0) continue;
    auto& aliases = known.try_emplace(&use, use.aliases.begin(), use.aliases.end()).first->second;
    if (aliases.insert(alias).second) use.aliases.push_back(alias);
  }
}

void check_single_instance(const Place& mode, const ServiceSpec& service) {
  if (!service.is_global && service.replicas <= 1) return;
  mode.refuse(fmt::format(
      "services that share a network namespace must have one instance each, but {} {}: "
      "use `networks` instead",
      service.name, service.is_global ? "is global" : fmt::format("has {}", service.replicas)));
}

}  // namespace

void add_link_aliases(std::map<std::string, ReadService>& services) {
  KnownAliases known;
  for (const auto& [name, service] : services) {
    for (const auto& [linked, alias] : service.draft.link_aliases) {
      const auto target = services.find(linked);
      if (target == services.end()) continue;  // Reported as a missing dependency.
      add_link_alias(service.draft.spec, alias, target->second.draft.spec, known);
    }
  }
}

void check_shared_namespaces(const std::map<std::string, ReadService>& services) {
  for (const auto& [name, service] : services) {
    const auto owner = services.find(network_owner(service.draft.spec));
    const auto mode = service.place.find("network_mode");
    if (owner == services.end() || !mode) continue;
    const ServiceSpec& other = owner->second.draft.spec;
    check_single_instance(*mode, service.draft.spec);
    check_single_instance(*mode, other);
    if (const std::string next = network_owner(other); !next.empty() && next != name) {
      mode->refuse(fmt::format("service {} uses the network of {}: write service:{} here",
                               other.name, next, next));
    } else if (other.replicas == 0 && service.draft.spec.replicas > 0) {
      mode->refuse(
          fmt::format("service {} has no instance whose network could be shared: set "
                      "its replicas to 1",
                      other.name));
    }
    for (const char* key : {"ports", "expose", "hostname", "domainname", "mac_address", "dns",
                            "dns_search", "dns_opt", "extra_hosts"}) {
      const auto own = service.place.find(key);
      if (!own || (own->node().items.empty() && own->node().text.empty())) continue;
      own->say_of_key(Severity::error,
                      fmt::format("this service uses the network of service {0}: move the key to "
                                  "{0}",
                                  other.name));
    }
  }
}

}  // namespace container::compose
