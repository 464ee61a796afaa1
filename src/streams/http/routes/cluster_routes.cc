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
#include "streams/model/balance/node_status.h"
#include "streams/protocol/http/offset_text.h"

namespace drivers {
namespace {

constexpr std::uint32_t kMaxNodeId = ~std::uint32_t{0};
constexpr std::uint32_t kMaxSlots = 1'000'000;
/// The longest value in a valid body is a stream's name.
constexpr std::size_t kMaxChangeBody = 1 << 20;

AdminJson id_or_null(const std::optional<core::NodeId>& node) {
  return node ? AdminJson(core::raw(*node)) : AdminJson(nullptr);
}

ports::Task<core::HttpResponse> ready_response(AdminParts& parts) {
  const Readiness ready = parts.service->readiness();
  AdminJson json{{"ready", ready.ready}, {"fenced", ready.fenced}};
  if (!ready.reason.empty()) json["reason"] = ready.reason;
  co_return json_answer(ready.ready ? 200 : 503, json);
}

AdminJson cluster_json(const ClusterFacts& facts, const std::vector<std::string>& warnings) {
  return AdminJson{{"cluster_id", facts.cluster_id},
                   {"node_id", core::raw(facts.life.node)},
                   {"node_epoch", core::raw(facts.life.epoch)},
                   {"applied_index", core::raw(facts.applied)},
                   {"lease_holder", id_or_null(facts.lease_holder)},
                   {"nodes", facts.nodes},
                   {"streams", facts.streams},
                   {"objects", facts.objects},
                   {"object_bytes", facts.object_bytes},
                   {"pending_transfers", facts.pending_transfers},
                   {"backlog_records", facts.backlog_records},
                   {"backlog_bytes", facts.backlog_bytes},
                   {"damage", facts.damage},
                   {"format_level", facts.format_level},
                   {"kafka", facts.has_kafka},
                   {"clock_doubted_ms", facts.clock_doubted_ms},
                   {"warnings", warnings}};
}

AdminJson nodes_json(const std::vector<NodeFacts>& nodes,
                     const std::vector<std::string>& warnings) {
  AdminJson list = AdminJson::array();
  for (const NodeFacts& node : nodes) {
    list.push_back(AdminJson{{"id", core::raw(node.id)},
                             {"epoch", core::raw(node.epoch)},
                             {"address", node.address},
                             {"slots", node.slots},
                             {"streams", node.streams},
                             {"open_streams", node.open_streams},
                             {"heartbeats", node.heartbeats},
                             {"fenced", node.fenced},
                             {"local", node.local},
                             {"lease_holder", node.lease_holder},
                             {"mode", stream::name_of(node.mode)}});
  }
  AdminJson json{{"nodes", std::move(list)}};
  // An empty list would put a line above the table that `admin nodes` prints.
  if (!warnings.empty()) json["warnings"] = warnings;
  return json;
}

JsonResult get_failovers(AdminParts& parts, JsonRequest& /*request*/) {
  const auto number_or_null = [](const std::optional<std::uint64_t>& number) {
    return number ? AdminJson(*number) : AdminJson(nullptr);
  };
  AdminJson list = AdminJson::array();
  for (const FailoverFacts& one : parts.service->failovers()) {
    list.push_back(AdminJson{{"node", core::raw(one.of.node)},
                             {"epoch", core::raw(one.of.epoch)},
                             {"why", one.why},
                             {"at_ms", one.at_ms},
                             {"replayed_after_ms", number_or_null(one.replayed_ms)},
                             {"stored_after_ms", number_or_null(one.stored_ms)},
                             {"released_after_ms", number_or_null(one.released_ms)},
                             {"wal_records", one.wal_records},
                             {"wal_bytes", one.wal_bytes},
                             {"open_streams", one.streams},
                             {"placed_streams", one.placed},
                             {"failure", one.failure}});
  }
  return AdminJson{{"failovers", std::move(list)}};
}

AdminJson topics_json(const std::vector<TopicFacts>& topics, std::size_t limit) {
  AdminJson list = AdminJson::array();
  for (const TopicFacts& one : topics) {
    list.push_back(
        AdminJson{{"name", one.name}, {"partitions", one.partitions}, {"records", one.records}});
  }
  AdminJson answer{{"topics", std::move(list)}};
  if (topics.size() >= limit) answer["next_start_after"] = topics.back().first;
  return answer;
}

JsonResult get_fsck(AdminParts& parts, JsonRequest& /*request*/) {
  const FsckFacts facts = parts.service->fsck();
  return AdminJson{{"running", facts.is_running},     {"ended_at_ms", facts.ended_at_ms},
                   {"entries", facts.counts.entries}, {"records", facts.counts.records},
                   {"objects", facts.counts.objects}, {"bytes", facts.counts.bytes},
                   {"damaged", facts.counts.damaged}, {"findings", facts.findings},
                   {"failure", facts.failure}};
}

AdminJson loss_or_null(const std::optional<stream::Loss>& loss) {
  if (!loss) return nullptr;
  return AdminJson{{"from_offset", durable::offset_text(loss->offset)},
                   {"node", core::raw(loss->life.node)},
                   {"epoch", core::raw(loss->life.epoch)},
                   {"at_ms", loss->at_ms}};
}

AdminJson lost_ranges_json(const std::vector<stream::OffsetRange>& ranges) {
  AdminJson list = AdminJson::array();
  for (const stream::OffsetRange& range : ranges) {
    list.push_back(AdminJson{{"lost_from", durable::offset_text(range.base)},
                             {"continue_at", durable::offset_text(range.end)}});
  }
  return list;
}

JsonResult get_stream(AdminParts& parts, JsonRequest& request) {
  const std::string name = bare_stream_name(request.parameters[0]);
  const std::optional<StreamPlace> place = parts.service->stream(name);
  if (!place)
    return core::fail(core::Errc::not_found, fmt::format("there is no stream '{}'", name));
  return AdminJson{{"name", place->name},
                   {"id", core::raw(place->id)},
                   {"owner", core::raw(place->owner)},
                   {"state", place->state},
                   {"epoch", core::raw(place->epoch)},
                   {"start_offset", durable::offset_text(place->start)},
                   {"end_offset", durable::offset_text(place->end)},
                   {"closed", place->ended},
                   {"content_type", place->content_type},
                   {"pending_transfer", id_or_null(place->transfer_to)},
                   {"loss", loss_or_null(place->loss)},
                   {"pinned_to", id_or_null(place->pinned_to)},
                   {"lost_ranges", lost_ranges_json(place->lost_ranges)}};
}

/// Does not use the logic thread, so that it responds even while that thread is busy.
ports::Task<void> get_health(AdminParts& /*parts*/, RouteCall call) {
  const AdminJson health{{"status", "up"}};
  co_return call.respond(health);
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

JsonTask get_cluster(AdminParts& parts, JsonRequest& /*request*/) {
  const ClusterFacts facts = co_await parts.service->cluster();
  co_return cluster_json(facts, parts.service->warnings());
}

JsonTask get_nodes(AdminParts& parts, JsonRequest& /*request*/) {
  const std::vector<NodeFacts> nodes = co_await parts.service->nodes();
  co_return nodes_json(nodes, parts.service->warnings());
}

JsonTask get_topics(AdminParts& parts, JsonRequest& request) {
  const auto wanted = durable::parse_list(request.query);
  if (!wanted) co_return core::fail(core::Errc::invalid, wanted.error().text);
  const std::vector<TopicFacts> topics = co_await parts.service->topics(*wanted);
  co_return topics_json(topics, wanted->limit);
}

std::optional<std::uint32_t> number_in(const AdminJson& object, const char* name,
                                       std::uint32_t max) {
  const auto found = object.find(name);
  if (found == object.end() || !found->is_number_unsigned()) return std::nullopt;
  const auto value = found->get<std::uint64_t>();
  return value <= max ? std::optional(static_cast<std::uint32_t>(value)) : std::nullopt;
}

JsonTask post_transfer(AdminParts& parts, JsonRequest& request) {
  AdminJson& body = request.body;
  const auto to = number_in(body, "to_node", kMaxNodeId);
  if (!body["stream"].is_string() || !to) {
    co_return body_must_be(R"({"stream":NAME,"to_node":ID}, where ID is a number)");
  }
  const AdminJson pin = body.value("pin", AdminJson(true));
  if (!pin.is_boolean())
    co_return core::fail(core::Errc::invalid, R"("pin" must be true or false)");
  std::string name = bare_stream_name(body["stream"].get<std::string>());
  const core::NodeId target{*to};
  co_return done_json(co_await parts.service->transfer(std::move(name), target, pin.get<bool>()));
}

JsonTask post_slots(AdminParts& parts, JsonRequest& request) {
  const auto id = core::parse_number<std::uint32_t>(request.parameters[0]);
  if (!id) co_return core::fail(core::Errc::not_found, "there is no node " + request.parameters[0]);
  const auto slots = number_in(request.body, "slots", kMaxSlots);
  if (!slots || *slots == 0) {
    co_return body_must_be(fmt::format(R"({{"slots":N}}, where N is from 1 to {})", kMaxSlots));
  }
  const core::NodeId node{*id};
  co_return done_json(co_await parts.service->set_slots(node, *slots));
}

ports::Task<void> refuse_node_id(AdminParts& /*parts*/, RouteCall call) {
  const core::Error error{core::Errc::not_found,
                          fmt::format("{} does not end in a numeric node ID", call.target.path)};
  co_return call.fail(error);
}

JsonTask post_finalize(AdminParts& parts, JsonRequest& /*request*/) {
  CO_TRY(const std::uint32_t level, co_await parts.service->finalize_upgrade());
  AdminJson reply{{"done", true}, {"format_level", level}};
  co_return reply;
}

JsonResult post_clock(AdminParts& parts, JsonRequest& /*request*/) {
  return AdminJson{{"done", true}, {"was_doubted_by_ms", parts.service->believe_clock()}};
}

JsonResult post_fsck(AdminParts& parts, JsonRequest& request) {
  parts.service->begin_fsck();
  return get_fsck(parts, request);
}

}  // namespace

AdminSection status_section() {
  // clang-format off
  return {"Status", {
    {http::kRead, "/health", http::kPublic, http::kNoBody, get_health,
     "Returns 200 while the process runs.", {.response = "{status:'up'}"}},
    {http::kRead, "/ready", http::kPublic, http::kNoBody, get_ready,
     "Returns 503 with a `reason` if the node is stopping or fenced. Storage outages do not "
     "affect readiness.",
     {.response = "{ready:bool, fenced:bool, reason?:str}", .statuses = "200 503"}},
    {http::kRead, "/metrics", http::kViewer, http::kNoBody, get_metrics,
     "Returns the metrics in the Prometheus text format.", {.response = "@text/plain"}},
    {http::kRead, "/admin/openapi.json", http::kViewer, http::kNoBody, get_openapi,
     "Returns the OpenAPI 3.1 document of this API.", {.response = "{}"}},
    {http::kRead, "/admin/cluster", http::kViewer, http::kNoBody, get_cluster,
     "Returns the status of the cluster and of this node.",
     {.response = R"({cluster_id:str, node_id:int, node_epoch:int, applied_index:int,
        lease_holder:int|null, nodes:int, streams:int, objects:int, object_bytes:int,
        pending_transfers:int, backlog_records:int, backlog_bytes:int, damage:[str],
        format_level:int, kafka:bool, clock_doubted_ms:int, warnings:[str]})"}},
    {http::kRead, "/admin/nodes", http::kViewer, http::kNoBody, get_nodes,
     "Lists the nodes that have not been removed.",
     {.response = R"({nodes:[{id:int, epoch:int, address:str, slots:int, streams:int,
        open_streams:int, heartbeats:int, fenced:bool, local:bool, lease_holder:bool,
        mode:'active'|'draining'}], warnings?:[str]})"}},
    {http::kRead, "/admin/streams/{name...}", http::kViewer, http::kNoBody, get_stream,
     "Returns a stream's owner, offsets and lost records.",
     {.response = R"({name:str, id:int, owner:int, state:'open'|'closed'|'deleted', epoch:int,
        start_offset:str, end_offset:str, closed:bool, content_type:str, pending_transfer:int|null,
        loss:{from_offset:str, node:int, epoch:int, at_ms:int}|null, pinned_to:int|null,
        lost_ranges:[{lost_from:str, continue_at:str}]})"}},
    {http::kRead, "/admin/failovers", http::kViewer, http::kNoBody, get_failovers,
     "Lists the recent failovers that this node has run since it started.",
     {.response = R"({failovers:[{node:int, epoch:int, why:str, at_ms:int,
        replayed_after_ms:int|null, stored_after_ms:int|null, released_after_ms:int|null,
        wal_records:int, wal_bytes:int, open_streams:int, placed_streams:int, failure:str}]})"}},
    {http::kRead, "/admin/fsck", http::kViewer, http::kNoBody, get_fsck,
     "Returns the latest storage check.", {.response = "StorageCheck"}},
    {http::kRead, "/admin/topics", http::kViewer, http::kNoBody, get_topics,
     "Lists the Kafka topics, paged like a stream listing.",
     {.query = "{prefix?:str, start_after?:str, limit?:1..10000}",
      .response = "{topics:[{name:str, partitions:int, records:int}], next_start_after?:str}"}},
  }};
  // clang-format on
}

