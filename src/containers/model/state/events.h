#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <string>

#include "base/core/check.h"
#include "containers/model/state/event_types.h"
#include "containers/model/state/state.h"

namespace container {

/// How much of the past is kept (rule Q19): at least so much, and at most a quarter more.
constexpr std::size_t kKeptEvents = 1000;
constexpr std::size_t kKeptFailovers = 100;

/// Compiles only for the name of an event type whose sentence takes `Count` values.
template <std::size_t Count>
struct EventName {
  consteval EventName(const char* name) : type(*find_event_type(name)) {
    CHECK(static_cast<std::size_t>(std::ranges::count(type.sentence, '{')) == Count);
  }
  EventType type;
};

/// Returns the type's sentence with one of `values` in each placeholder.
std::string event_sentence(const EventType& type, const Words& values);

/// Returns the values of the event's named placeholders. The result is empty if another release
/// stored the event in an unknown wording.
Texts event_fields(const EventRow& event);

void add_event(State& state, core::WallMs at_ms, const EventType& type, const Words& values);

/// Adds an event, as of the entry that is being applied.
template <class... Values>
void note(State& state, core::WallMs at_ms, EventName<sizeof...(Values)> name,
          const Values&... values) {
  add_event(state, at_ms, name.type, {fmt::to_string(values)...});
}

/// The same for what a node's silence led to.
void note_silence(State& state, FailoverRow row);

/// The failover that a node which is silent is in; null: none that is remembered.
FailoverRow* open_failover(State& state, core::NodeId node);

}  // namespace container
