#include "containers/service/api/json/rehearsal_json.h"

#include <memory>
#include <set>
#include <utility>

#include "base/core/encoding/duration.h"
#include "containers/model/schedule/rehearsal.h"
#include "containers/service/api/json/why.h"
#include "containers/service/api/names.h"

namespace drivers {
namespace {

using container::InstanceKey;
using container::Rehearsal;

std::string duration_text(core::Time time) {
  return core::duration_text(core::ms_of(time));
}

/// The moment after all of it, as its nodes would tell of it.
ApiMoment end_of(const ApiMoment& moment, const Rehearsal& rehearsal) {
  ApiMoment end = moment;
  end.view = std::make_shared<const container::State>(rehearsal.after);
  end.status.handovers.clear();
  for (const auto& [run, wait] : rehearsal.waits) {
    end.status.handovers[run] = {.safe_in = wait.safe_in, .why = wait.why};
  }
  return end;
}

}  // namespace

api::Rehearsal rehearse_failure(const ApiMoment& moment, core::NodeId node) {
  const Rehearsal rehearsal = rehearse_death(*moment.view, node);
  const ApiMoment end = end_of(moment, rehearsal);
  Reasons reasons(end);
  api::Rehearsal result{.node = node_name(*moment.view, node),
                        .quorum = rehearsal.has_majority,
                        .noticed_in = duration_text(rehearsal.noticed)};
  for (const auto& [key, row] : moment.view->instances) {
    const auto placed = rehearsal.placed.find(key);
    const bool has_moved = placed != rehearsal.placed.end();
    const bool is_lost = row.node == node && !container::is_completed(row);
    if (!has_moved && !is_lost) continue;
    api::RehearsedMove one{.id = text_of(key)};
    if (has_moved) {
      one.to = node_name(*end.view, end.view->instances.at(key).node);
      one.in = duration_text(placed->second);
    } else if (rehearsal.has_majority) {
      one.why = reasons.why(key);
    }
    result.instances.push_back(std::move(one));
  }
  return result;
}

}  // namespace drivers
