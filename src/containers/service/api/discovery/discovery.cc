#include "containers/service/api/discovery/discovery.h"

#include <fmt/format.h>

#include <algorithm>

#include "containers/model/network/network_settings.h"
#include "containers/service/api/discovery/documents.h"
#include "containers/service/api/discovery/label_text.h"
#include "containers/service/api/discovery/traefik_definitions.h"
#include "containers/service/api/discovery/traefik_labels.h"

namespace drivers {
namespace {

constexpr std::size_t kMaxDiscoveryWarnings = 50;

core::Result<void> check_discovery_network(const container::State& state,
                                           std::string_view network) {
  if (network.empty() || state.network.networks.contains(std::string(network))) return {};
  return core::fail(core::Errc::not_found,
                    fmt::format("network {} does not exist; `clouduler network ls` lists them",
                                discovery::quoted_label(network)));
}

std::vector<discovery::Warning> proxy_warnings(const container::State& state,
                                               const std::string& stack,
                                               const container::StackSpec* spec) {
  const bool is_on = state.https.settings.is_enabled;
  const auto has_domain = [](const auto& service) { return !service.second.domains.empty(); };
  const bool has_routes = spec == nullptr || std::ranges::any_of(spec->services, has_domain);
  if (!has_routes && !is_on) return {};
  discovery::Catalog catalog(state, "", stack, spec);
  catalog.use_for_proxy();
  if (has_routes) discovery::traefik_document(catalog);
  for (const discovery::Service& service : catalog.services()) {
    if (service.key.stack != stack) continue;
    if (!is_on && !service.spec->domains.empty()) {
      catalog.warn(service.key,
                   "its domain is not served while HTTPS is off; see `clouduler https enable`");
    } else if (is_on && service.spec->domains.empty() &&
               discovery::read_traefik_labels(*service.spec).is_enabled) {
      catalog.warn(service.key,
                   "the cluster's proxy ignores its Traefik labels, because it has no domain; add "
                   "`x-clouduler: {domain: DOMAIN:PORT}`, unless they are for another Traefik");
    }
  }
  return catalog.warnings();
}

/// `stack` is empty for the warnings of all stacks.
std::vector<std::string> collect_discovery_warnings(const container::State& state,
                                                    const std::string& stack,
                                                    const container::StackSpec* spec) {
  // Without the cluster network, the labels are meant for a program that reads them from Docker.
  if (!container::is_network_in_use(state)) return {};
  discovery::Catalog catalog(state, "", stack, spec);
  discovery::traefik_document(catalog);
  discovery::prometheus_document(catalog);
  std::vector<std::string> texts;
  for (const auto& warnings : {catalog.warnings(), proxy_warnings(state, stack, spec)}) {
    for (const discovery::Warning& warning : warnings) {
      const bool is_repeat = !texts.empty() && texts.back() == warning.text;
      if ((stack.empty() || warning.stack == stack) && !is_repeat) texts.push_back(warning.text);
    }
  }
  if (texts.size() > kMaxDiscoveryWarnings) {
    const std::size_t more = texts.size() - kMaxDiscoveryWarnings;
    texts.resize(kMaxDiscoveryWarnings);
    texts.push_back(fmt::format("Traefik and Prometheus labels have {} more problems", more));
  }
  return texts;
}

}  // namespace

core::Result<ApiJson> traefik_config(const container::State& state, std::string_view network) {
  TRY_VOID(check_discovery_network(state, network));
  discovery::Catalog catalog(state, network);
  return discovery::traefik_document(catalog);
}

core::Result<std::vector<api::TargetGroup>> prometheus_targets(const container::State& state,
                                                               std::string_view network) {
  TRY_VOID(check_discovery_network(state, network));
  discovery::Catalog catalog(state, network);
  return discovery::prometheus_document(catalog);
}

std::vector<std::string> discovery_warnings(const container::State& state) {
  return collect_discovery_warnings(state, "", nullptr);
}

std::vector<std::string> discovery_warnings(const container::State& state, const std::string& stack,
                                            const container::StackSpec& spec) {
  return collect_discovery_warnings(state, stack, &spec);
}

core::Result<void> check_proxy_labels(const container::State& state, const std::string& stack,
                                      const container::StackSpec& spec) {
  discovery::Catalog catalog(state, "", stack, &spec);
  catalog.use_for_proxy();
  for (const discovery::Service& service : catalog.services()) {
    if (service.key.stack == stack) discovery::traefik_definitions(catalog, service);
  }
  for (const discovery::Warning& warning : catalog.warnings()) {
    if (warning.is_error) return core::fail(core::Errc::invalid, warning.text);
  }
  return {};
}

}  // namespace drivers
