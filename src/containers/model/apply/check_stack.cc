#include "containers/model/apply/check_stack.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/encoding/duration.h"
#include "containers/model/https/domains.h"
#include "containers/model/network/allocation.h"
#include "containers/model/placement/claim_rules.h"
#include "containers/model/run/one_off_writers.h"
#include "containers/model/spec/groups.h"
#include "containers/model/spec/parts.h"
#include "containers/model/spec/way_out.h"
#include "containers/model/state/files.h"
#include "containers/model/state/names.h"
#include "containers/model/volumes/volume_placement.h"
#include "containers/model/volumes/volume_removal.h"

namespace container {
namespace {

// What one entry of the log may make; ten times what a cluster is measured with.
constexpr std::uint64_t kMostInstances = 100'000;
// Sums of durations must not overflow, and nobody waits for longer.
constexpr std::uint64_t kMaxServiceGraceMs = std::uint64_t{7} * 24 * 3'600'000;

template <class... Args>
std::unexpected<core::Error> refuse_stack(fmt::format_string<Args...> rule, Args&&... args) {
  return core::fail(core::Errc::invalid, fmt::format(rule, std::forward<Args>(args)...));
}

core::Result<void> check_references(const StackSpec& stack, const std::string& name,
                                    const ServiceSpec& spec) {
  for (const NetworkUse& use : spec.networks) {
    if (stack.networks.contains(use.network)) continue;
    return refuse_stack("service {} uses the network {}, which the stack does not declare", name,
                        use.network);
  }
  for (const FileUse& use : spec.files) {
    if (use.is_secret ? stack.secrets.contains(use.source) : stack.configs.contains(use.source)) {
      continue;
    }
    return refuse_stack("service {} uses the {} {}, which the stack does not declare", name,
                        use.is_secret ? "secret" : "config", use.source);
  }
  for (const Dependency& dependency : spec.depends_on) {
    if (!dependency.is_required || stack.services.contains(dependency.service)) continue;
    return refuse_stack("service {} depends on {}, which is not a service of the stack", name,
                        dependency.service);
  }
  return {};
}

core::Result<void> check_services(const StackSpec& stack) {
  std::uint64_t instances = 0;
  for (const auto& [name, spec] : stack.services) {
    if (!is_service_name(name)) {
      return refuse_stack(
          "invalid service name '{}': use at most 63 letters, digits, '.', '-' and '_'", name);
    }
    if (spec.image.empty()) return refuse_stack("service {} has no image", name);
    if (spec.stop_grace_ms.value_or(0) > kMaxServiceGraceMs) {
      return refuse_stack("service {} has a stop_grace_period of {}; the maximum is {}", name,
                          core::duration_text(*spec.stop_grace_ms),
                          core::duration_text(kMaxServiceGraceMs));
    }
    TRY_VOID(check_references(stack, name, spec));
    instances += spec.is_global ? 0 : spec.replicas;
  }
  if (instances > kMostInstances) {
    return refuse_stack("the stack has {} instances; the maximum is {}", instances, kMostInstances);
  }
  return {};
}

/// An anonymous or image volume on a drive is a mount of the service, which all replicas would get.
core::Result<void> check_instance_volumes(const State& state, const StackSpec& spec) {
  for (const auto& [name, service] : spec.services) {
    if ((!service.is_global && service.replicas <= 1) || service.may_share_writers) continue;
    for (const Mount& mount : service.mounts) {
      if (!service.is_global && is_shared_anonymous(service, mount)) {
        return refuse_stack(
            "service {} cannot have several instances, because `volumes_from` shares its anonymous "
            "volume at {}; use a named volume there",
            name, mount.target);
      }
      if (mount.kind != MountKind::drive || mount.read_only) continue;
      const std::string address = address_of(Storage{mount.source, mount.path});
      for (const auto& [key, row] : copies_of(state.volumes, volume_at(state.volumes, address))) {
        if (row.target.empty() || row.storage.drive.empty()) continue;
        return refuse_stack(
            "service {0} cannot have several instances, because each needs its own volume at {1} "
            "and the first one's is on {2}; run `clouduler volume move {3} --to {4}` first",
            name, row.target, address_of(row.storage), key.name,
            key.node.empty() ? "NODE" : key.node);
      }
    }
  }
  return {};
}

/// A running job was accepted for the replicas and constraints that the volume's users had at the
/// time.
core::Result<void> check_can_follow(const State& state, const InstanceKey& first,
                                    const ServiceSpec& service, const VolumeUse& use,
                                    core::Index job, const VolumeTransfer& one) {
  const bool has_replicas =
      (service.is_global || service.replicas > 1) && !service.may_share_writers;
  const bool has_one_writer =
      one.to_node.empty() || !state.volumes.rows.at(one.volume).target.empty();
  const bool is_excluded =
      !service.is_global && one.to_node != one.volume.node &&
      !allows_node(state, service, one.to_node) &&
      std::ranges::count(copies_for(state, first, service, use.name), one.volume) > 0;
  if (is_excluded) {
    return refuse_stack(
        "{} cannot run on node {}, to which its volume {} is being copied; wait for job "
        "{}, or run `clouduler volume cancel {}`",
        service.runs_once ? "the one-off run" : "service " + service.name, one.to_node, use.name,
        core::raw(job), core::raw(job));
  }
  if (!has_replicas || !use.is_written || one.to.drive.empty() || !has_one_writer) return {};
  return refuse_stack(
      "service {} cannot have several instances, because its volume {} is being copied to "
      "{}; to prevent that, run `clouduler volume cancel {}`",
      service.name, use.name, address_of(one.to), core::raw(job));
}

core::Result<void> check_moving_volumes(const State& state, const std::string& stack,
                                        const StackSpec& spec) {
  for (const auto& [id, job] : state.volume_jobs) {
    if (!job.is_running() || job.is_live) continue;
    for (const auto& [name, service] : spec.services) {
      const InstanceKey first{stack, name, 1};
      for (const VolumeUse& use : volumes_of(state.volumes, spec, first)) {
        for (const VolumeTransfer& one : job.transfers) {
          if (one.volume.name == use.name)
            TRY_VOID(check_can_follow(state, first, service, use, id, one));
        }
      }
    }
  }
  return {};
}

/// The service with the anonymous and image volumes that its first instance has on drives.
ServiceSpec with_drive_volumes(const State& state, const std::string& stack, const StackSpec& spec,
                               const std::string& name) {
  ServiceSpec service = spec.services.at(name);
  add_drive_volumes(state.volumes, spec, {stack, name, 1}, service.mounts);
  return service;
}

constexpr const char* kShareWriters = "set `x-clouduler: {shared_writers: true}`";

core::Result<void> check_lone_writer(const State& state, const std::string& stack,
                                     const StackSpec& spec, const std::string& name,
                                     const std::map<std::string, Drive>& drives) {
  const ServiceSpec& service = spec.services.at(name);
  if (service.may_share_writers) return {};
  const auto place_of = [](const Claim& claim) { return claim.drive + ":" + claim.path; };
  const std::vector<Claim> declared = write_claims_of(service, drives);
  if (!declared.empty() && (service.is_global || service.replicas > 1)) {
    return refuse_stack(
        "service {} would have several instances that write to {}; to allow that, {}. {}", name,
        place_of(declared.front()), kShareWriters, kSharedWritersRisk);
  }
  const std::string way = way_out(service);
  if (way.empty()) return {};
  const auto claims = write_claims_of(with_drive_volumes(state, stack, spec, name), drives);
  if (claims.empty()) return {};
  return refuse_stack(
      "service {} writes to {} and {}, so the cluster cannot guarantee that it stops before a "
      "failover; move the volume to a node with `clouduler volume move`, or to accept that risk, "
      "{}",
      name, place_of(claims.front()), way, kShareWriters);
}

/// Each member claims each path, and placing it compares those claims with the other members'.
core::Result<void> check_group_sizes(const std::string& stack, const StackSpec& spec) {
  if (!spec.behavior().groups_by_path) return {};
  for (const Group& group : groups_of(spec).all) {
    if (group.drive_paths.empty()) continue;
    const std::size_t members = members_of(group, stack, spec).size();
    const std::size_t paths = group.drive_paths.size();
    if (members <= kMaxGroupMembers && members * paths <= kMaxGroupClaims) continue;
    return refuse_stack(
        "the group of service {} has {} instances and writes to {} volumes on drives; the limits "
        "are {} instances, and {} for instances times volumes. Share fewer volumes between its "
        "services",
        group.services.begin()->first, members, paths, kMaxGroupMembers, kMaxGroupClaims);
  }
  return {};
}

}  // namespace

core::Result<void> check_writers(const State& state, const std::string& stack,
                                 const StackSpec& spec) {
  const std::map<std::string, Drive> drives = replicated_drives(state);
  TRY_VOID(check_one_off_writers(state, stack, spec, drives));
  if (drives.empty()) return {};
  TRY_VOID(check_group_sizes(stack, spec));
  std::set<Writer> writers;
  const auto add = [&writers](const std::string& of, const std::string& service,
                              const std::vector<Claim>& claims) {
    for (const Claim& claim : claims) writers.insert({claim, Run{{of, service, 1}, 0}});
  };
  for (const auto& [other, row] : state.stacks) {
    if (other == stack) continue;
    for (const auto& [name, service] : row.spec.services) {
      if (!service.runs_once) add(other, name, write_claims_of(service, drives));
    }
  }
  for (const auto& [name, service] : spec.services) {
    if (service.runs_once) continue;
    TRY_VOID(check_lone_writer(state, stack, spec, name, drives));
    const std::vector<Claim> claims = write_claims_of(service, drives);
    const auto is_in_group = [&, &own = service](const Writer& other, const Claim&) {
      const InstanceKey& key = other.run.instance;
      return key.stack == stack && spec.behavior().groups_by_path && !needs_several_nodes(own) &&
             !needs_several_nodes(spec.services.at(key.service));
    };
    if (const auto other = find_writer(writers, claims, is_in_group)) {
      const bool may_opt_in = other->instance.stack == stack && !spec.has_failover_defaults();
      return refuse_stack(
          "service {} would write to {}:{}, and so does {}.{}; {}to allow writers on different "
          "nodes, {} on both services. {}",
          name, claims.front().drive, claims.front().path, other->instance.stack,
          other->instance.service,
          may_opt_in ? "to keep both on one node, deploy with --failover-defaults, or " : "",
          kShareWriters, kSharedWritersRisk);
    }
    add(stack, name, claims);
  }
  return {};
}

core::Result<void> check(const State& state, const std::string& stack, const StackSpec& spec) {
  if (!is_stack_name(stack)) {
    return refuse_stack("invalid stack name '{}': use at most 63 letters, digits, '-' and '_'",
                        stack);
  }
  if (spec.services.empty()) return refuse_stack("stack {} has no services", stack);
  for (const auto& [name, secret] : spec.secrets) {
    if (secret.sealed.empty() && secret.external.empty()) {
      return refuse_stack("secret {} was not encrypted", name);
    }
  }
  TRY_VOID(check_services(spec));
  TRY_VOID(check_domains(state, stack, spec));
  if (const FileUse* missing = find_missing_file(state, spec)) {
    const FileKey file = kept_file(spec, *missing);
    return refuse_stack(
        "the stack declares {} as external, but it does not exist; create it with `clouduler {} "
        "create`",
        text_of(file), file.is_secret ? "secret" : "config");
  }
  if (const auto networks = networks_after_deploy(state, stack, spec); !networks) {
    return std::unexpected(networks.error());
  }
  TRY_VOID(check_no_deleted_mounts(state, stack, spec));
  TRY_VOID(check_instance_volumes(state, spec));
  TRY_VOID(check_moving_volumes(state, stack, spec));
  return check_writers(state, stack, spec);
}

core::Result<void> check_start(const State& state, const std::string& stack,
                               const std::string& service) {
  StackSpec starting = state.stacks.at(stack).spec;
  std::erase_if(starting.services,
                [&](const auto& one) { return !service.empty() && one.first != service; });
  return check_one_off_writers(state, stack, starting, replicated_drives(state));
}

}  // namespace container
