#include "containers/model/volumes/plan/host_paths.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <string_view>

#include "base/core/path.h"
#include "containers/model/placement/constraints.h"
#include "containers/model/spec/groups.h"
#include "containers/model/spec/parts.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

using NodeNames = std::set<std::string>;

constexpr auto kSystemTrees = std::to_array<std::string_view>({"/bin",
                                                               "/boot",
                                                               "/dev",
                                                               "/etc/ca-certificates",
                                                               "/etc/pki",
                                                               "/etc/ssl/certs",
                                                               "/lib",
                                                               "/lib64",
                                                               "/proc",
                                                               "/run/containerd",
                                                               "/run/dbus",
                                                               "/run/log",
                                                               "/run/systemd",
                                                               "/run/udev",
                                                               "/sbin",
                                                               "/sys",
                                                               "/tmp/.X11-unix",
                                                               "/usr/bin",
                                                               "/usr/lib",
                                                               "/usr/sbin",
                                                               "/usr/share/fonts",
                                                               "/usr/share/ca-certificates",
                                                               "/usr/share/zoneinfo",
                                                               "/usr/src",
                                                               "/var/lib/docker/containers",
                                                               "/var/log/journal",
                                                               "/var/run/dbus"});

constexpr auto kSystemPaths = std::to_array<std::string_view>({"/",
                                                               "/etc",
                                                               "/etc/group",
                                                               "/etc/hostname",
                                                               "/etc/hosts",
                                                               "/etc/localtime",
                                                               "/etc/lsb-release",
                                                               "/etc/machine-id",
                                                               "/etc/os-release",
                                                               "/etc/passwd",
                                                               "/etc/resolv.conf",
                                                               "/etc/shadow",
                                                               "/etc/timezone",
                                                               "/etc/TZ",
                                                               "/run",
                                                               "/usr",
                                                               "/var/lib/docker",
                                                               "/var/lib/docker/volumes",
                                                               "/var/log",
                                                               "/var/run"});

bool is_system_path(std::string_view path) {
  const auto contains = [path](std::string_view tree) { return core::is_within(path, tree); };
  return path.ends_with("/docker.sock") || std::ranges::count(kSystemPaths, path) > 0 ||
         std::ranges::any_of(kSystemTrees, contains);
}

/// Files below /run do not outlive a reboot.
bool may_hold_data(const ServiceSpec& service, const Mount& mount) {
  return mount.kind == MountKind::bind && !service.is_global && !is_system_path(mount.source) &&
         !is_of_the_machine(mount.source);
}

/// How the deployed stack uses a path.
struct DeployedPath {
  core::NodeId home{};      // Of a user that the path pins.
  bool has_reader = false;  // One that the path does not pin.
};

DeployedPath deployed_path(const State& state, const std::string& stack, const std::string& path) {
  DeployedPath found;
  const auto row = state.stacks.find(stack);
  if (row == state.stacks.end()) return found;
  for (const auto& [name, service] : row->second.spec.services) {
    for (const Mount& mount : service.mounts) {
      if (!may_hold_data(service, mount) || mount.source != path) continue;
      const auto home = state.homes.find({stack, name, 1});
      if (is_local(mount) && home != state.homes.end()) found.home = home->second;
      found.has_reader = found.has_reader || !is_local(mount);
    }
  }
  return found;
}

/// Chooses the node of one group's host paths.
class PathPlacement {
 public:
  PathPlacement(PlanDraft& draft, Group group)
      : draft_(draft), state_(draft.state), stack_(draft.request.stack), group_(std::move(group)) {
    for (const auto& [id, node] : state_.nodes) {
      const auto suits = [&, &id = id, &row = node](const auto& member) {
        return satisfies(id, row, service(member.first).constraints);
      };
      if (std::ranges::all_of(group_.services, suits)) allowed_.insert(node.name);
    }
    for (const auto& member : group_.services) {
      for (const Mount& mount : service(member.first).mounts) {
        if (mount.host_path != HostPath::data) continue;
        paths_[mount.source].is_written = paths_[mount.source].is_written || !mount.read_only;
      }
    }
  }

  void place() {
    core::NodeId placed{};
    const bool writes =
        std::ranges::any_of(paths_, [](const auto& path) { return path.second.is_written; });
    for (auto& [path, use] : paths_) {
      DeployedPath deployed = deployed_path(state_, stack_, path);
      // Readers leave no data behind, so their constraints can choose another node.
      const NodeRow* home = find_node(state_, deployed.home);
      if (!writes && home != nullptr && !allowed_.contains(home->name)) deployed = {};
      if (deployed.home != core::NodeId{}) placed = deployed.home;
      const bool is_new = use.is_written || !deployed.has_reader;
      if (deployed.home == core::NodeId{} && is_new) survey(path, use);
      use.pins = use.is_written || !use.holders.empty() || deployed.home != core::NodeId{};
    }
    const core::NodeId node = placed != core::NodeId{} ? check_placed(placed) : choose();
    for (const auto& member : group_.services) assign(member.first, node);
  }

