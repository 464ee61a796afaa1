#include "containers/model/spec/groups.h"

#include <algorithm>
#include <utility>

#include "containers/model/spec/parts.h"

namespace container {
namespace {

/// A mount of a drive path, or of a host path, which has no drive.
struct PathUse {
  const ServiceSpec* service = nullptr;
  bool is_exclusive = false;  // It writes, and does not allow writers on other nodes.
};

/// Connects services through the resources that they share.
class Ties {
 public:
  Ties(const StackSpec& stack, const std::string& first) : stack_(stack) {
    for (const auto& [name, service] : stack.services) {
      if (service.is_global || (service.replicas == 0 && name != first)) continue;
      add_resources(name, service);
      if (stack.behavior().groups_by_path) add_paths(service);
    }
    for (const auto& [path, uses] : paths_) tie_nested(path, uses);
  }

  Group group_of(const std::string& first) const {
    Group group;
    std::set<std::string> visited{first};
    for (Words open{first}; !open.empty();) {
      const std::string name = std::move(open.back());
      open.pop_back();
      if (stack_.services.contains(name)) group.services[name] = whole_.contains(name);
      for (auto [at, end] = edges_.equal_range(name); at != end; ++at) {
        if (visited.insert(at->second).second) open.push_back(at->second);
      }
    }
    for (const auto& [path, uses] : paths_) {
      const auto is_member = [&group](const PathUse& use) {
        return use.is_exclusive && group.services.contains(use.service->name);
      };
      if (!path.drive.empty() && std::ranges::any_of(uses, is_member)) {
        group.drive_paths.insert(path);
      }
    }
    return group;
  }

 private:
  /// A resource's name has a colon, which no service's name has.
  void tie(const std::string& service, const std::string& resource) {
    edges_.emplace(service, resource);
    edges_.emplace(resource, service);
  }

  void add_resources(const std::string& name, const ServiceSpec& service) {
    for (const NetworkUse& use : service.networks) {
      if (!is_cluster_network(stack_, use)) tie(name, "network:" + use.network);
    }
    for (const Mount& mount : service.mounts) {
      const bool is_read_path = mount.kind == MountKind::bind && mount.read_only;
      if (is_local(mount) && !is_read_path && !mount.source.empty()) {
        tie(name, "volume:" + mount.source);
      }
      if (mount.host_path == HostPath::data && !needs_several_nodes(service)) whole_.insert(name);
    }
    tie(name, "namespace:" + name);
    if (const std::string owner = network_owner(service); !owner.empty()) {
      tie(name, "namespace:" + owner);
    }
  }

  void add_paths(const ServiceSpec& service) {
    for (const Mount& mount : service.mounts) {
      const bool is_host = mount.kind == MountKind::bind && mount.host_path != HostPath::system;
      if (!is_host && mount.kind != MountKind::drive) continue;
      if (needs_several_nodes(service) || (mount.read_only && service.reads_remotely)) continue;
      const Storage path = is_host ? Storage{"", mount.source} : Storage{mount.source, mount.path};
      paths_[path].push_back(
          {&service, !mount.read_only && (is_host || !service.may_share_writers)});
    }
  }

  /// Ties the users of a path to those of the same path and of each directory above it, if one of
  /// the two sides has an exclusive writer.
  void tie_nested(const Storage& path, const std::vector<PathUse>& uses) {
    const auto has_writer = [](const std::vector<PathUse>& all) {
      return std::ranges::any_of(all, &PathUse::is_exclusive);
    };
    for (Storage outer = path;;) {
      const auto found = paths_.find(outer);
      if (found != paths_.end() && (has_writer(uses) || has_writer(found->second))) {
        for (const std::vector<PathUse>* side : {&uses, &std::as_const(found->second)}) {
          for (const PathUse& use : *side) {
            tie(use.service->name, "path:" + outer.drive + ":" + outer.path);
            whole_.insert(use.service->name);
          }
        }
      }
      if (outer.path.empty()) return;
      const std::size_t slash = outer.path.rfind('/');
      outer.path.resize(slash == std::string::npos ? 0 : slash);
    }
  }

  const StackSpec& stack_;
  std::multimap<std::string, std::string> edges_;
  std::map<Storage, std::vector<PathUse>> paths_;
  std::set<std::string> whole_;
};

bool has_docker_socket(const ServiceSpec& service) {
  return !service.is_global && std::ranges::any_of(service.mounts, [](const Mount& mount) {
    return mount.kind == MountKind::bind && mount.source.ends_with("/docker.sock");
  });
}

}  // namespace

bool Group::contains(const InstanceKey& instance) const {
  const auto found = services.find(instance.service);
  return found != services.end() && (found->second || instance.slot == 1);
}

Group group_of(const StackSpec& stack, const std::string& service) {
  const auto first = stack.services.find(service);
  if (first == stack.services.end()) return {};
  if (first->second.is_global) return {.services = {{service, false}}};
  return Ties(stack, service).group_of(service);
}

StackGroups groups_of(const StackSpec& stack) {
  const Ties ties(stack, "");
  StackGroups groups;
  for (const auto& [name, service] : stack.services) {
    if (groups.positions.contains(name)) continue;
    const std::size_t position = groups.all.size();
    // A service without replicas needs its group, for a one-off run, but is in no other's group.
    const bool is_member = !service.is_global && service.replicas > 0;
    groups.all.push_back(is_member ? ties.group_of(name) : group_of(stack, name));
    groups.positions[name] = position;
    if (!is_member) continue;
    for (const auto& member : groups.all.back().services) groups.positions[member.first] = position;
  }
  return groups;
}

std::vector<InstanceKey> members_of(const Group& group, const std::string& name,
                                    const StackSpec& stack) {
  std::vector<InstanceKey> all;
  for (const auto& [service, is_whole] : group.services) {
    const std::uint64_t last = is_whole ? std::max(stack.services.at(service).replicas, 1U) : 1;
    for (std::uint64_t slot = 1; slot <= last; ++slot) all.push_back({name, service, slot});
  }
  return all;
}

bool needs_several_nodes(const ServiceSpec& service) {
  const auto is_of_node = [](const PublishedPort& port) {
    return port.host_port != 0 && port.mode != PortMode::ingress;
  };
  if (service.is_global) return true;
  if (service.most_per_node != 0 && service.most_per_node < service.replicas) return true;
  return service.replicas > 1 && std::ranges::any_of(service.ports, is_of_node);
}

bool is_host_bound(const StackSpec& stack, const ServiceSpec& service) {
  const StackBehavior& behavior = stack.behavior();
  if (!behavior.prefers_one_node || service.is_global) return false;
  const auto has_data = [&behavior](const Mount& mount) {
    return is_local(mount) && (!mount.source.empty() || behavior.instance_folder.empty());
  };
  const auto watches = [](const auto& other) { return has_docker_socket(other.second); };
  return std::ranges::any_of(service.mounts, has_data) ||
         std::ranges::any_of(service.ports, has_host_address) || uses_host_gateway(service) ||
         service.network_mode == "host" || service.network_mode == "bridge" ||
         !service.engine.devices.empty() || std::ranges::any_of(stack.services, watches);
}

}  // namespace container
