#pragma once

#include <cstdint>
#include <string>

#include "streams/model/state/view.h"

namespace stream {

// Which node answers a request, as one node's view has it. A stale view costs a hop, never a second
// writer: whoever is asked looks again.

enum class RouteKind : std::uint8_t {
  here,
  elsewhere,  // Ask the node at `address`.
  soon,       // It is about to become this node's: wait for a newer view.
  nobody,     // Its owner is over, and it is not placed yet: try again (S24).
};

struct Route {
  RouteKind kind = RouteKind::here;
  std::string address{};
  bool operator==(const Route&) const = default;
};

/// For a request about a stream that exists. While a transfer is pending its target answers.
Route route_to(const View& view, core::Life self, const StreamRow& row);

/// For the creation of a stream that does not exist: where it is to be placed (P21). `parent` is
/// what it forks, which its owner must do; null: no fork, or of nothing. `is_placed`: another node
/// chose `self` already. Loads change with every creation, so choosing again could redirect the
/// client many times.
Route route_creation(const View& view, core::Life self, const StreamRow* parent,
                     bool is_placed = false);

}  // namespace stream
