#include "containers/service/runtime/container_config.h"

#include <algorithm>
#include <chrono>

#include "containers/model/network/address_layout.h"
#include "containers/model/spec/memory_reservation.h"
#include "containers/model/spec/parts.h"
#include "containers/model/spec/placeholders.h"

namespace drivers {

using container::MountKind;
using container::ServiceSpec;
using container::StackSpec;
using std::chrono::milliseconds;

namespace {

using Config = ports::ContainerConfig;

constexpr const char* kResolvConf = "/etc/resolv.conf";

Config::Mount mount_of(const StackSpec& stack, const std::string& stack_name,
                       const container::Mount& mount, const std::string& source) {
  Config::Mount made;
  made.target = mount.target;
  made.read_only =
      mount.read_only || mount.kind == MountKind::file || mount.kind == MountKind::directory;
  made.source = source;
  made.propagation = mount.propagation;
  switch (mount.kind) {
    case MountKind::drive:
    case MountKind::bind:
    case MountKind::directory:
    case MountKind::file: made.kind = Config::Mount::Kind::bind; break;
    case MountKind::volume:
      if (source.starts_with('/')) break;  // A part of the volume is mounted as a bind.
      made.kind = Config::Mount::Kind::volume;
      made.subpath = mount.subpath;
      made.is_uncopied = mount.is_uncopied || mount.has_upload();
      if (!mount.source.empty()) made.source = volume_name(stack, stack_name, mount.source);
      break;
    case MountKind::tmpfs:
      made.kind = Config::Mount::Kind::tmpfs;
      made.tmpfs_bytes = mount.tmpfs_bytes;
      made.tmpfs_options = mount.tmpfs_options;
      break;
  }
  return made;
}

void add_instance_volumes(container::Texts volumes, Config& config) {
  for (Config::Mount& mount : config.mounts) {
    if (auto listed = volumes.extract(mount.target)) mount.source = listed.mapped();
  }
  for (const auto& [target, name] : volumes) {
    config.mounts.push_back(
        {.kind = Config::Mount::Kind::volume, .source = name, .target = target});
  }
}

void add_networks(const StackSpec& stack, const ServiceSpec& service, const ContainerPlace& place,
                  Config& config) {
  const std::string& owner = place.labels.network_owner;
  config.network_mode = owner.empty() ? service.network_mode : "container:" + owner;
  for (const container::NetworkUse& use : service.networks) {
    const std::string name = network_name(stack, place.labels.run.instance.stack, use.network);
    // Docker's DNS server answers for the containers that `docker run` adds to a cluster network.
    const auto endpoint = place.endpoints.find(name);
    const bool has_names = !is_cluster_network(stack, use) ||
                           (endpoint != place.endpoints.end() &&
                            endpoint->second.docker_name == name && !service.runs_once);
    if (!has_names) continue;
    container::Words aliases = use.aliases;
    aliases.push_back(service.name);  // As compose promises.
    config.networks[name] = std::move(aliases);
  }
  for (const auto& [name, endpoint] : place.endpoints) {
    config.networks.try_emplace(endpoint.docker_name);
    config.addresses[endpoint.docker_name] = container::ipv4_text(endpoint.address);
  }
  if (!place.endpoints.empty()) config.options.dns = {container::ipv4_text(dns_server(place))};
  if (place.resolv_conf.empty()) return;
  config.mounts.push_back({.kind = Config::Mount::Kind::bind,
                           .source = place.resolv_conf,
                           .target = kResolvConf,
                           .read_only = service.is_read_only});
}

void add_limits(const ServiceSpec& service, Config& config) {
  config.nano_cpus = service.limits.nano_cpus;
  config.memory_bytes = service.limits.memory_bytes;
  config.pids = service.limits.pids;
  config.log_driver = service.logging.driver;
  config.log_options = service.logging.options;
  if (!service.health) return;
  config.health = Config::Health{.test = service.health->test,
                                 .interval = milliseconds(service.health->interval_ms),
                                 .timeout = milliseconds(service.health->timeout_ms),
                                 .start_period = milliseconds(service.health->start_period_ms),
                                 .retries = service.health->retries};
}

}  // namespace

container::Ipv4 dns_server(const ContainerPlace& place) {
  return router_address(place.endpoints.begin()->second.subnet);
}

bool needs_resolv_conf(const StackSpec& stack, const ServiceSpec& service,
                       const ContainerPlace& place) {
  const auto replaces_it = [](const auto& mount) { return mount.target == kResolvConf; };
  const auto spans_nodes = [&stack](const auto& use) { return is_cluster_network(stack, use); };
  return !place.endpoints.empty() && std::ranges::all_of(service.networks, spans_nodes) &&
         std::ranges::none_of(service.mounts, replaces_it) &&
         std::ranges::none_of(service.files, replaces_it);
}

Config container_config(const StackSpec& stack, const ServiceSpec& service,
                        const ContainerPlace& place) {
  const container::InstanceKey& instance = place.labels.run.instance;
  Config config;
  config.name = container_name_of(instance, service);
  config.labels = service.labels;
  if (stack.behavior().has_compose_labels && !service.runs_once) {
    for (const auto& [name, value] : container::compose_labels(instance))
      config.labels[name] = value;
  }
  for (const auto& [name, value] : to_labels(place.labels)) config.labels[name] = value;
  config.image = image_of(service);
  config.command = service.command;
  config.entrypoint = service.entrypoint;
  config.environment = service.environment;
  config.user = service.user;
  config.hostname =
      service.hostname.empty() ? default_host_name(stack, instance) : service.hostname;
  config.rotates_logs = stack.behavior().rotates_logs;
  config.working_dir = service.working_dir;
  config.stop_signal = service.stop_signal;
  if (service.stop_grace_ms) config.stop_timeout = milliseconds(*service.stop_grace_ms);
  for (std::size_t i = 0; i < service.mounts.size(); ++i) {
    const std::string source = i < place.sources.size() ? place.sources[i] : std::string();
    config.mounts.push_back(mount_of(stack, instance.stack, service.mounts[i], source));
  }
  add_instance_volumes(place.volumes, config);
  for (std::size_t i = 0; i < place.files.size(); ++i) {
    config.mounts.push_back({.kind = Config::Mount::Kind::bind,
                             .source = place.files[i],
                             .target = service.files[i].target,
                             .read_only = true});
  }
  config.options = service.engine;
  container::Words& exposed = config.options.exposed;
  for (const container::PublishedPort& port : service.ports) {
    if (port.mode == container::PortMode::ingress) {
      exposed.push_back(std::to_string(port.container_port) + "/" + port.protocol);
      continue;
    }
    config.ports.push_back({.host_ip = port.host_ip,
                            .host_port = port.host_port,
                            .container_port = port.container_port,
                            .protocol = port.protocol});
  }
  add_networks(stack, service, place, config);
  config.extra_hosts = service.extra_hosts;
  config.cap_add = service.cap_add;
  config.cap_drop = service.cap_drop;
  config.sysctls = service.sysctls;
  config.has_init = service.has_init;
  config.has_tty = service.has_tty;
  config.has_stdin = service.has_stdin;
  config.closes_stdin = service.awaits_client && service.has_stdin;
  config.is_read_only = service.is_read_only;
  config.is_privileged = service.is_privileged;
  add_limits(service, config);
  config.cgroup_parent = place.cgroup_parent;
  config.memory_reservation_bytes = docker_memory_reservation(service);
  return config;
}

void fill_placeholders(const container::State& view, const container::Run& run, Config& config) {
  const ServiceSpec& service = *find_spec(view, run.instance);
  if (!service.has_placeholders) return;
  const core::NodeId node = view.instances.at(run.instance).last;
  const container::NodeRow* row = find_node(view, node);
  const container::PlaceholderValues values{run, core::raw(node),
                                            row == nullptr ? "" : row->facts.hostname};
  config.hostname = expand_placeholders(config.hostname, service, values);
  for (auto& [name, value] : config.environment)
    value = expand_placeholders(value, service, values);
}

}  // namespace drivers
