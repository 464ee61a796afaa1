#include "streams/kafka/records/request_waits.h"

#include "base/ports/concurrency.h"
#include "streams/model/leadership/leaders.h"

namespace drivers {

ports::Task<void> RequestWaits::await_transfer(core::StreamId id) {
  EngineContext& context = engine_.context();
  const core::Time deadline = context.ports.timers.now() + context.options.transfer_patience;
  while (!is_ending_ && context.ports.timers.now() < deadline) {
    const stream::ViewPtr now = engine_.context().view();
    const stream::StreamRow* row = now->find(id);
    if (row == nullptr || !context.owns(*row) || !stream::opens_ahead(*now)) break;
    if (stream::route_to(*now, context.life, *row).kind == stream::RouteKind::here) break;
    co_await ports::first_of(context.ports.proposer.changed(now->applied), ending_.wait(),
                             context.ports.timers.sleep_until(deadline));
  }
}

}  // namespace drivers
