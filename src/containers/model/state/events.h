#pragma once

#include <string>

#include "containers/model/state/state.h"

namespace container {

/// How much of the past is kept (rule Q19): at least so much, and at most a quarter more.
constexpr std::size_t kKeptEvents = 1000;
constexpr std::size_t kKeptFailovers = 100;

/// Adds an event, as of the entry that is being applied.
void note(State& state, core::WallMs at_ms, const char* what, std::string text);

/// The same for what a node's silence led to.
void note_silence(State& state, FailoverRow row);

/// The failover that a node which is silent is in; null: none that is remembered.
FailoverRow* open_failover(State& state, core::NodeId node);

}  // namespace container
