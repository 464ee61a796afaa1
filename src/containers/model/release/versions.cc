#include "containers/model/release/versions.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "containers/model/apply/check_stack.h"
#include "containers/model/reconcile/network_change.h"
#include "containers/model/rollout/rollout.h"
#include "containers/model/uploads/upload_refs.h"

namespace container {
namespace {

bool was_rolled_back_automatically(const StackRow& row, core::Index version) {
  const auto undoes = [version](const auto& later) {
    return later.cause.kind == DeployCause::Kind::automatic_rollback &&
           later.cause.restores < version && version < later.version;
  };
  return undoes(row) ||
         std::ranges::any_of(row.history, [&](const auto& later) { return undoes(*later); });
}

bool is_same_stack_spec(StackSpec left, StackSpec right) {
  for (auto& [name, service] : left.services) {
    if (right.services.contains(name)) match_upload_forms(service, right.services.at(name));
  }
  return left == right;
}

core::Result<const StackVersion*> default_rollback_target(const std::string& stack,
                                                          const StackRow& row) {
  for (auto at = row.history.rbegin(); at != row.history.rend(); ++at) {
    const StackVersion& earlier = **at;
    if (!is_same_stack_spec(earlier.spec, row.spec) &&
        !was_rolled_back_automatically(row, earlier.version)) {
      return &earlier;
    }
  }
  return core::fail(core::Errc::conflict,
                    fmt::format("stack {0} has no earlier version to roll back to by default; "
                                "choose one from `clouduler stack history {0}`, or deploy a file",
                                stack));
}

std::unexpected<core::Error> unknown_version(const std::string& stack, const StackRow& row,
                                             core::Index version) {
  std::vector<std::uint64_t> kept;
  kept.reserve(row.history.size() + 1);
  for (const auto& earlier : row.history) kept.push_back(core::raw(earlier->version));
  kept.push_back(core::raw(row.version));
  return core::fail(core::Errc::not_found,
                    fmt::format("stack {} has no version {}; its versions are {}", stack,
                                core::raw(version), fmt::join(kept, ", ")));
}

/// Compares everything from which a deploy derives the stack's spec.
template <class Version>
bool has_same_files(const Version& left, const StackVersion& right) {
  if (left.source != right.source || left.variables != right.variables) return false;
  if (!left.inputs || !right.inputs) return !left.inputs && !right.inputs;
  return left.inputs->variables == right.inputs->variables &&
         left.inputs->files == right.inputs->files;
}

/// Adds the service that `version` rolled back, if its files still have the failed definition.
/// Returns the version from which `version` was derived; null if it was deployed from files.
template <class Version>
const StackVersion* trace_origin(const StackRow& row, const Version& version,
                                 std::set<std::string>& services) {
  using Kind = DeployCause::Kind;
  const DeployCause& cause = version.cause;
  if (cause.kind == Kind::deploy || cause.kind == Kind::run) return nullptr;
  const StackVersion* restored =
      cause.restores < version.version ? find_version(row, cause.restores) : nullptr;
  if (cause.kind == Kind::rollback) return restored;
  if (cause.kind == Kind::automatic_rollback) {
    if (restored != nullptr && has_same_files(version, *restored)) return restored;
    services.insert(cause.service);
  }
  const StackVersion* previous = nullptr;
  for (const auto& earlier : row.history) {
    if (earlier->version < version.version) previous = &*earlier;
  }
  return previous;
}

}  // namespace

StackVersion current_version(const StackRow& row) {
  return {.version = row.version,
          .spec = row.spec,
          .source = row.source,
          .variables = row.variables,
          .deployed_ms = row.deployed_ms,
          .inputs = row.inputs,
          .cause = row.cause};
}

core::Result<const StackRow*> find_changeable_stack(const State& state, const std::string& stack) {
  const auto found = state.stacks.find(stack);
  if (found == state.stacks.end()) {
    return core::fail(core::Errc::not_found, fmt::format("stack '{}' does not exist", stack));
  }
  if (found->second.cause.kind != DeployCause::Kind::run) return &found->second;
  return core::fail(core::Errc::invalid,
                    fmt::format("stack {0} belongs to a one-off run and cannot be changed; to stop "
                                "the run, use `clouduler stack rm {0}`",
                                stack));
}

core::Result<DeployStack> plan_rollback(const State& state, const std::string& stack,
                                        std::optional<core::Index> version) {
  TRY(const StackRow* row, find_changeable_stack(state, stack));
  const StackVersion current = current_version(*row);
  const StackVersion* target = &current;
  if (!version) {
    TRY(target, default_rollback_target(stack, *row));
  } else if (*version != row->version) {
    target = find_version(*row, *version);
    if (target == nullptr) return unknown_version(stack, *row, *version);
  }
  StackSpec spec = restored_spec(target->spec, row->spec);
  auto allowed = check(state, stack, spec);
  if (allowed) allowed = check_network_changes(state, stack, spec);
  if (!allowed) {
    return core::fail(core::Errc::conflict,
                      fmt::format("cannot roll back stack {} to version {}: {}", stack,
                                  core::raw(target->version), allowed.error().context));
  }
  return DeployStack{.name = stack,
                     .spec = std::move(spec),
                     .source = target->source,
                     .variables = target->variables,
                     .inputs = target->inputs,
                     .cause = {.kind = DeployCause::Kind::rollback, .restores = target->version},
                     .base = row->version};
}

Words rollback_warnings(const StackRow& row, const DeployStack& rollback) {
  Words warnings;
  const std::uint64_t version = core::raw(rollback.cause.restores);
  for (const auto& [name, service] : row.spec.services) {
    const auto restored = rollback.spec.services.find(name);
    if (restored == rollback.spec.services.end()) {
      warnings.push_back(
          fmt::format("warning: this rollback removes service {}, which version {} does not have",
                      name, version));
    } else if (!restored->second.is_global && restored->second.replicas == 0) {
      warnings.push_back(
          fmt::format("warning: version {0} has 0 replicas of {1}.{2}, so the service does not run "
                      "after this rollback; to start it, run `clouduler service scale {1}.{2}={3}`",
                      version, rollback.name, name, std::max(service.replicas, 1U)));
    }
  }
  const StackVersion* target = find_version(row, rollback.cause.restores);
  if (target != nullptr && target->spec.has_compose_defaults != row.spec.has_compose_defaults) {
    warnings.push_back(
        fmt::format("note: a rollback leaves the compose defaults {}; to change that, deploy with "
                    "--compose-defaults={}",
                    row.spec.has_compose_defaults ? "on" : "off", !row.spec.has_compose_defaults));
  }
  return warnings;
}

std::uint64_t requested_version(const StackRow& row) {
  const auto is_requested = [](const DeployCause& cause) {
    return cause.kind != DeployCause::Kind::scale &&
           cause.kind != DeployCause::Kind::automatic_rollback;
  };
  if (is_requested(row.cause)) return core::raw(row.version);
  for (auto at = row.history.rbegin(); at != row.history.rend(); ++at) {
    if (is_requested((*at)->cause)) return core::raw((*at)->version);
  }
  return 0;
}

Words services_behind_their_file(const StackRow& row) {
  std::set<std::string> services;
  const StackVersion* origin = trace_origin(row, row, services);
  while (origin != nullptr) origin = trace_origin(row, *origin, services);
  return {services.begin(), services.end()};
}

}  // namespace container