AdminSection change_section() {
  // clang-format off
  return {"Changes", {
    {http::kPost, "/admin/transfer", http::kOperator, kMaxChangeBody, post_transfer,
     "Starts moving a stream, and pins it unless `pin` is false. The move is complete when the "
     "stream's `pending_transfer` is null. Returns 409 for a draining target.",
     {.request = "{stream:str, to_node:0..4294967295, pin?:bool}", .response = "{done:bool}"}},
    {http::kPost, "/admin/nodes/{id:int}", http::kOperator, kMaxChangeBody, post_slots,
     "Sets the node's relative share of newly placed streams, until it restarts.",
     {.request = "{slots:1..1000000}", .response = "{done:bool}"}},
    {http::kPost, "/admin/nodes/{rest...}", http::kOperator, http::kNoBody, refuse_node_id},
    {http::kPost, "/admin/finalize-upgrade", http::kOperator, kMaxChangeBody, post_finalize,
     "Switches to the newest storage formats. Returns 503 while an older build would be unable "
     "to read them.",
     {.request = "{}", .response = "{done:bool, format_level:int}"}},
    {http::kPost, "/admin/believe-clock", http::kOperator, kMaxChangeBody, post_clock,
     "Accepts this node's wall clock after a jump, so that streams expire by it.",
     {.request = "{}", .response = "{done:bool, was_doubted_by_ms:int}"}},
    {http::kPost, "/admin/fsck", http::kOperator, kMaxChangeBody, post_fsck,
     "Starts a storage check.", {.request = "{}", .response = "StorageCheck"}},
  }};
  // clang-format on
}

}  // namespace drivers
