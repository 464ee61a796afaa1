#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/core/result.h"
#include "containers/service/api/discovery/documents.h"
#include "containers/service/api/discovery/label_text.h"

namespace drivers::discovery {
namespace {

constexpr std::size_t kMaxMetricsPathBytes = 1024;

/// `deploy.labels` take precedence.
container::Texts all_labels(const container::ServiceSpec& spec) {
  container::Texts labels = spec.service_labels;
  labels.insert(spec.labels.begin(), spec.labels.end());
  return labels;
}

/// The value of prometheus.io/NAME or prometheus.io.NAME; empty: the service has neither.
std::string scrape_option(const container::ServiceSpec& spec, const char* name) {
  for (const container::Texts* labels : {&spec.service_labels, &spec.labels}) {
    for (const char* prefix : {"prometheus.io/", "prometheus.io."}) {
      const auto found = labels->find(std::string(prefix) + name);
      if (found != labels->end()) return found->second;
    }
  }
  return "";
}

struct ScrapeOptions {
  std::uint16_t port = 0;
  std::string path;
  std::string scheme;
  std::string network;
};

core::Result<ScrapeOptions> read_scrape_options(Catalog& catalog, const Service& service) {
  const container::ServiceSpec& spec = *service.spec;
  const auto invalid = [&](const char* name, const std::string& expected) {
    return core::fail(core::Errc::invalid,
                      fmt::format("label prometheus.io/{} must be {}, not {}", name, expected,
                                  quoted_label(scrape_option(spec, name))));
  };
  if (!parse_label_bool(scrape_option(spec, "scrape"))) return invalid("scrape", "true or false");
  const std::string port_text = scrape_option(spec, "port");
  const auto port = port_text.empty() ? lowest_port(spec, "tcp") : parse_label_port(port_text);
  if (!port && port_text.empty()) {
    return core::fail(core::Errc::invalid,
                      "its port is unknown; add `expose` or the label prometheus.io/port");
  }
  if (!port) return invalid("port", "a port from 1 to 65535");
  const std::string path = scrape_option(spec, "path");
  if (path.size() > kMaxMetricsPathBytes || !decode_utf8(path)) {
    return invalid("path", fmt::format("UTF-8 text of at most {} bytes", kMaxMetricsPathBytes));
  }
  const std::string scheme = scrape_option(spec, "scheme");
  if (!scheme.empty() && scheme != "http" && scheme != "https") {
    return invalid("scheme", "http or https");
  }
  const std::string network = catalog.choose_network(service, scrape_option(spec, "network"));
  if (network.empty()) {
    return core::fail(core::Errc::invalid,
                      "it is not on a cluster network; attach it to the network of Prometheus");
  }
  return ScrapeOptions{.port = *port, .path = path, .scheme = scheme, .network = network};
}

std::string meta_label_name(const std::string& label) {
  std::string name = "__meta_clouduler_label_";
  for (const char c : label) {
    const bool is_kept = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
    name += is_kept ? c : '_';
  }
  return name;
}

using TargetLabels = core::Members<std::string>;

/// The labels that all targets of the service share.
TargetLabels service_meta_labels(Catalog& catalog, const Service& service,
                                 const ScrapeOptions& options) {
  TargetLabels labels;
  if (!options.path.empty()) labels.emplace_back("__metrics_path__", options.path);
  if (!options.scheme.empty()) labels.emplace_back("__scheme__", options.scheme);
  labels.emplace_back("__meta_clouduler_stack", service.key.stack);
  labels.emplace_back("__meta_clouduler_service", service.key.service);
  labels.emplace_back("__meta_clouduler_network", options.network);
  std::size_t bytes = 0;
  bool has_warned = false;
  for (const auto& [label, value] : all_labels(*service.spec)) {
    // Traefik's labels are long, and can contain password hashes.
    if (lower_case(label).starts_with("traefik.")) continue;
    const std::string name = meta_label_name(label);
    if (bytes + name.size() + value.size() <= kMaxPrometheusLabelBytes && decode_utf8(value)) {
      bytes += name.size() + value.size();
      const bool is_new = std::ranges::count(labels, name, &TargetLabels::value_type::first) == 0;
      if (is_new) labels.emplace_back(name, value);
    } else if (!std::exchange(has_warned, true)) {
      catalog.warn(service.key,
                   fmt::format("Prometheus does not get the label {}, because a service's labels "
                               "must be UTF-8 text of at most {} KiB in total; shorten them",
                               quoted_label(label), kMaxPrometheusLabelBytes >> 10));
    }
  }
  return labels;
}

}  // namespace

std::vector<api::TargetGroup> prometheus_document(Catalog& catalog) {
  std::vector<api::TargetGroup> groups;
  for (const Service& service : catalog.services()) {
    const std::string scrape = scrape_option(*service.spec, "scrape");
    if (scrape.empty() || parse_label_bool(scrape) == false) continue;
    const auto options = read_scrape_options(catalog, service);
    if (!options) {
      catalog.warn(service.key,
                   "/v1/discovery/prometheus does not list it, because " + options.error().context);
      continue;
    }
    const TargetLabels shared = service_meta_labels(catalog, service, *options);
    for (const container::Backend& backend : catalog.backends(service)) {
      const auto address = backend.addresses->find(options->network);
      if (address == backend.addresses->end()) continue;
      TargetLabels labels = shared;
      labels.emplace_back("__meta_clouduler_instance", text_of(*backend.key));
      labels.emplace_back("__meta_clouduler_node", catalog.node_name(backend.node));
      labels.emplace_back("__meta_clouduler_state", name_of(backend.state));
      std::string target =
          fmt::format("{}:{}", container::ipv4_text(address->second), options->port);
      groups.push_back({.targets = {std::move(target)}, .labels = std::move(labels)});
    }
  }
  return groups;
}

}  // namespace drivers::discovery
