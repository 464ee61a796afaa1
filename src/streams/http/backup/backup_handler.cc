#include "streams/http/backup/backup_handler.h"

#include <fmt/format.h>

#include <optional>
#include <string_view>

#include "base/core/encoding/codec.h"
#include "base/core/encoding/crc32c.h"
#include "base/core/encoding/number.h"
#include "base/core/json/json_reader.h"
#include "base/http/target.h"
#include "base/ports/concurrency.h"
#include "streams/http/http_needs.h"
#include "streams/http/json_reply.h"
#include "streams/model/backup/backup_rules.h"
#include "streams/protocol/http/answer.h"

namespace drivers {
namespace backup_routes {
namespace {

using Json = nlohmann::ordered_json;

/// The body of a response: `bytes` if there are any, and otherwise `json`.
struct Payload {
  Json json{};
  std::optional<core::Bytes> bytes{};
};
using Reply = core::Result<Payload>;

// Enough for the longest location with every byte escaped.
constexpr std::size_t kMaxBodyBytes = 8 * stream::kMaxBackupTextBytes;

enum class Action : std::uint8_t { list, begin, renew, snapshot, object, end, scan, upload, apply };

struct Route {
  Action action = Action::list;
  core::Index backup{};
};

/// `rest` is the path after /admin/backups.
std::optional<Route> parse_route(std::string_view rest) {
  if (rest.empty()) return Route{.action = Action::list};
  if (rest == "/begin") return Route{.action = Action::begin};
  if (rest == "/repair/scan") return Route{.action = Action::scan};
  if (rest == "/repair/upload") return Route{.action = Action::upload};
  if (rest == "/repair/apply") return Route{.action = Action::apply};
  const std::size_t slash = rest.find('/', 1);
  if (slash == std::string_view::npos) return std::nullopt;
  const auto number = core::parse_number<std::uint64_t>(rest.substr(1, slash - 1));
  if (!number) return std::nullopt;
  const core::Index backup{*number};
  const std::string_view action = rest.substr(slash + 1);
  if (action == "renew") return Route{Action::renew, backup};
  if (action == "snapshot") return Route{Action::snapshot, backup};
  if (action == "object") return Route{Action::object, backup};
  if (action == "end") return Route{Action::end, backup};
  return std::nullopt;
}

core::Result<std::uint64_t> number_field(const Json& body, const char* name) {
  const auto found = body.find(name);
  if (found != body.end() && found->is_number_unsigned()) return found->get<std::uint64_t>();
  return core::fail(core::Errc::invalid,
                    fmt::format("the body needs the field '{}' with a non-negative integer", name));
}

core::Result<std::string> text_field(const Json& body, const char* name) {
  const auto found = body.find(name);
  if (found != body.end() && found->is_string()) return found->get<std::string>();
  return core::fail(core::Errc::invalid,
                    fmt::format("the body needs the field '{}' with a string", name));
}

core::Result<bool> flag_field(const Json& body, const char* name) {
  const auto found = body.find(name);
  if (found == body.end()) return false;
  if (found->is_boolean()) return found->get<bool>();
  return core::fail(core::Errc::invalid, fmt::format("the field '{}' must be true or false", name));
}

template <class Message>
core::Result<Message> parse_message(const std::string& text) {
  auto message = core::decoded<Message>(text);
  if (message) return message;
  return core::fail(core::Errc::invalid, "malformed body: " + message.error().context);
}

template <class Message>
Reply message_reply(const core::Result<Message>& message) {
  if (!message) return tl::unexpected(message.error());
  return Payload{.bytes = core::Bytes(core::encoded(*message))};
}

core::Result<std::optional<StoredBackup>> parse_stored(const Json& body) {
  const auto completed = body.find("completed");
  if (completed == body.end() || completed->is_null()) return std::optional<StoredBackup>();
  StoredBackup stored;
  TRY(stored.id, text_field(*completed, "id"));
  TRY(stored.bytes, number_field(*completed, "bytes"));
  return std::optional<StoredBackup>(std::move(stored));
}

Reply status_reply(const core::Result<BackupStatus>& status) {
  if (!status) return tl::unexpected(status.error());
  Json pending = Json::array();
  for (const core::NodeId node : status->pending) pending.push_back(core::raw(node));
  Json json{{"backup", core::raw(status->backup)},
            {"state", status->contents ? "ready" : "cutting"},
            {"node", core::raw(status->node)},
            {"began_at_ms", status->began_ms},
            {"renew_within_ms", kBackupRenewal.count()},
            {"pending_nodes", std::move(pending)},
            {"uploads", status->uploads}};
  if (const std::optional<BackupContents>& contents = status->contents) {
    json["snapshot_parts"] = contents->snapshot_parts;
    json["snapshot_bytes"] = contents->snapshot_bytes;
    json["streams"] = contents->streams;
    json["objects"] = contents->objects;
    json["object_bytes"] = contents->object_bytes;
    json["truncated_streams"] = contents->truncated;
  }
  return Payload{.json = std::move(json)};
}

Reply bytes_reply(core::Result<core::Bytes> bytes) {
  if (!bytes) return tl::unexpected(std::move(bytes).error());
  return Payload{.bytes = std::move(*bytes)};
}

Reply done_reply(const core::Result<void>& done) {
  if (!done) return tl::unexpected(done.error());
  return Payload{.json = Json{{"done", true}}};
}

Reply list_reply(const stream::View& view, core::WallMs now_ms) {
  Json running = Json::array();
  for (const auto& [index, backup] : view.backups.running) {
    if (!view.nodes.is_live(backup.coordinator)) continue;
    running.push_back(Json{{"backup", core::raw(index)},
                           {"began_at_ms", backup.began_ms},
                           {"node", core::raw(backup.coordinator.node)}});
  }
  Json completed = Json::array();
  for (auto one = view.backups.completed.rbegin(); one != view.backups.completed.rend(); ++one) {
    completed.push_back(Json{{"id", one->id},
                             {"location", one->location},
                             {"began_at_ms", one->began_ms},
                             {"ended_at_ms", one->ended_ms},
                             {"streams", one->streams},
                             {"bytes", one->bytes}});
  }
  const std::optional<core::WallMs> age_ms = stream::backup_age_ms(view, now_ms);
  Json json{{"running", std::move(running)},
            {"completed", std::move(completed)},
            {"age_ms", age_ms ? Json(*age_ms) : Json(nullptr)}};
  return Payload{.json = std::move(json)};
}

/// The fields of a request. Each action uses some of them.
struct Call {
  Route route;
  std::string location{};
  std::uint64_t part = 0;
  std::uint64_t object = 0;
  std::uint64_t position = 0;
  std::uint64_t length = 0;
  std::optional<StoredBackup> stored{};
  BackupRequester requester{};
  stream::RepairChunk chunk{};
  stream::RepairOrder order{};
};

core::Result<Call> parse_call(Route route, const std::string& text) {
  Call call{.route = route};
  if (route.action == Action::list) return call;
  if (route.action == Action::upload) {
    TRY(call.chunk, parse_message<stream::RepairChunk>(text));
    return call;
  }
  if (route.action == Action::apply) {
    TRY(call.order, parse_message<stream::RepairOrder>(text));
    return call;
  }
  TRY(const Json body, core::read_json_body(text, kMaxBodyBytes));
  if (route.action == Action::begin) {
    TRY(call.location, text_field(body, "location"));
    if (body.contains("run")) {
      TRY(call.requester.run, number_field(body, "run"));
    }
    TRY(call.requester.allows_truncated_streams, flag_field(body, "allow_truncated_streams"));
    TRY(call.requester.skips_unrecovered_wals, flag_field(body, "skip_unrecovered_wals"));
  } else if (route.action == Action::scan) {
    TRY(call.object, number_field(body, "object"));
  } else if (route.action == Action::snapshot) {
    TRY(call.part, number_field(body, "part"));
  } else if (route.action == Action::object) {
    TRY(call.object, number_field(body, "object"));
    TRY(call.position, number_field(body, "position"));
    TRY(call.length, number_field(body, "length"));
  } else if (route.action == Action::end) {
    TRY(call.stored, parse_stored(body));
  }
  return call;
}

/// Runs on the logic thread.
ports::Task<Reply> execute(BackupCoordinator& coordinator, Call call) {
  const Action action = call.route.action;
  const core::Index backup = call.route.backup;
  if (action == Action::list) co_return list_reply(*coordinator.view(), coordinator.now_ms());
  if (action == Action::renew) co_return status_reply(coordinator.renew(backup));
  if (action == Action::snapshot) {
    co_return bytes_reply(coordinator.snapshot_part(backup, call.part));
  }
  if (action == Action::begin) {
    const auto status = co_await coordinator.begin(call.location, call.requester);
    co_return status_reply(status);
  }
  if (action == Action::object) {
    const core::ObjectId object{call.object};
    auto bytes = co_await coordinator.read_object(backup, object, call.position, call.length);
    co_return bytes_reply(std::move(bytes));
  }
  if (action == Action::upload) co_return done_reply(coordinator.repairer().receive(call.chunk));
  if (action == Action::scan) {
    const core::ObjectId from{call.object};
    const auto scan = co_await coordinator.repairer().scan(from);
    co_return message_reply(scan);
  }
  if (action == Action::apply) {
    const auto remaining = co_await coordinator.repairer().apply(call.order);
    co_return message_reply(remaining);
  }
  const auto done = co_await coordinator.end(backup, call.stored);
  co_return done_reply(done);
}

core::HttpResponse error_response(const core::Error& error) {
  switch (error.code) {
    case core::Errc::fenced: return error_reply(410, "backup_failed", error.context);
    case core::Errc::invalid: return error_reply(400, "invalid", error.context);
    case core::Errc::not_found: return error_reply(404, "not_found", error.context);
    case core::Errc::full:
    case core::Errc::conflict: return error_reply(409, "conflict", error.context);
    case core::Errc::corrupt: return error_reply(500, "corrupt", error.context);
    default: return error_reply(503, "unavailable", error.context);
  }
}

core::HttpResponse response_of(const Reply& reply) {
  if (!reply) return error_response(reply.error());
  if (!reply->bytes) return json_reply(200, reply->json);
  const core::Bytes& bytes = *reply->bytes;
  core::HttpResponse response = durable::answer(200);
  response.headers.add("Content-Type", "application/octet-stream");
  response.headers.add("Cache-Control", "no-store");
  response.headers.add("Clouduler-Crc32c", std::to_string(core::crc32c(bytes.view())));
  response.body.push_back(bytes);
  return response;
}

/// Returns the refusal of a request whose path or method is wrong.
std::optional<core::HttpResponse> refusal_of(const std::optional<Route>& route,
                                             core::HttpMethod method, std::string_view path) {
  if (!route) return error_reply(404, "not_found", fmt::format("path {} does not exist", path));
  const bool is_read = method == core::HttpMethod::get || method == core::HttpMethod::head;
  const bool is_list = route->action == Action::list;
  if (is_list ? is_read : method == core::HttpMethod::post) return std::nullopt;
  const std::string_view allowed = is_list ? "GET, HEAD" : "POST";
  core::HttpResponse response = error_reply(
      405, "method_not_allowed", fmt::format("{} allows only these methods: {}", path, allowed));
  response.headers.add("Allow", allowed);
  return response;
}

}  // namespace
}  // namespace backup_routes

ports::Task<void> BackupHandler::handle(ports::HttpExchange& exchange) {
  namespace routes = backup_routes;
  const core::HttpRequest& request = exchange.request();
  const std::string_view path = http::split_target(request.target).path;
  if (path != kAdminBackups && !is_backup_session_path(path)) {
    co_return co_await next_.handle(exchange);
  }
  const auto route = routes::parse_route(path.substr(kAdminBackups.size()));
  auto refusal = routes::refusal_of(route, request.method, path);
  if (refusal) co_return exchange.respond(std::move(*refusal));
  auto call = routes::parse_call(*route, request.body);
  if (!call) co_return exchange.respond(routes::error_response(call.error()));
  auto executing = routes::execute(coordinator_, std::move(*call));
  const routes::Reply reply = co_await ports::run_on(logic_, std::move(executing));
  exchange.respond(routes::response_of(reply));
}

}  // namespace drivers
