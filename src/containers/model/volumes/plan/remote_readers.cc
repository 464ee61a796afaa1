#include "containers/model/volumes/plan/remote_readers.h"

#include <fmt/format.h>

#include <algorithm>

#include "containers/model/placement/claim_rules.h"
#include "containers/model/placement/constraints.h"
#include "containers/model/spec/groups.h"

namespace container {
namespace {

bool reads_a_path(const ServiceSpec& service) {
  return std::ranges::any_of(service.mounts, [](const Mount& mount) {
    return mount.read_only && (mount.kind == MountKind::drive || mount.kind == MountKind::bind);
  });
}

bool has_common_node(const State& state, const StackSpec& spec, const Group& group) {
  return std::ranges::any_of(state.nodes, [&](const auto& node) {
    return std::ranges::all_of(group.services, [&](const auto& member) {
      return satisfies(node.first, node.second, spec.services.at(member.first).constraints);
    });
  });
}

/// The writers of the cluster that allow no other node, with `spec` in place of the deployed stack.
std::set<Writer> exclusive_writers(const State& state, const std::string& stack,
                                   const StackSpec& spec) {
  const std::map<std::string, Drive> drives = replicated_drives(state);
  std::set<Writer> writers;
  const auto add = [&](const std::string& of, const StackSpec& declared) {
    for (const auto& [name, service] : declared.services) {
      if (service.may_share_writers || service.runs_once) continue;
      for (const Claim& claim : write_claims_of(service, drives)) {
        writers.insert({claim, {{of, name, 1}, 0}});
      }
    }
  };
  for (const auto& [name, row] : state.stacks) {
    if (name != stack) add(name, row.spec);
  }
  add(stack, spec);
  return writers;
}

void warn_of_remote_readers(PlanDraft& draft) {
  const std::string& stack = draft.request.stack;
  const std::set<Writer> writers = exclusive_writers(draft.state, stack, draft.plan.spec);
  for (const auto& [name, service] : draft.plan.spec.services) {
    const bool is_apart = service.reads_remotely || needs_several_nodes(service);
    const auto is_beside = [&, &own = name](const Writer& writer, const Claim&) {
      return writer.run.instance.stack == stack &&
             (!is_apart || writer.run.instance.service == own);
    };
    for (const Mount& mount : service.mounts) {
      if (mount.kind != MountKind::drive || !mount.read_only) continue;
      const auto writer = find_writer(writers, {{mount.source, mount.path}}, is_beside);
      if (!writer) continue;
      const char* why = writer->instance.stack != stack ? "it belongs to another stack"
                        : service.reads_remotely        ? "of its constraints"
                                                        : "its instances need several nodes";
      draft.plan.warnings.push_back(fmt::format(
          "warning: service {} can read {} on another node than its writer {}.{}, because {}; "
          "SQLite, sockets and inotify do not work across nodes",
          name, mount.target, writer->instance.stack, writer->instance.service, why));
    }
  }
}

}  // namespace

void mark_remote_readers(PlanDraft& draft) {
  StackSpec& spec = draft.plan.spec;
  if (!spec.behavior().groups_by_path) return;
  for (auto& [name, service] : spec.services) {
    service.reads_remotely = !service.constraints.empty() && reads_a_path(service);
  }
  for (auto& [name, service] : spec.services) {
    if (!service.reads_remotely) continue;
    const Group without = group_of(spec, name);
    service.reads_remotely = false;
    const Group with = group_of(spec, name);
    service.reads_remotely =
        with.services != without.services && !has_common_node(draft.state, spec, with);
  }
  warn_of_remote_readers(draft);
}

}  // namespace container
