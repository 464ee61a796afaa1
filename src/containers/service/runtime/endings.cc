#include "containers/service/runtime/endings.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

namespace drivers {
namespace {

using ports::ContainerSeen;
using ports::EndedBy;

// An engine that is killed with all its processes may first see containers die, and die itself a
// moment later.
constexpr core::Time kEngineDies = std::chrono::seconds(1);
// In one question. The rest is asked at once afterwards.
constexpr std::size_t kMostAsked = 500;

bool has_ended(const ContainerSeen& seen) {
  return seen.state == ContainerSeen::State::exited || seen.state == ContainerSeen::State::dead;
}

/// 137: by SIGKILL. 255: Docker does not know.
bool was_killed(const ContainerSeen& seen) {
  return seen.exit_code == 137 || seen.exit_code == 255;
}

}  // namespace

ports::Task<core::Result<void>> Endings::look(std::vector<ContainerSeen> seen) {
  const core::Time now = ports_.timers.now();
  std::set<std::string> ended;
  std::vector<std::string> asked;
  std::set<std::string> killed;
  for (const ContainerSeen& one : seen) {
    if (!has_ended(one)) continue;
    ended.insert(one.id);
    if (is_certain(one.id) || asked.size() == kMostAsked) continue;
    asked.push_back(one.id);
    if (was_killed(one)) killed.insert(one.id);
  }
  std::erase_if(rows_, [&ended](const auto& row) { return !ended.contains(row.first); });
  if (asked.empty()) co_return core::Result<void>();
  CO_TRY(const auto endings, co_await ports_.engine.endings(std::move(asked)));
  for (const auto& [id, by] : endings) {
    Row& row = rows_.try_emplace(id, Row{.by = by, .seen = now}).first->second;
    row.by = by;
    // The end of a stop request, or of the engine, can follow the container's.
    const bool may_follow = by == EndedBy::engine || by == EndedBy::stop_request ||
                            (by == EndedBy::itself && killed.contains(id));
    row.is_certain = !may_follow || now - row.seen >= kEngineDies;
  }
  co_return core::Result<void>();
}

EndedBy Endings::cause(const std::string& id) const {
  const auto row = rows_.find(id);
  return row == rows_.end() ? EndedBy::unknown : row->second.by;
}

bool Endings::is_certain(const std::string& id) const {
  const auto row = rows_.find(id);
  return row != rows_.end() && row->second.is_certain;
}

std::optional<core::Time> Endings::look_again() const {
  std::optional<core::Time> next;
  for (const auto& [id, row] : rows_) {
    if (!row.is_certain) next = std::min(next.value_or(core::Time::max()), row.seen + kEngineDies);
  }
  return next;
}

}  // namespace drivers
