#include "streams/kafka/records/request_waits.h"

#include "base/ports/concurrency.h"
#include "streams/model/leadership/leaders.h"
#include "streams/model/plan/route.h"

namespace drivers {

ports::Task<void> RequestWaits::await_transfer(core::StreamId id) {
  const core::Time deadline = engine_.timers().now() + engine_.options().transfer_patience;
  while (!is_ending_ && engine_.timers().now() < deadline) {
    const stream::ViewPtr now = engine_.view();
    const stream::StreamRow* row = now->find(id);
    if (row == nullptr || !engine_.owns(*row) || !stream::opens_ahead(*now)) break;
    if (stream::route_to(*now, engine_.life(), *row).kind == stream::RouteKind::here) break;
    co_await ports::first_of(engine_.proposer().changed(now->applied), ending_.wait(),
                             engine_.timers().sleep_until(deadline));
  }
}

}  // namespace drivers