 private:
  struct Use {
    bool is_written = false;
    bool pins = false;
    NodeNames holders = {};  // The allowed nodes that have data there.
    NodeNames silent = {};
  };

  ServiceSpec& service(const std::string& name) const { return draft_.plan.spec.services.at(name); }

  void survey(const std::string& path, Use& use) {
    NodeNames excluded;
    for (const auto& [id, node] : state_.nodes) {
      const auto found = draft_.reported({path, node.name}, {"", path});
      const bool is_allowed = allowed_.contains(node.name);
      if (!found && is_allowed) use.silent.insert(node.name);
      if (found && found->exists && !found->is_empty) {
        (is_allowed ? use.holders : excluded).insert(node.name);
      }
    }
    if (!use.holders.empty() || excluded.empty()) return;
    draft_.plan.warnings.push_back(
        fmt::format("warning: path {} has data on node {}, which the constraints of its services "
                    "exclude, so they do not see that data",
                    path, fmt::join(excluded, ", ")));
  }

  /// A path that the stack begins to use must not start empty while another node has its data.
  core::NodeId check_placed(core::NodeId node) {
    const NodeRow* row = find_node(state_, node);
    for (const auto& [path, use] : paths_) {
      if (row == nullptr || use.holders.empty() || use.holders.contains(row->name)) continue;
      doubt(path, use,
            fmt::format("has data on node {}, but its services use other paths on node {}",
                        fmt::join(use.holders, ", "), row->name),
            row->name);
    }
    return node;
  }

  /// Returns 0 if the scheduler may choose.
  core::NodeId choose() {
    NodeNames candidates = allowed_;
    for (const auto& [path, use] : paths_) {
      if (use.holders.empty()) continue;
      std::erase_if(candidates, [&holders = use.holders](const std::string& node) {
        return !holders.contains(node);
      });
    }
    const auto decides = [](const auto& path) { return !path.second.holders.empty(); };
    const auto has_silent = [](const auto& path) { return !path.second.silent.empty(); };
    auto subject = std::ranges::find_if(paths_, decides);
    const bool has_data = subject != paths_.end();
    if (!has_data) subject = std::ranges::find_if(paths_, has_silent);
    if (subject == paths_.end()) return {};
    const auto& [path, use] = *subject;
    if (allowed_.size() == 1) return member_named(state_, *allowed_.begin());
    if (!has_data) candidates.clear();

    const std::string earlier = earlier_node();
    std::string node = earlier;
    if (!candidates.contains(node) && !use.silent.contains(node)) node = draft_.request.receiver;
    const bool is_certain = candidates.size() == 1 && use.silent.empty();
    if (is_certain) node = *candidates.begin();
    const bool is_earlier = node == earlier && use.silent.contains(node);
    if (!candidates.contains(node) && !is_earlier) {
      node = candidates.empty() ? "" : *candidates.begin();
      doubt(path, use, doubt_text(use) + (candidates.empty() ? other_paths_text(path) : ""),
            node.empty() ? "NODE" : node);
      return is_written() ? core::NodeId{} : member_named(state_, node);
    }
    note_choice(path, use, node, is_certain);
    return member_named(state_, node);
  }

  /// Where a member runs, or last had data.
  std::string earlier_node() const {
    for (const auto& member : group_.services) {
      const InstanceKey first{stack_, member.first, 1};
      const auto row = state_.instances.find(first);
      core::NodeId id = row == state_.instances.end() ? core::NodeId{} : row->second.last;
      if (id == core::NodeId{} && state_.homes.contains(first)) id = state_.homes.at(first);
      if (state_.nodes.contains(id)) return state_.nodes.at(id).name;
    }
    return "";
  }

  void note_choice(const std::string& path, const Use& use, const std::string& node,
                   bool is_certain) {
    if (is_certain || use.holders.empty()) {
      if (state_.nodes.size() == 1 || !is_certain) return;
      return draft_.plan.warnings.push_back(
          fmt::format("note: node {} has the data in {}, so its services run there", node, path));
    }
    draft_.plan.warnings.push_back(fmt::format(
        "note: path {} {}; its services run on node {}, {}. To choose another node, give them the "
        "constraint `node.name == NODE`{}",
        path, doubt_text(use), node,
        node == earlier_node() ? "where they ran before" : "which received the deploy",
        is_written() ? ", and remove the stack first if it is deployed" : ""));
  }

