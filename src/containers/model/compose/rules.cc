#include "containers/model/compose/rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <string_view>
#include <vector>

#include "containers/model/spec/groups.h"
#include "containers/model/spec/parts.h"
#include "containers/model/spec/way_out.h"

namespace container::compose {
namespace {

using Services = std::map<std::string, ReadService>;

void check_dependencies(Services& services, const std::map<std::string, Place>& left_out) {
  for (auto& [name, service] : services) {
    std::vector<Dependency>& dependencies = service.draft.spec.depends_on;
    std::erase_if(dependencies, [&](const Dependency& one) {
      return !one.is_required && left_out.contains(one.service);
    });
    for (const Dependency& one : dependencies) {
      const Place& place = service.draft.awaited.at(one.service);
      const auto found = services.find(one.service);
      if (left_out.contains(one.service)) {
        place.refuse(fmt::format(
            "service {} is in a profile that is not enabled: add the profile to COMPOSE_PROFILES",
            one.service));
      } else if (found == services.end()) {
        place.refuse(fmt::format("service {} is not defined in this file", shown(one.service)));
      } else if (one.until == AwaitUntil::healthy && found->second.draft.spec.health &&
                 found->second.draft.spec.health->test == Words{"NONE"}) {
        place.refuse(
            fmt::format("service {} can never become healthy because its healthcheck is disabled",
                        one.service));
      }
    }
  }
}

/// Follows who waits for whom, and names the first way that comes back to where it began.
class CycleSearch {
 public:
  explicit CycleSearch(const Services& services) : services_(services) {}

  void search() {
    for (const auto& [name, service] : services_) {
      if (!done_.contains(name) && !walk(name)) return;
    }
  }

 private:
  struct Step {
    const ReadService* service;
    std::size_t next = 0;  // Of its dependencies.
  };

  /// False: there was one. Not by recursion: a chain may be as long as a file has services.
  bool walk(const std::string& first) {
    std::vector<Step> way{{&services_.at(first)}};
    std::set<std::string> on_way{first};
    while (!way.empty()) {
      Step& step = way.back();
      const ServiceSpec& spec = step.service->draft.spec;
      if (step.next == spec.depends_on.size()) {
        done_.insert(spec.name);
        on_way.erase(spec.name);
        way.pop_back();
        continue;
      }
      const std::string& name = spec.depends_on[step.next++].service;
      if (on_way.contains(name)) {
        refuse(way, name);
        return false;
      } else if (const auto found = services_.find(name);
                 found != services_.end() && !done_.contains(name)) {
        on_way.insert(name);
        way.push_back({&found->second});
      }
    }
    return true;
  }

  static void refuse(const std::vector<Step>& way, const std::string& name) {
    std::string chain;
    for (const Step& step : way) {
      const std::string& one = step.service->draft.spec.name;
      if (!chain.empty() || one == name) chain += one + " -> ";
    }
    way.back().service->draft.awaited.at(name).refuse(
        fmt::format("dependency cycle between services: {}{}", chain, name));
  }

