#include "containers/model/spec/parts.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <set>
#include <string_view>

#include "base/core/encoding/crc64.h"
#include "containers/model/spec/service_fields.h"
#include "containers/model/uploads/upload_refs.h"

namespace container {
namespace {

/// The spec without what its containers are not made of.
ServiceSpec container_part(ServiceSpec spec) {
  zip_service_fields(spec, {}, [](const ServiceField& field, auto& value, const auto& unset) {
    if (field.on_change == OnChange::keep) value = unset;
  });
  std::erase_if(spec.ports,
                [](const PublishedPort& port) { return port.mode == PortMode::ingress; });
  for (Mount& mount : spec.mounts) {
    drop_first_start_options(mount);
    mount.host_path = HostPath::unknown;
  }
  return spec;
}

}  // namespace

bool is_of_the_machine(std::string_view path) {
  const auto is_within = [path](std::string_view folder) { return path.starts_with(folder); };
  constexpr std::string_view kFolders[] = {"/dev/", "/proc/", "/run/", "/sys/", "/var/run/"};
  return std::any_of(std::begin(kFolders), std::end(kFolders), is_within);
}

bool is_local(const Mount& mount) {
  if (mount.kind == MountKind::volume || mount.host_path == HostPath::data) return true;
  return mount.kind == MountKind::bind && mount.host_path == HostPath::unknown &&
         !mount.read_only && !is_of_the_machine(mount.source);
}

void drop_first_start_options(Mount& mount) {
  mount.creates_source = false;
  mount.streamed.clear();
  if (mount.kind == MountKind::drive) mount.is_uncopied = false;
  if (mount.kind != MountKind::directory) mount.upload = {};
  if (mount.kind != MountKind::directory && mount.kind != MountKind::file) mount.stored = {};
}

bool makes_same_containers(const ServiceSpec& left, const ServiceSpec& right) {
  ServiceSpec left_part = container_part(left);
  ServiceSpec right_part = container_part(right);
  match_upload_forms(left_part, right_part);
  return left_part == right_part;
}

std::string sent_image_name(const std::string& image_id) {
  return kSentImagePrefix + image_id.substr(image_id.find(':') + 1);
}

std::string image_of(const ServiceSpec& spec) {
  if (!spec.image_id.empty()) return sent_image_name(spec.image_id);
  return spec.digest.empty() ? spec.image : spec.image + "@" + spec.digest;
}

bool is_pinned_image(const ServiceSpec& spec) {
  return !spec.image_id.empty() || !spec.digest.empty() ||
         spec.image.find('@') != std::string::npos;
}

bool is_same_image_name(std::string_view left, std::string_view right) {
  const auto shortest = [](std::string_view name) {
    for (const std::string_view prefix : {"index.docker.io/", "docker.io/", "library/"}) {
      if (name.starts_with(prefix)) name.remove_prefix(prefix.size());
    }
    constexpr std::string_view kDefaultTag = ":latest";
    if (name.ends_with(kDefaultTag)) name.remove_suffix(kDefaultTag.size());
    return name;
  };
  return shortest(left) == shortest(right);
}

bool is_tied(const ServiceSpec& spec) {
  return !spec.is_global && std::any_of(spec.mounts.begin(), spec.mounts.end(), is_local);
}

std::string volume_name(const StackSpec& stack, const std::string& stack_name,
                        const std::string& key) {
  const auto found = stack.volumes.find(key);
  const bool is_named = found != stack.volumes.end() && !found->second.name.empty();
  return is_named ? found->second.name : stack_name + "_" + key;
}

std::string drive_path_of(const Mount& mount) {
  const bool has_both = !mount.path.empty() && !mount.subpath.empty();
  return mount.path + (has_both ? "/" : "") + mount.subpath;
}

std::string shared_volume_key(const std::string& service, const std::string& target) {
  return fmt::format("from-{}-{:08x}", service, core::extend_crc64(0, target) >> 32U);
}

bool is_shared_anonymous(const ServiceSpec& service, const Mount& mount) {
  return mount.kind == MountKind::volume && mount.source.starts_with("from-") &&
         mount.source == shared_volume_key(service.name, mount.target);
}

bool has_driver(const StackSpec& stack, const Mount& mount) {
  if (mount.kind != MountKind::volume) return false;
  const auto found = stack.volumes.find(mount.source);
  return found != stack.volumes.end() && !found->second.driver.empty();
}

std::string network_name(const StackSpec& stack, const std::string& stack_name,
                         const std::string& key) {
  const auto found = stack.networks.find(key);
  const bool is_named = found != stack.networks.end() && !found->second.name.empty();
  return is_named ? found->second.name : stack_name + "_" + key;
}

bool is_cluster_network(const StackSpec& stack, const NetworkUse& use) {
  const auto found = stack.networks.find(use.network);
  return found != stack.networks.end() && found->second.is_cluster;
}

bool is_on_cluster_network(const StackSpec& stack, const ServiceSpec& service) {
  return std::ranges::any_of(service.networks,
                             [&](const NetworkUse& use) { return is_cluster_network(stack, use); });
}

std::string host_port_text(const PublishedPort& port) {
  return std::to_string(port.host_port) + "/" + port.protocol;
}

bool has_host_address(const PublishedPort& port) {
  return !port.host_ip.empty() && port.host_ip != "0.0.0.0";
}

bool uses_host_gateway(const ServiceSpec& service) {
  return std::ranges::any_of(
      service.extra_hosts, [](const std::string& host) { return host.ends_with(":host-gateway"); });
}

std::string network_owner(const ServiceSpec& service) {
  constexpr std::string_view kPrefix = "service:";
  const std::string& mode = service.network_mode;
  return mode.starts_with(kPrefix) ? mode.substr(kPrefix.size()) : "";
}

std::string container_name_of(const InstanceKey& instance, const ServiceSpec& service) {
  if (!service.container_name.empty()) return service.container_name;
  return instance.stack + "-" + instance.service + "-" + std::to_string(instance.slot);
}

std::string default_host_name(const StackSpec& stack, const InstanceKey& instance) {
  constexpr std::size_t kMaxLength = 63;
  constexpr std::size_t kHashLength = 9;
  const ServiceSpec& service = stack.services.at(instance.service);
  if (!stack.behavior().has_stable_names || !service.hostname.empty() ||
      service.network_mode == "host" || !network_owner(service).empty() ||
      !service.engine.uts_mode.empty()) {
    return "";
  }
  // Programs look their own container up by the host name, so the two names are equal if possible.
  const std::string whole = container_name_of(instance, service);
  std::string name = whole;
  std::ranges::replace_if(
      name, [](char c) { return c == '_' || c == '.'; }, '-');
  if (name.size() <= kMaxLength) return name;
  return fmt::format("{}-{:08x}", name.substr(0, kMaxLength - kHashLength),
                     core::extend_crc64(0, whole) >> 32U);
}

std::set<std::string> local_data_of(const StackSpec& stack, const std::string& stack_name,
                                    const ServiceSpec& spec) {
  std::set<std::string> data;
  for (const Mount& mount : spec.mounts) {
    if (spec.is_global || !is_local(mount) || mount.source.empty()) continue;
    const bool is_path = mount.kind == MountKind::bind;
    data.insert(is_path ? mount.source : volume_name(stack, stack_name, mount.source));
  }
  return data;
}

}  // namespace container
