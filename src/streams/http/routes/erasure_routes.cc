#include <fmt/format.h>

#include "streams/http/routes/admin_sections.h"
#include "streams/model/erasure/erasure_plan.h"
#include "streams/model/erasure/erasure_report.h"
#include "streams/model/features.h"
#include "streams/model/rejection_text.h"
#include "streams/node/node.h"
#include "streams/protocol/admin/retention.h"

namespace drivers {
namespace {

constexpr std::size_t kMaxErasureBody = 64;

/// Leaves out the spared holders, which are expensive to list.
admin::ErasureProgress erasure_progress(const Engine& engine, const stream::View& view) {
  const stream::ErasureState& state = view.erasure;
  std::vector<std::string> waits = stream::erasure_waits(view);
  for (const EngineStatus::ObjectDamage& object : engine.status().damaged_objects()) {
    if (!state.is_running() || waits.size() >= stream::kMaxErasureEntries) break;
    waits.push_back("a repair of the data object " + object.name);
  }
  return {.available = view.nodes.cluster.supports(stream::feature::kErasure),
          .round = state.round,
          .finished_round = state.finished_round,
          .pending = state.has_removals || state.is_running(),
          .oldest_pending_ms = stream::erasure_age_ms(state, engine.now().date_ms()),
          .waiting_for = std::move(waits)};
}

admin::ErasureStatus get_erasure(AdminParts& parts) {
  const Engine& engine = *parts.node->engine();
  const stream::ViewPtr view = engine.view();
  const stream::ErasureReport report = stream::report_erasure(*view);
  admin::ErasureStatus status{.progress = erasure_progress(engine, *view),
                              .unlisted_spared = report.unlisted};
  for (const auto& [kind, name, detail] : report.spared)
    status.spared.push_back({kind, name, detail});
  return status;
}

admin::ErasureProgress get_erasure_progress(AdminParts& parts) {
  const Engine& engine = *parts.node->engine();
  return erasure_progress(engine, *engine.view());
}

ports::Task<core::Result<admin::ErasureStatus>> post_erasure(AdminParts& parts,
                                                             http::NoFields /*body*/) {
  const Engine& engine = *parts.node->engine();
  CO_TRY_VOID(engine.view()->nodes.cluster.require(stream::feature::kErasure));
  const stream::Command command = stream::BeginErasure{engine.life(), engine.now().date_ms()};
  CO_TRY(const cmdlog::Outcome outcome, co_await engine.proposer().propose(command));
  if (outcome.holds()) co_return get_erasure(parts);
  co_return core::fail(
      core::Errc::unavailable,
      fmt::format("could not begin the erasure: {}", stream::rejection_text(outcome.verdict)));
}

}  // namespace

AdminSection erasure_section() {
  // clang-format off
  return {"Erasure", {
    {http::kRead, "/admin/erasure", http::kViewer, http::kNoBody, typed<get_erasure>(),
     "Returns the state of erasure, and lists what is spared although it may hold removed "
     "records."},
    {http::kRead, "/admin/erasure/progress", http::kViewer, http::kNoBody,
     typed<get_erasure_progress>(),
     "Returns the state of erasure without the spared holders. Use it for polling."},
    {http::kPost, "/admin/erasure", http::kOperator, kMaxErasureBody, typed<post_erasure>(),
     "Begins to erase all records that were removed so far. That is done when `finished_round` "
     "has reached the `round` of this response."},
  }};
  // clang-format on
}

}  // namespace drivers
