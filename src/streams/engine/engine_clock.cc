#include <string>

#include "streams/engine/engine.h"

namespace drivers {

/// Of several clocks that do not agree none deletes anything (rule P16). Uses that were told by one
/// that is behind look old, so streams count as used for as long as that goes on.
void Engine::observe(const stream::View& view) {
  if (!context_.options.is_log_shared) return;
  const cluster::Nodes& nodes = view.nodes;
  const bool is_doubted = context_.clock.doubted() != 0;
  const core::WallMs wall = is_doubted ? context_.ports.timers.wall_now() : 0;
  if (is_doubted && cluster::ClockComparison::is_confirmed(nodes, context_.life.node, wall)) {
    context_.clock.believe();
  }
  const std::string before = context_.clocks.apart();
  if (!context_.clocks.look(nodes, context_.now_ms())) return;
  const std::string apart = context_.clocks.apart();
  context_.expiry.hold(!context_.clocks.is_agreed(), !apart.empty());
  if (apart == before) return;
  context_.assume_all_used();
  context_.log_line(apart.empty() ? std::string("the clocks of all nodes agree again")
                                  : "this node's clock and the clock of node " + apart +
                                        " do not agree: no stream expires before they do");
}

}  // namespace drivers
