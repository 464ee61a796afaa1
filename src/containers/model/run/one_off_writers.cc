#include "containers/model/run/one_off_writers.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "containers/model/spec/parts.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

/// A named volume is represented as a claim without a drive.
std::vector<Claim> written_data(const StackSpec& spec, const std::string& stack,
                                const ServiceSpec& service,
                                const std::map<std::string, Drive>& drives) {
  std::vector<Claim> claims = write_claims_of(service, drives);
  for (const Mount& mount : service.mounts) {
    if (mount.kind != MountKind::volume || mount.read_only || mount.source.empty()) continue;
    claims.push_back({"", volume_name(spec, stack, mount.source), service.may_share_writers});
  }
  return claims;
}

/// Describes the first claim of `own` that one of `others` excludes; empty: there is none.
std::string contested_data(const std::vector<Claim>& own, const std::vector<Claim>& others) {
  for (const Claim& claim : own) {
    if (std::ranges::none_of(others, [&](const Claim& other) { return excludes(claim, other); })) {
      continue;
    }
    return claim.drive.empty() ? "the volume " + claim.path : claim.drive + ":" + claim.path;
  }
  return "";
}

/// The data of an existing instance that a new one must not write to. A finished service keeps its
/// claims, whereas a finished one-off run is removed as soon as another instance waits for them.
std::vector<Claim> held_data(const State& state, const InstanceKey& key, const InstanceRow& row,
                             const std::map<std::string, Drive>& drives) {
  const ServiceSpec& service = *find_spec(state, key);
  if (is_stopped(state, key, row)) return {};
  std::vector<Claim> claims = row.claims;
  std::erase_if(claims, [](const Claim& claim) { return claim.is_member; });
  if (has_finished(row)) {
    // The scheduler places a run beside the finished member of a group.
    const bool has_groups = state.stacks.at(key.stack).spec.behavior().groups_by_path;
    return service.runs_once || has_groups ? std::vector<Claim>() : claims;
  }
  const auto declared = written_data(state.stacks.at(key.stack).spec, key.stack, service, drives);
  claims.insert(claims.begin(), declared.begin(), declared.end());
  return claims;
}

std::unexpected<core::Error> refuse_second_writer(const State& state, const InstanceKey& writer,
                                                  const std::string& data) {
  if (find_spec(state, writer)->runs_once) {
    return core::fail(
        core::Errc::conflict,
        fmt::format("a one-off run of {} writes to {}; wait until it ends, or stop it "
                    "with `clouduler stack rm {}`",
                    state.stacks.at(writer.stack).cause.service, data, writer.stack));
  }
  if (has_finished(state.instances.at(writer))) {
    return core::fail(core::Errc::conflict,
                      fmt::format("{} has exited, but keeps its claim on {}; release it with "
                                  "`clouduler service scale {}.{}=0`",
                                  text_of(writer), data, writer.stack, writer.service));
  }
  return core::fail(core::Errc::conflict,
                    fmt::format("{0} writes to {1}; stop it first with `clouduler service scale "
                                "{2}.{3}=0`, use `clouduler instance exec {0}`, or pass "
                                "--allow-second-writer if the program supports two writers",
                                text_of(writer), data, writer.stack, writer.service));
}

/// The scheduler makes a run wait for the claims of a stopping run, but not for its volumes.
core::Result<void> check_stopping_writers(const State& state, const std::vector<Claim>& own) {
  for (const auto& [run, row] : state.leaving) {
    const ServiceSpec* service = find_spec(state, run.instance);
    if (service == nullptr) continue;
    const std::string& stack = run.instance.stack;
    const std::string data =
        contested_data(own, written_data(state.stacks.at(stack).spec, stack, *service, {}));
    if (data.empty()) continue;
    return core::fail(core::Errc::conflict,
                      fmt::format("{} writes to {} and has not stopped yet; retry when it has",
                                  text_of(run.instance), data));
  }
  return {};
}

}  // namespace

bool has_finished(const InstanceRow& row) {
  return is_completed(row) || row.seen.state == RunState::failed;
}

core::Result<void> check_one_off_writers(const State& state, const std::string& stack,
                                         const StackSpec& spec,
                                         const std::map<std::string, Drive>& drives) {
  const bool has_one_offs = std::ranges::any_of(state.stacks, [](const auto& one) {
    return one.second.cause.kind == DeployCause::Kind::run;
  });
  for (const auto& [name, service] : spec.services) {
    if (!service.runs_once && !has_one_offs) continue;
    const std::vector<Claim> own = written_data(spec, stack, service, drives);
    if (own.empty() || (service.replicas == 0 && !service.is_global)) continue;
    for (const auto& [key, row] : state.instances) {
      if (key.stack == stack || (!service.runs_once && !find_spec(state, key)->runs_once)) continue;
      const std::string& consent = find_spec(state, key)->second_writer_of;
      if (service.second_writer_of == owning_stack(state, key.stack) || consent == stack) continue;
      const std::string data = contested_data(own, held_data(state, key, row, drives));
      if (!data.empty()) return refuse_second_writer(state, key, data);
    }
    if (service.runs_once) TRY_VOID(check_stopping_writers(state, own));
  }
  return {};
}

}  // namespace container