  static std::string doubt_text(const Use& use) {
    Words parts;
    if (!use.holders.empty()) {
      parts.push_back(fmt::format("has data on node{} {}", use.holders.size() == 1 ? "" : "s",
                                  fmt::join(use.holders, ", ")));
    }
    if (!use.silent.empty()) {
      parts.push_back(fmt::format("may have data on node {}, which did not respond",
                                  fmt::join(use.silent, ", ")));
    }
    return fmt::format("{}", fmt::join(parts, ", and "));
  }

  std::string other_paths_text(const std::string& except) const {
    std::string text;
    for (const auto& [path, use] : paths_) {
      if (path == except || use.holders.empty()) continue;
      text += fmt::format(", and its services also use {}, which {}", path, doubt_text(use));
    }
    return text;
  }

  bool is_written() const {
    return std::ranges::any_of(paths_, [](const auto& path) {
      return path.second.is_written && !(path.second.holders.empty() && path.second.silent.empty());
    });
  }

  void doubt(const std::string& path, const Use& use, const std::string& why,
             const std::string& node) {
    Words users;
    for (const auto& member : group_.services) {
      if (std::ranges::count(service(member.first).mounts, path, &Mount::source) > 0) {
        users.push_back(member.first);
      }
    }
    const std::string text = fmt::format(
        "{}. Choose the node with the constraint `node.name == {}` under "
        "deploy.placement.constraints of service {}",
        why, node, fmt::join(users, ", "));
    if (use.is_written || is_written()) {
      draft_.refusals.emplace(path, text);
    } else {
      draft_.plan.warnings.push_back(fmt::format("warning: path {} {}", path, text));
    }
  }

  void assign(const std::string& name, core::NodeId node) {
    bool is_pinned = false;
    for (Mount& mount : service(name).mounts) {
      if (mount.host_path != HostPath::data) continue;
      if (!paths_.at(mount.source).pins) mount.host_path = HostPath::unknown;
      is_pinned = is_pinned || mount.host_path == HostPath::data;
    }
    if (!is_pinned || node == core::NodeId{}) return;
    const bool is_whole = group_.services.at(name);
    const std::uint64_t last = is_whole ? std::max(service(name).replicas, 1U) : 1;
    for (InstanceKey key{stack_, name, 1}; key.slot <= last; ++key.slot) {
      const auto home = state_.homes.find(key);
      if (home == state_.homes.end() || home->second != node) draft_.plan.homes[key] = node;
    }
  }

  PlanDraft& draft_;
  const State& state_;
  const std::string& stack_;
  const Group group_;
  NodeNames allowed_;
  std::map<std::string, Use> paths_;
};

}  // namespace

void mark_system_paths(StackSpec& spec) {
  for (auto& [name, service] : spec.services) {
    for (Mount& mount : service.mounts) {
      const bool is_system = spec.has_failover_defaults() && mount.kind == MountKind::bind &&
                             is_system_path(mount.source);
      mount.host_path = is_system ? HostPath::system : HostPath::unknown;
    }
  }
}

std::set<Storage> host_paths_to_survey(const State& state, const VolumeRequest& request) {
  std::set<Storage> paths;
  if (!request.spec.has_failover_defaults()) return paths;
  for (const auto& [name, service] : request.spec.services) {
    for (const Mount& mount : service.mounts) {
      if (!may_hold_data(service, mount)) continue;
      const core::NodeId home = deployed_path(state, request.stack, mount.source).home;
      const NodeRow* node = find_node(state, home);
      const auto excludes_home = [&](const auto& other) {
        return !satisfies(home, *node, other.second.constraints);
      };
      const bool may_leave = mount.read_only && node != nullptr &&
                             std::ranges::any_of(request.spec.services, excludes_home);
      if (home == core::NodeId{} || may_leave) paths.insert({"", mount.source});
    }
  }
  return paths;
}

void place_host_paths(PlanDraft& draft) {
  StackSpec& spec = draft.plan.spec;
  if (!spec.has_failover_defaults()) return;
  std::set<std::string> open;
  for (auto& [name, service] : spec.services) {
    for (Mount& mount : service.mounts) {
      const bool is_apart =
          mount.read_only && (service.reads_remotely || needs_several_nodes(service));
      if (!may_hold_data(service, mount) || is_apart) continue;
      mount.host_path = HostPath::data;
      open.insert(name);
    }
  }
  std::vector<Group> groups;
  while (!open.empty()) {
    for (const auto& member : groups.emplace_back(group_of(spec, *open.begin())).services) {
      open.erase(member.first);
    }
  }
  for (Group& group : groups) PathPlacement(draft, std::move(group)).place();
}

}  // namespace container