  const Services& services_;
  std::set<std::string> done_;
};

constexpr std::string_view kAllow = "allow this with `x-clouduler: {shared_writers: true}`";

/// A mount that writes to a drive.
struct Writes {
  const ReadService* service;
  const Mount* mount;
  const Place* place;
};

std::vector<Writes> writes_of(const Services& services) {
  std::vector<Writes> all;
  for (const auto& [name, service] : services) {
    const std::vector<Mount>& mounts = service.draft.spec.mounts;
    for (std::size_t i = 0; i < mounts.size(); ++i) {
      if (mounts[i].kind != MountKind::drive || mounts[i].read_only) continue;
      all.push_back({&service, &mounts[i], &service.draft.mount_places[i]});
    }
  }
  return all;
}

bool is_on_default_drive(const Writes& writes) {
  return writes.place->reading().deferred.default_paths.contains(
      {writes.mount->source, writes.mount->path});
}

void refuse_unless(bool groups_allow_it, const Writes& writes, std::string text) {
  if (groups_allow_it) return writes.place->warn_for(AppliesTo::without_groups, std::move(text));
  writes.place->refuse(std::move(text));
}

void check_writer(const Writes& writes) {
  const ServiceSpec& spec = writes.service->draft.spec;
  if (spec.may_share_writers) return;
  // The deploy keeps such a volume on a node.
  const bool is_default = is_on_default_drive(writes);
  if (spec.is_global || spec.replicas > 1) {
    refuse_unless(
        is_default && spec.is_global, writes,
        fmt::format("{} would write to the same path on drive {}: mount it read-only, or {}. {}",
                    spec.is_global ? "an instance on every node"
                                   : fmt::format("{} instances", spec.replicas),
                    writes.mount->source, kAllow, kSharedWritersRisk));
  }
  if (const std::string way = way_out(spec); !way.empty()) {
    refuse_unless(
        is_default, writes,
        fmt::format("a service that {} can bypass fencing and keep writing to drive {} after a "
                    "failover: remove that access, or {}",
                    way, writes.mount->source, kAllow));
  }
}

/// Of two that write to one place, the one that comes later or lies within is told of the other.
void check_overlaps(const std::vector<Writes>& all) {
  std::map<std::string, const Writes*> first;  // By drive and path.
  const auto whole = [](const Mount& mount) { return mount.source + "/" + drive_path_of(mount); };
  for (const Writes& one : all) first.emplace(whole(*one.mount), &one);
  for (const Writes& one : all) {
    std::string path = whole(*one.mount);
    for (std::size_t end = path.size(); end != std::string::npos; end = path.rfind('/')) {
      path.resize(end);
      const auto found = first.find(path.find('/') == std::string::npos ? path + "/" : path);
      if (found == first.end() || found->second->service == one.service) continue;
      const ServiceSpec& mine = one.service->draft.spec;
      const ServiceSpec& other = found->second->service->draft.spec;
      if (mine.may_share_writers && other.may_share_writers) continue;
      const bool is_one_group = !mine.is_global && !other.is_global;
      refuse_unless(
          is_one_group || is_on_default_drive(one), one,
          fmt::format("service {} writes to an overlapping path on drive {}: give each service its "
                      "own path, or {} in both services. {}",
                      other.name, one.mount->source, kAllow, kSharedWritersRisk));
      break;
    }
  }
}

/// A single-node network is a bridge on the node that runs the first instances of its services.
void check_names_resolve(const Services& services) {
  constexpr std::size_t kMostNamed = 3;
  std::map<std::string, Words> users;  // By network; as many as can be named, and one more.
  for (const auto& [name, service] : services) {
    for (const NetworkUse& use : service.draft.spec.networks) {
      const bool runs = service.draft.spec.is_global || service.draft.spec.replicas > 0;
      if (runs && users[use.network].size() <= kMostNamed + 1) users[use.network].push_back(name);
    }
  }
  for (const auto& [name, service] : services) {
    const ServiceSpec& spec = service.draft.spec;
    if (!spec.is_global && spec.replicas <= 1) continue;
    std::set<std::string> others;
    for (const NetworkUse& use : spec.networks) {
      others.insert(users[use.network].begin(), users[use.network].end());
    }
    others.erase(name);
    if (others.empty()) continue;
    Words named(others.begin(), others.end());
    if (named.size() > kMostNamed) {
      named.resize(kMostNamed);
      named.emplace_back("others");
    }
    service.place.warn_of_key_for(
        AppliesTo::single_node_networks,
        fmt::format("without the cluster network, {} cannot resolve these service names: {}",
                    spec.is_global ? "instances of this global service on other nodes"
                                   : "replicas of this service on other nodes",
                    fmt::join(named, ", ")));
  }
}

}  // namespace

void check_services(Services& services, const std::map<std::string, Place>& left_out) {
  check_dependencies(services, left_out);
  CycleSearch(services).search();
  const std::vector<Writes> writes = writes_of(services);
  for (const Writes& one : writes) check_writer(one);
  check_overlaps(writes);
  check_names_resolve(services);
}

}  // namespace container::compose
