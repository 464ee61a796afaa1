#include <fmt/format.h>

#include <optional>
#include <utility>
#include <vector>

#include "base/core/encoding/number.h"
#include "base/drivers/http/json_answer.h"
#include "base/http/openapi.h"
#include "base/ports/concurrency.h"
#include "streams/http/admin_service.h"
#include "streams/http/metrics.h"
#include "streams/http/routes/admin_sections.h"

namespace drivers {
namespace {

/// The longest value in a valid body is a stream's name.
constexpr std::size_t kMaxChangeBody = 1 << 20;

ports::Task<core::HttpResponse> ready_response(AdminParts& parts) {
  const admin::NodeReadiness readiness = parts.service->readiness();
  co_return json_answer(readiness.ready ? 200 : 503, core::json_of(readiness));
}

admin::Status get_status(AdminParts& parts) {
  return parts.service->status();
}

admin::StreamFailoverList get_failovers(AdminParts& parts) {
  return parts.service->failovers();
}

admin::StorageCheck get_fsck(AdminParts& parts) {
  return parts.service->fsck();
}

core::Result<admin::StreamStatus> get_stream(AdminParts& parts, const JsonRequest& request) {
  const std::string name = bare_stream_name(request.parameters[0]);
  if (auto status = parts.service->stream(name)) return std::move(*status);
  return core::fail(core::Errc::not_found, fmt::format("there is no stream '{}'", name));
}

/// Does not use the logic thread, so that it responds even while that thread is busy.
ports::Task<void> get_health(AdminParts& /*parts*/, RouteCall call) {
  co_return call.respond(core::json_of(http::Health{}));
}

ports::Task<void> get_ready(AdminParts& parts, RouteCall call) {
  auto response = co_await ports::run_on(parts.logic, ready_response(parts));
  call.exchange.respond(std::move(response));
}

ports::Task<core::HttpResponse> metrics_response(AdminParts& parts) {
  std::vector<Sample> samples = parts.service->samples();
  for (Sample& sample : samples_of(*parts.metrics)) samples.push_back(std::move(sample));
  co_return text_answer(200, "text/plain; version=0.0.4; charset=utf-8", metrics_text(samples));
}

ports::Task<void> get_metrics(AdminParts& parts, RouteCall call) {
  auto response = co_await ports::run_on(parts.logic, metrics_response(parts));
  call.exchange.respond(std::move(response));
}

ports::Task<void> get_openapi(AdminParts& /*parts*/, RouteCall call) {
  const JsonResult document = http::openapi_document(admin_listener_routes());
  co_return call.respond(document);
}

ports::Task<core::Result<admin::ClusterStatus>> get_cluster(AdminParts& parts) {
  co_return co_await parts.service->cluster();
}

ports::Task<core::Result<admin::StreamNodeList>> get_nodes(AdminParts& parts) {
  co_return co_await parts.service->nodes();
}

ports::Task<core::Result<admin::TopicPage>> get_topics(AdminParts& parts,
                                                       const JsonRequest& request) {
  const auto wanted = durable::parse_list(request.query);
  if (!wanted) co_return core::fail(core::Errc::invalid, wanted.error().text);
  co_return co_await parts.service->topics(*wanted);
}

ports::Task<core::Result<void>> post_transfer(AdminParts& parts, admin::TransferRequest body) {
  return parts.service->transfer(bare_stream_name(std::move(body.stream)),
                                 core::NodeId{body.to_node}, body.pin.value_or(true));
}

ports::Task<core::Result<void>> post_slots(AdminParts& parts, const JsonRequest& request,
                                           admin::SlotsRequest body) {
  const auto id = core::parse_number<std::uint32_t>(request.parameters[0]);
  if (!id) co_return core::fail(core::Errc::not_found, "there is no node " + request.parameters[0]);
  const core::NodeId node{*id};
  co_return co_await parts.service->set_slots(node, body.slots);
}

ports::Task<void> refuse_node_id(AdminParts& /*parts*/, RouteCall call) {
  const core::Error error{core::Errc::not_found,
                          fmt::format("{} does not end in a numeric node ID", call.target.path)};
  co_return call.fail(error);
}

ports::Task<core::Result<admin::FinalizedUpgrade>> post_finalize(AdminParts& parts,
                                                                 http::IgnoredFields /*body*/) {
  CO_TRY(const std::uint32_t level, co_await parts.service->finalize_upgrade());
  co_return admin::FinalizedUpgrade{.format_level = level};
}

admin::AcceptedClock post_clock(AdminParts& parts, http::IgnoredFields /*body*/) {
  return {.was_doubted_by_ms = parts.service->believe_clock()};
}

admin::StorageCheck post_fsck(AdminParts& parts, http::IgnoredFields /*body*/) {
  parts.service->begin_fsck();
  return parts.service->fsck();
}

}  // namespace

AdminSection status_section() {
  // clang-format off
  return {"Status", {
    {http::kRead, "/health", http::kPublic, http::kNoBody, get_health,
     "Returns 200 while the process runs.", {.response = core::kTypeOf<http::Health>}},
    {http::kRead, "/ready", http::kPublic, http::kNoBody, get_ready,
     "Returns 503 with a `reason` if the node is stopping or fenced. Storage outages do not "
     "affect readiness.",
     {.response = core::kTypeOf<admin::NodeReadiness>, .statuses = "200 503"}},
    {http::kRead, "/metrics", http::kViewer, http::kNoBody, get_metrics,
     "Returns the metrics in the Prometheus text format.", {.response = "text/plain"}},
    {http::kRead, "/admin/openapi.json", http::kViewer, http::kNoBody, get_openapi,
     "Returns the OpenAPI 3.1 document of this API.",
     {.response = core::kTypeOf<http::IgnoredFields>}},
    {http::kRead, "/admin/status", http::kViewer, http::kNoBody, typed<get_status>(),
     "Returns the problems that this node knows of, and the state of each node. It waits for no "
     "store."},
    {http::kRead, "/admin/cluster", http::kViewer, http::kNoBody, typed<get_cluster>(),
     "Returns the status of the cluster and of this node."},
    {http::kRead, "/admin/nodes", http::kViewer, http::kNoBody, typed<get_nodes>(),
     "Lists the nodes that have not been removed."},
    {http::kRead, "/admin/streams/{name...}", http::kViewer, http::kNoBody, typed<get_stream>(),
     "Returns a stream's owner, offsets and lost records."},
    {http::kRead, "/admin/failovers", http::kViewer, http::kNoBody, typed<get_failovers>(),
     "Lists the recent failovers that this node has run since it started."},
    {http::kRead, "/admin/fsck", http::kViewer, http::kNoBody, typed<get_fsck>(),
     "Returns the latest storage check."},
    {http::kRead, "/admin/topics", http::kViewer, http::kNoBody, typed<get_topics>(),
     "Lists the Kafka topics, paged like a stream listing.",
     {.query = "{prefix?:str, start_after?:str, limit?:1..10000}"}},
  }};
  // clang-format on
}

AdminSection change_section() {
  // clang-format off
  return {"Changes", {
    {http::kPost, "/admin/transfer", http::kOperator, kMaxChangeBody, typed<post_transfer>(),
     "Starts moving a stream, and pins it unless `pin` is false. The move is complete when the "
     "stream's `pending_transfer` is null. Returns 409 for a draining target."},
    {http::kPost, "/admin/nodes/{id:int}", http::kOperator, kMaxChangeBody, typed<post_slots>(),
     "Sets the node's relative share of newly placed streams, until it restarts."},
    {http::kPost, "/admin/nodes/{rest...}", http::kOperator, http::kNoBody, refuse_node_id},
    {http::kPost, "/admin/finalize-upgrade", http::kOperator, kMaxChangeBody,
     typed<post_finalize>(),
     "Switches to the newest storage formats. Returns 503 while an older build would be unable "
     "to read them."},
    {http::kPost, "/admin/believe-clock", http::kOperator, kMaxChangeBody, typed<post_clock>(),
     "Accepts this node's wall clock after a jump, so that streams expire by it."},
    {http::kPost, "/admin/fsck", http::kOperator, kMaxChangeBody, typed<post_fsck>(),
     "Starts a storage check."},
  }};
  // clang-format on
}

}  // namespace drivers
