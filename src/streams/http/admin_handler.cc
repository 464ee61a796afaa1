#include "streams/http/admin_handler.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "base/core/encoding/number.h"
#include "base/core/encoding/percent.h"
#include "base/core/json/json_reader.h"
#include "base/http/target.h"
#include "base/ports/concurrency.h"
#include "streams/model/balance/node_status.h"
#include "streams/protocol/http/answer.h"
#include "streams/protocol/http/offset_text.h"
#include "streams/protocol/http/target.h"

namespace drivers {
namespace {

namespace asio = boost::asio;
using Json = nlohmann::ordered_json;
constexpr std::string_view kStreams = "/admin/streams/";
constexpr std::string_view kNodes = "/admin/nodes/";
constexpr std::string_view kFinalize = "/admin/finalize-upgrade";
constexpr std::string_view kBelieve = "/admin/believe-clock";
constexpr std::string_view kFsck = "/admin/fsck";
constexpr std::uint32_t kMostId = ~std::uint32_t{0};
constexpr std::uint32_t kMostSlots = 1'000'000;
/// The logic thread parses these bodies. The longest value in a valid one is a stream's name.
constexpr std::size_t kMaxAdminBodyBytes = 1 << 20;

std::optional<std::uint32_t> number_in(const Json& object, const char* name, std::uint32_t most) {
  const auto found = object.find(name);
  if (found == object.end() || !found->is_number_unsigned()) return std::nullopt;
  const auto value = found->get<std::uint64_t>();
  return value <= most ? std::optional(static_cast<std::uint32_t>(value)) : std::nullopt;
}

unsigned status_of(core::Errc code) {
  if (code == core::Errc::not_found) return 404;
  if (code == core::Errc::conflict) return 409;
  return code == core::Errc::invalid ? 400 : 503;
}

core::HttpResponse text_answer(unsigned status, std::string_view type, std::string text) {
  core::HttpResponse response = durable::answer(status);
  response.headers.add("Content-Type", type);
  response.headers.add("Cache-Control", "no-store");
  response.body.emplace_back(std::move(text));
  return response;
}

core::HttpResponse json_answer(unsigned status, const Json& json) {
  return text_answer(status, "application/json",
                     json.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n");
}

core::HttpResponse error_answer(unsigned status, std::string_view code, std::string message) {
  return json_answer(status, Json{{"error", code}, {"message", std::move(message)}});
}

Json id_or_null(const std::optional<core::NodeId>& node) {
  return node ? Json(core::raw(*node)) : Json(nullptr);
}

core::HttpResponse ready_answer(const Readiness& ready) {
  Json json{{"ready", ready.ready}, {"fenced", ready.fenced}};
  if (!ready.reason.empty()) json["reason"] = ready.reason;
  return json_answer(ready.ready ? 200 : 503, json);
}

Json cluster_json(const ClusterFacts& facts, const std::vector<std::string>& warnings) {
  return Json{{"cluster_id", facts.cluster_id},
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

Json nodes_json(const std::vector<NodeFacts>& nodes, const std::vector<std::string>& warnings) {
  Json list = Json::array();
  for (const NodeFacts& node : nodes) {
    list.push_back(Json{{"id", core::raw(node.id)},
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
  Json json{{"nodes", std::move(list)}};
  // An empty list would put a line above the table that `admin nodes` prints.
  if (!warnings.empty()) json["warnings"] = warnings;
  return json;
}

Json failovers_json(const std::vector<FailoverFacts>& failovers) {
  const auto number_or_null = [](const std::optional<std::uint64_t>& number) {
    return number ? Json(*number) : Json(nullptr);
  };
  Json list = Json::array();
  for (const FailoverFacts& one : failovers) {
    list.push_back(Json{{"node", core::raw(one.of.node)},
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
  return Json{{"failovers", std::move(list)}};
}

core::HttpResponse topics_answer(const std::vector<TopicFacts>& topics, std::size_t limit) {
  Json list = Json::array();
  for (const TopicFacts& one : topics) {
    list.push_back(
        Json{{"name", one.name}, {"partitions", one.partitions}, {"records", one.records}});
  }
  Json answer{{"topics", std::move(list)}};
  if (topics.size() >= limit) answer["next_start_after"] = topics.back().first;
  return json_answer(200, answer);
}

Json fsck_json(const FsckFacts& facts) {
  return Json{{"running", facts.is_running},     {"ended_at_ms", facts.ended_at_ms},
              {"entries", facts.counts.entries}, {"records", facts.counts.records},
              {"objects", facts.counts.objects}, {"bytes", facts.counts.bytes},
              {"damaged", facts.counts.damaged}, {"findings", facts.findings},
              {"failure", facts.failure}};
}

Json loss_or_null(const std::optional<stream::Loss>& loss) {
  if (!loss) return nullptr;
  return Json{{"from_offset", durable::offset_text(loss->offset)},
              {"node", core::raw(loss->life.node)},
              {"epoch", core::raw(loss->life.epoch)},
              {"at_ms", loss->at_ms}};
}

Json lost_ranges_json(const std::vector<stream::OffsetRange>& ranges) {
  Json list = Json::array();
  for (const stream::OffsetRange& range : ranges) {
    list.push_back(Json{{"lost_from", durable::offset_text(range.base)},
                        {"continue_at", durable::offset_text(range.end)}});
  }
  return list;
}

core::HttpResponse stream_answer(const std::optional<StreamPlace>& place, const std::string& name) {
  if (!place) return error_answer(404, "not_found", fmt::format("there is no stream '{}'", name));
  return json_answer(200, Json{{"name", place->name},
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
                               {"lost_ranges", lost_ranges_json(place->lost_ranges)}});
}

/// What a path takes, as `Allow` says it.
std::string_view methods_of(std::string_view path) {
  if (path == kFsck) return "GET, HEAD, POST";
  const bool is_change = path == "/admin/transfer" || path == kFinalize || path == kBelieve ||
                         path.starts_with(kNodes);
  return is_change ? "POST" : "GET, HEAD";
}

}  // namespace

ports::Task<void> AdminHandler::handle(ports::HttpExchange& exchange) {
  const core::HttpRequest& request = exchange.request();
  const std::string path(http::split_target(request.target).path);
  const std::string_view allowed = methods_of(path);
  const bool is_post = request.method == core::HttpMethod::post;
  const bool is_get =
      request.method == core::HttpMethod::get || request.method == core::HttpMethod::head;
  const bool is_taken =
      (is_post && allowed.ends_with("POST")) || (is_get && allowed.starts_with("GET"));
  if (!is_taken) {
    core::HttpResponse response = error_answer(
        405, "method_not_allowed", fmt::format("{} allows only these methods: {}", path, allowed));
    response.headers.add("Allow", allowed);
    co_return exchange.respond(std::move(response));
  }
  if (path == "/health") {  // Not on the logic thread: the process is up, whatever keeps that busy.
    co_return exchange.respond(json_answer(200, Json{{"status", "up"}}));
  }
  std::string query(http::split_target(request.target).query);
  auto answering = is_post ? change(path, request.body) : answer(path, std::move(query));
  auto response = co_await ports::run_on(logic_, std::move(answering));
  exchange.respond(std::move(response));
}

/// On the logic thread.
ports::Task<core::HttpResponse> AdminHandler::change(std::string path, std::string body) {
  core::NodeId node{};
  if (path.starts_with(kNodes)) {
    const auto id = core::parse_number<std::uint32_t>(std::string_view(path).substr(kNodes.size()));
    if (!id) co_return error_answer(404, "not_found", path + " does not end in a numeric node ID");
    node = static_cast<core::NodeId>(*id);
  }
  const auto parsed = core::read_json_body(body, kMaxAdminBodyBytes);
  if (!parsed) co_return error_answer(400, "invalid", parsed.error().context);
  const Json& asked = *parsed;
  core::Result<void> done;
  if (path == kFsck) {
    service_.begin_fsck();
    co_return json_answer(200, fsck_json(service_.fsck()));
  }
  if (path == kBelieve) {
    const core::WallMs doubted = service_.believe_clock();
    co_return json_answer(200, Json{{"done", true}, {"was_doubted_by_ms", doubted}});
  }
  if (path == kFinalize) {
    const auto level = co_await service_.finalize_upgrade();
    if (level) co_return json_answer(200, Json{{"done", true}, {"format_level", *level}});
    done = tl::unexpected<core::Error>(level.error());
  } else if (path == "/admin/transfer") {
    const auto to = number_in(asked, "to_node", kMostId);
    const bool is_named = asked.contains("stream") && asked["stream"].is_string();
    if (!is_named || !to) {
      co_return error_answer(
          400, "invalid", R"(the body must be {"stream":NAME,"to_node":ID}, where ID is a number)");
    }
    const Json pin = asked.value("pin", Json(true));
    if (!pin.is_boolean()) co_return error_answer(400, "invalid", R"("pin" must be true or false)");
    std::string name = asked["stream"].get<std::string>();
    name.erase(0, std::min(name.find_first_not_of('/'), name.size()));
    const auto target = static_cast<core::NodeId>(*to);
    done = co_await service_.transfer(std::move(name), target, pin.get<bool>());
  } else {
    const auto slots = number_in(asked, "slots", kMostSlots);
    if (!slots || *slots == 0) {
      co_return error_answer(
          400, "invalid",
          fmt::format(R"(the body must be {{"slots":N}}, where N is from 1 to {})", kMostSlots));
    }
    done = co_await service_.set_slots(node, *slots);
  }
  if (done) co_return json_answer(200, Json{{"done", true}});
  co_return error_answer(status_of(done.error().code), core::name_of(done.error().code),
                         done.error().context);
}

/// On the logic thread.
ports::Task<core::HttpResponse> AdminHandler::answer(std::string path, std::string query) {
  if (path == "/ready") co_return ready_answer(service_.readiness());
  if (path == "/admin/cluster") {
    const ClusterFacts facts = co_await service_.cluster();
    co_return json_answer(200, cluster_json(facts, service_.warnings()));
  }
  if (path == "/admin/nodes") {
    const std::vector<NodeFacts> nodes = co_await service_.nodes();
    co_return json_answer(200, nodes_json(nodes, service_.warnings()));
  }
  if (path == kFsck) co_return json_answer(200, fsck_json(service_.fsck()));
  if (path == "/admin/failovers") co_return json_answer(200, failovers_json(service_.failovers()));
  if (path == "/admin/topics") {
    const auto wanted = durable::parse_list(query);
    if (!wanted) co_return error_answer(400, "invalid", wanted.error().text);
    const std::vector<TopicFacts> topics = co_await service_.topics(*wanted);
    co_return topics_answer(topics, wanted->limit);
  }
  if (path == "/metrics") {
    std::vector<Sample> samples = service_.samples();
    for (Sample& sample : samples_of(metrics_)) samples.push_back(std::move(sample));
    co_return text_answer(200, "text/plain; version=0.0.4; charset=utf-8", metrics_text(samples));
  }
  if (path.starts_with(kStreams) && path.size() > kStreams.size()) {
    auto name = core::percent_decode(std::string_view(path).substr(kStreams.size()));
    if (!name)
      co_return error_answer(400, "invalid",
                             fmt::format("path '{}' has invalid percent-encoding", path));
    name->erase(0, std::min(name->find_first_not_of('/'), name->size()));
    co_return stream_answer(service_.stream(*name), *name);
  }
  co_return error_answer(404, "not_found", fmt::format("path {} does not exist", path));
}

}  // namespace drivers
