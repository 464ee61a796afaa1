#include "containers/model/state/events.h"

#include <algorithm>
#include <utility>

namespace container {
namespace {

/// Drops several at once, so that a long history costs no more than a short one.
template <class Row>
void keep_newest(std::vector<Row>& rows, std::size_t kept) {
  if (rows.size() <= kept + kept / 4) return;
  rows.erase(rows.begin(), rows.end() - static_cast<std::ptrdiff_t>(kept));
}

}  // namespace

void note(State& state, core::WallMs at_ms, const char* what, std::string text) {
  state.events.push_back({next(state.applied), at_ms, what, std::move(text)});
  keep_newest(state.events, kKeptEvents);
}

void note_silence(State& state, FailoverRow row) {
  state.failovers.push_back(std::move(row));
  keep_newest(state.failovers, kKeptFailovers);
}

FailoverRow* open_failover(State& state, core::NodeId node) {
  const auto is_it = [node](const FailoverRow& row) { return row.node == node; };
  const auto newest = std::find_if(state.failovers.rbegin(), state.failovers.rend(), is_it);
  return newest == state.failovers.rend() || newest->back_ms != 0 ? nullptr : &*newest;
}

}  // namespace container
