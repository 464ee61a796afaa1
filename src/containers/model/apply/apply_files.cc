#include "containers/model/apply/apply_areas.h"
#include "containers/model/apply/backup_change.h"
#include "containers/model/placement/runs.h"
#include "containers/model/reconcile/conditions.h"
#include "containers/model/rollout/dependents.h"
#include "containers/model/rollout/rollout.h"
#include "containers/model/state/events.h"
#include "containers/model/state/files.h"
#include "containers/model/state/names.h"
#include "containers/model/volume_backups/backup_settings.h"

namespace container {
namespace {

using cmdlog::Outcome;
using cmdlog::Verdict;

/// What runs with the text that the file had starts anew with the present one. What has completed
/// stays so (rule Q43).
void renew_users(State& state, const FileKey& file) {
  for (auto& [key, row] : state.instances) {
    if (row.node == core::NodeId{} || is_completed(row)) continue;
    const StackSpec& stack = state.stacks.at(key.stack).spec;
    const ServiceSpec& service = stack.services.at(key.service);
    if (!uses(stack, service, file)) continue;
    // As after a deploy, the container stays while its replacement would wait for a dependency.
    const StackRow& deployed = state.stacks.at(key.stack);
    const core::Index matched = row.is_outdated ? row.matched : deployed.version;
    const StackVersion* origin = find_version(deployed, matched);
    const bool waits =
        origin != nullptr &&
        may_outlast_dependencies(state, key.stack, origin->spec, stack, key.service) &&
        !unmet_dependencies(state, key).empty();
    renew(state, key, row, service, pace_of(deployed, key.service), waits);
    if (waits && row.is_outdated) row.matched = matched;
  }
}

}  // namespace

Outcome apply_one(State& state, const PutFile& command) {
  const FileKey& file = command.file;
  if (!is_service_name(file.name) || command.text.size() > kMostFileText ||
      (file.is_secret && command.text.empty())) {
    return {.verdict = Verdict::invalid};
  }
  const auto found = state.files.find(file);
  const bool is_there = found != state.files.end();
  if (is_there && found->second.text == command.text) {
    return {.verdict = Verdict::redundant, .value = core::raw(found->second.version)};
  }
  const bool is_new = command.seen == core::Index{};
  if (is_there && is_new) return {.verdict = Verdict::exists};
  if (!is_there && !is_new) return {.verdict = Verdict::not_found};
  if (is_there && found->second.version != command.seen) return {.verdict = Verdict::changed_since};

  const core::Index version = next(state.applied);
  state.files.insert_or_assign(
      file, FileRow{.version = version, .text = command.text, .changed_ms = command.at_ms});
  renew_users(state, file);
  note_backup_change(state, command.at_ms);
  note(state, command.at_ms, "file-changed", text_of(file), is_new ? "created" : "changed");
  return {.verdict = Verdict::applied, .value = core::raw(version)};
}

Outcome apply_one(State& state, const RemoveFile& command) {
  if (!state.files.contains(command.file)) return {.verdict = Verdict::not_found};
  if (!users_of(state, command.file).empty()) return {.verdict = Verdict::invalid};
  if (is_backup_secret(state, command.file)) return {.verdict = Verdict::invalid};

  state.files.erase(command.file);
  note_backup_change(state, command.at_ms);
  note(state, command.at_ms, "file-removed", text_of(command.file));
  return {};
}

}  // namespace container
