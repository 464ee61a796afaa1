#include "containers/model/apply/apply_areas.h"
#include "containers/model/state/events.h"

namespace container {
namespace {

using cmdlog::Outcome;
using cmdlog::Verdict;

// People and programs, not visitors: each has a token for a long time.
constexpr std::size_t kMostHolders = 1000;
constexpr std::size_t kMaxTokenName = 64;
constexpr std::size_t kMostBytes = 8192;  // Of all fields together.

bool is_sound(const GrantAccess& command) {
  std::size_t bytes = 0;
  for (const auto& [field, text] : command.fields) bytes += field.size() + text.size();
  return !command.name.empty() && command.name.size() <= kMaxTokenName && bytes != 0 &&
         bytes <= kMostBytes;
}

}  // namespace

/// What the fields mean is not judged here: so it may come to mean more.
Outcome apply_one(State& state, const GrantAccess& command) {
  if (!is_sound(command)) return {.verdict = Verdict::invalid};
  if (const auto found = state.access.find(command.name); found != state.access.end()) {
    const bool is_same = found->second.fields == command.fields;
    return {.verdict = is_same ? Verdict::redundant : Verdict::exists};
  }
  if (state.access.size() >= kMostHolders) return {.verdict = Verdict::invalid};

  state.access.emplace(command.name, AccessRow{command.fields});
  note(state, command.at_ms, "access-granted", command.name);
  return {};
}

Outcome apply_one(State& state, const RevokeAccess& command) {
  if (state.access.erase(command.name) == 0) return {.verdict = Verdict::not_found};
  note(state, command.at_ms, "access-revoked", command.name);
  return {};
}

}  // namespace container
