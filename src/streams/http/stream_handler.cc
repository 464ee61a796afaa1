#include "streams/http/stream_handler.h"

#include <boost/asio/post.hpp>
#include <optional>
#include <type_traits>
#include <utility>

#include "base/drivers/router/router.h"
#include "base/ports/concurrency.h"
#include "streams/http/catch_up.h"
#include "streams/http/legacy_name.h"
#include "streams/http/live_reads.h"
#include "streams/http/routes/node_reports.h"
#include "streams/protocol/http/answer.h"
#include "streams/protocol/http/append.h"
#include "streams/protocol/http/create.h"
#include "streams/protocol/http/list.h"
#include "streams/protocol/http/precondition.h"
#include "streams/protocol/http/read.h"
#include "streams/protocol/http/stored_name.h"

namespace drivers {
namespace {

namespace asio = boost::asio;
using core::HttpMethod;

constexpr std::string_view kStreamMethods = "GET, HEAD, PUT, POST, DELETE, OPTIONS";

/// Bodies from this size on are framed aside. A million small messages take a network thread longer
/// than others should wait, and the change of threads costs less than the transfer did.
constexpr std::size_t kLargeBody = 128 * 1024;

ports::Task<durable::Parsed<stream::AppendRequest>> parse_large(std::string name,
                                                                const core::HttpRequest& request,
                                                                core::WallMs now) {
  durable::BodyFramer framer;
  co_return durable::parse_append(std::move(name), request, framer, now);
}

ports::Task<stream::CreateRequest> add_large(stream::CreateRequest create, std::string_view body) {
  durable::BodyFramer framer;
  durable::add_content(create, body, framer);
  co_return create;
}

/// The response to a deletion or trim whose If-Match does not hold.
ports::Task<std::optional<core::HttpResponse>> refuse_if_stale(ServeThread& thread,
                                                               const core::HttpRequest& request,
                                                               std::string name) {
  const auto tags = durable::if_match_of(request.fields);
  if (!tags) co_return std::nullopt;
  const auto facts = co_await thread.on_logic(thread.service().facts(std::move(name)));
  if (!facts) co_return durable::answer_error(facts.error(), request.target);
  if (facts->deleted || durable::names_current_state(*tags, *facts)) co_return std::nullopt;
  co_return durable::answer_precondition_failed(facts->tail);
}

void finish(ServeThread& thread, ports::HttpExchange& exchange, core::HttpResponse response) {
  thread.metrics.count_request(exchange.request().method, response.status);
  exchange.respond(std::move(response));
}

/// Returns the stored name of the request's stream, which is empty for a listing, or the refusal of
/// a request with a wrong path or method.
tl::expected<std::string, core::HttpResponse> name_in(const ServeThread& thread, HttpMethod method,
                                                      const http::Target& target) {
  if (method == HttpMethod::options) return {};
  if (thread.options.roots.is_root(target.path)) {
    if (method == HttpMethod::get) return {};
    return tl::unexpected(durable::answer_method("GET, OPTIONS"));
  }
  auto name = thread.options.roots.parse_stream_name(target.path);
  if (!name) return tl::unexpected(durable::answer_refusal(name.error()));
  name = durable::stored_name(std::move(*name));
  if (durable::is_reserved(*name)) return tl::unexpected(answer_reserved());
  if (method == HttpMethod::other) {
    return tl::unexpected(durable::answer_method(kStreamMethods));
  }
  return std::move(*name);
}

ports::Task<void> read_stream(ServeThread& thread, const RouteCall& call, std::string name) {
  ports::HttpExchange& exchange = call.exchange;
  auto query = durable::parse_read(call.target.query, exchange.request().fields);
  if (!query) {
    finish(thread, exchange, durable::answer_refusal(query.error()));
  } else if (query->live == durable::Live::sse) {
    const unsigned status =
        co_await stream_events(thread, exchange, std::move(name), std::move(*query));
    thread.metrics.count_request(HttpMethod::get, status);
  } else if (query->live == durable::Live::long_poll) {
    auto response = co_await long_poll(thread, exchange, std::move(name), std::move(*query));
    finish(thread, exchange, std::move(response));
  } else {
    const unsigned status = co_await catch_up(thread, exchange, std::move(name), std::move(*query));
    thread.metrics.count_request(HttpMethod::get, status);
  }
}

ports::Task<core::HttpResponse> refuse_for_topic(ServeThread& thread, std::string name,
                                                 std::size_t bytes) {
  const auto ask = [](const ServeOptions& options, std::string of,
                      std::size_t size) -> ports::Task<durable::Refusal> {
    co_return options.topic_refusal
        ? options.topic_refusal(of, size)
        : durable::Refusal{
              400, "the configuration of the stream's Kafka topic does not allow this append"};
  };
  auto asking = ask(thread.options, std::move(name), bytes);
  const durable::Refusal refusal = co_await thread.on_logic(std::move(asking));
  co_return durable::answer_refusal(refusal);
}

ports::Task<core::HttpResponse> trim_stream(ServeThread& thread, std::string name,
                                            core::Offset before, std::string_view target) {
  const auto status = co_await thread.on_logic(thread.service().trim(std::move(name), before));
  if (!status) co_return durable::answer_error(status.error(), target);
  switch (*status) {
    case TrimStatus::done: co_return durable::answer(204);
    case TrimStatus::deleted: co_return durable::answer_text(410, "the stream was deleted");
    case TrimStatus::beyond_tail:
      co_return durable::answer_text(400, "trim_before is beyond the stream's tail");
    default: co_return durable::answer_text(404, "the stream does not exist");
  }
}

ports::Task<core::HttpResponse> append_or_trim(ServeThread& thread, const RouteCall& call,
                                               std::string name) {
  const core::HttpRequest& request = call.exchange.request();
  const auto before = durable::parse_trim(call.target.query, request);
  if (!before) co_return durable::answer_refusal(before.error());
  if (*before) {
    auto refusal = co_await refuse_if_stale(thread, request, name);
    if (refusal) co_return std::move(*refusal);
    co_return co_await trim_stream(thread, std::move(name), **before, request.target);
  }
  const bool is_large = thread.options.aside && request.body.size() >= kLargeBody;
  durable::Parsed<stream::AppendRequest> append;
  if (is_large) {
    auto parsing = parse_large(std::move(name), request, thread.clock.wall_now());
    append = co_await ports::run_on(*thread.options.aside, std::move(parsing));
  } else {
    append =
        durable::parse_append(std::move(name), request, thread.framer, thread.clock.wall_now());
  }
  if (!append) co_return durable::answer_refusal(append.error());
  if (const auto tags = durable::if_match_of(request.fields)) {
    const auto facts = co_await thread.on_logic(thread.service().facts(append->name));
    if (!facts) co_return durable::answer_error(facts.error(), request.target);
    // The engine decides even about a stale tag, because the request may be a producer's retry.
    const bool is_current = durable::names_current_state(*tags, *facts);
    append->expected_version = {is_current ? facts->id : core::StreamId{}, facts->tail};
  }
  const durable::AppendEcho echo = durable::echo_of(*append);
  const std::size_t bytes = append->batch.bytes.size();
  const auto reply = co_await thread.on_logic(thread.service().append(std::move(*append)));
  if (!reply) co_return durable::answer_error(reply.error(), request.target);
  if (reply->status == stream::AppendStatus::invalid_body && echo.invalid_body.empty()) {
    auto same = thread.options.roots.parse_stream_name(call.target.path);
    co_return co_await refuse_for_topic(thread, std::move(*same), bytes);
  }
  co_return durable::answer_append(echo, *reply);
}

ports::Task<core::HttpResponse> create_stream(ServeThread& thread, const RouteCall& call,
                                              std::string name) {
  const core::HttpRequest& request = call.exchange.request();
  auto create = durable::parse_create(std::move(name), request, thread.clock.wall_now(),
                                      thread.options.roots);
  if (!create) co_return durable::answer_refusal(create.error());
  if (durable::needs_source_type(*create, request)) {
    const auto source = co_await thread.on_logic(thread.service().facts(create->fork->source));
    if (!source) co_return durable::answer_error(source.error(), request.target);
    create->config.content_type = source->config.content_type;
  }
  if (thread.options.aside && request.body.size() >= kLargeBody) {
    auto adding = add_large(std::move(*create), request.body);
    create = co_await ports::run_on(*thread.options.aside, std::move(adding));
  } else {
    durable::add_content(*create, request.body, thread.framer);
  }
  const bool is_good = create->invalid_body.empty();
  const std::size_t bytes = create->content.bytes.size();
  const auto reply = co_await thread.on_logic(thread.service().create(std::move(*create)));
  if (!reply)
    co_return durable::answer_error(reply.error(), durable::placed_target(request.target));
  if (reply->status == stream::CreateStatus::invalid_body && is_good) {
    auto same = thread.options.roots.parse_stream_name(call.target.path);
    co_return co_await refuse_for_topic(thread, std::move(*same), bytes);
  }
  co_return durable::answer_create(*reply, durable::location_of(call.target.path, request.fields));
}

ports::Task<core::HttpResponse> describe_stream(ServeThread& thread, const RouteCall& call,
                                                std::string name) {
  const core::HttpRequest& request = call.exchange.request();
  const auto query = durable::parse_read(call.target.query, request.fields);
  if (!query) co_return durable::answer_refusal(query.error());
  const auto facts = co_await thread.on_logic(thread.service().facts(std::move(name)));
  if (!facts) co_return durable::answer_error(facts.error(), request.target);
  co_return durable::answer_facts(*query, *facts);
}

ports::Task<core::HttpResponse> delete_stream(ServeThread& thread, const RouteCall& call,
                                              std::string name) {
  const core::HttpRequest& request = call.exchange.request();
  auto refusal = co_await refuse_if_stale(thread, request, name);
  if (refusal) co_return std::move(*refusal);
  const auto status = co_await thread.on_logic(thread.service().remove(std::move(name)));
  if (!status) co_return durable::answer_error(status.error(), request.target);
  switch (*status) {
    case DeleteStatus::done: co_return durable::answer(204);
    case DeleteStatus::deleted: co_return durable::answer_text(410, "the stream was deleted");
    default: co_return durable::answer_text(404, "the stream does not exist");
  }
}

ports::Task<core::HttpResponse> list_streams(ServeThread& thread, const RouteCall& call,
                                             std::string /*name*/) {
  const auto wanted = durable::parse_list(call.target.query);
  if (!wanted) co_return durable::answer_refusal(wanted.error());
  ListRequest request;
  request.prefix = durable::stored_prefix(wanted->prefix);
  request.start_after = durable::stored_name(wanted->start_after);
  request.limit = wanted->limit;
  auto listed = co_await thread.on_logic(thread.service().list(std::move(request)));
  if (!listed) co_return durable::answer_error(listed.error(), call.exchange.request().target);
  std::vector<durable::ListItem> items;
  for (ListedStream& one : *listed) items.push_back({std::move(one.name), std::move(one.facts)});
  co_return durable::answer_list(*wanted, items);
}

ports::Task<std::optional<core::HttpResponse>> judge_append(ServeThread& thread,
                                                            const core::HttpRequest& request,
                                                            std::string name) {
  const auto head = durable::parse_append_head(name, request, thread.clock.wall_now());
  if (!head) co_return durable::answer_refusal(head.error());
  const auto facts = co_await thread.on_logic(thread.service().facts(std::move(name)));
  if (!facts) co_return durable::answer_error(facts.error(), request.target);
  const auto reply = durable::judge_append_head(*head, *facts);
  if (!reply) co_return std::nullopt;
  co_return durable::answer_append(durable::AppendEcho(), *reply);
}

/// Resolves the stream's name and runs an operation, which returns its response or sends it itself.
template <auto kOperation>
ports::Task<void> named(ServeThread& thread, RouteCall call) {
  const core::HttpRequest& request = call.exchange.request();
  auto name = name_in(thread, request.method, call.target);
  if (!name) co_return finish(thread, call.exchange, std::move(name.error()));
  if (durable::is_legacy_name(*name)) {
    auto refusal = co_await refuse_unless_stored(thread, *name, request.target);
    if (refusal) co_return finish(thread, call.exchange, std::move(*refusal));
  }
  auto operation = kOperation(thread, call, std::move(*name));
  if constexpr (std::is_same_v<decltype(operation), ports::Task<void>>) {
    co_await std::move(operation);
  } else {
    auto response = co_await std::move(operation);
    finish(thread, call.exchange, std::move(response));
  }
}

ports::Task<void> refuse_method(ServeThread& thread, RouteCall call) {
  auto name = name_in(thread, HttpMethod::other, call.target);
  co_return finish(thread, call.exchange, std::move(name.error()));
}

ports::Task<void> stream_preflight(ServeThread& thread, RouteCall call) {
  const auto wanted = call.exchange.request().fields.find("Access-Control-Request-Headers");
  co_return finish(thread, call.exchange, durable::answer_options(wanted.value_or("")));
}

/// Stands for the path of any stream when a row is looked up.
constexpr std::string_view kAnyStreamPath = "/v1/stream/name";

/// The path of a report never leads to a stream, because its grant does not cover one.
ports::Task<void> refuse_reserved(ServeThread& thread, RouteCall call) {
  co_return finish(thread, call.exchange, answer_reserved());
}

ports::Task<void> get_groups(ServeThread& thread, RouteCall call) {
  const ServeOptions& options = thread.options;
  if (options.groups == nullptr) {
    const bool is_preflight = call.exchange.request().method == HttpMethod::options;
    const auto respond = is_preflight ? stream_preflight : refuse_reserved;
    co_return co_await respond(thread, call);
  }
  if (call.match.route->methods != http::kRead) {
    co_return call.exchange.respond(durable::answer_method("GET, HEAD"));
  }
  auto report = group_report(*options.engine, *options.groups, std::string(call.target.query));
  auto response = co_await ports::run_on(thread.logic(), std::move(report));
  call.exchange.respond(std::move(response));
}

ports::Task<void> get_owned_partitions(ServeThread& thread, RouteCall call) {
  if (thread.options.engine == nullptr) co_return co_await refuse_reserved(thread, call);
  auto report = compaction_report(*thread.options.engine, std::string(call.target.query));
  auto response = co_await ports::run_on(thread.logic(), std::move(report));
  call.exchange.respond(std::move(response));
}

RouteSection<ServeThread> report_section() {
  // clang-format off
  return {"Node reports", {
    {http::kRead, kGroupReportPath, http::kViewer, http::kNoBody, get_groups,
     "Lists the Kafka consumer groups that a node coordinates. `is_all` is false if the list was "
     "truncated.",
     {.query = "{node?:uint}",
      .response = R"({groups:[{name:str, state:str, members:int, positions:[{topic:str,
        partition:int, committed:int, end:int, lag:int}]}], is_all:bool})"}},
    {http::kRead, kCompactionReportPath, http::kViewer, http::kNoBody, get_owned_partitions,
     "Returns the partitions of a topic that a node owns. `failures` counts the node's failed key "
     "compaction runs on all topics.",
     {.query = "{topic:str, node:uint}",
      .response = R"({node:int, failures:int, partitions:[{partition:int, end_offset:int,
        stored_bytes:int, error:str|null}]})"}},
    {http::kOptions, kGroupReportPath, http::kPublic, http::kNoBody, get_groups},
    {http::kOptions, "{rest...}", http::kPublic, http::kNoBody, stream_preflight},
    {http::kAnyMethod, kGroupReportPath, http::kViewer, http::kNoBody, get_groups},
    {http::kAnyMethod, kCompactionReportPath, http::kViewer, http::kNoBody, refuse_reserved},
  }};
  // clang-format on
}

RouteSection<ServeThread> stream_section() {
  using enum permit::Right;
  using Grant = http::RouteGrant;
  constexpr std::string_view kStream = "/v1/stream/{name...}";
  // clang-format off
  return {"Streams", {
    {http::kGet, durable::kStreamRoot, Grant(see), http::kNoBody, named<list_streams>,
     "Lists the streams, sorted bytewise by name.",
     {.query = "{prefix?:str, start_after?:str, limit?:1..10000}",
      .response = R"({streams:[{name:str, content_type:str, start_offset:str, next_offset:str,
        closed:bool, ttl?:int, expires_at?:str, path?:str}], next_start_after?:str})"}},
    {http::kAnyMethod, durable::kStreamRoot, Grant(see), http::kNoBody, refuse_method},
    {http::kPut, kStream, Grant(manage), http::kListenerLimit, named<create_stream>,
     "Creates a stream, with the body as its first content. A fork needs `read` on its source.",
     {.headers = R"({Stream-TTL?:uint, Stream-Expires-At?:str, Stream-Closed?:str,
        Stream-Forked-From?:str, Stream-Fork-Offset?:str, Stream-Fork-Sub-Offset?:uint})",
      .request = "@*/*", .statuses = "200 201 409 410 415"}},
    {http::kPost, kStream, Grant(append), http::kListenerLimit, named<append_or_trim>,
     "Appends the body. With `trim_before`, which needs `manage`, it deletes the records before "
     "that offset instead.",
     {.query = "{trim_before?:str}",
      .headers = R"({Producer-Id?:str, Producer-Epoch?:uint, Producer-Seq?:uint, Stream-Seq?:str,
        Stream-Closed?:str, Stream-Expected-Offset?:str, If-Match?:str})",
      .request = "@*/*", .statuses = "200 204 409 410 412 415 428"}},
    {http::kGet, kStream, Grant(read), http::kNoBody, named<read_stream>,
     "Reads from an offset, or waits for new records.",
     {.query = R"({offset?:str, live?:'long-poll'|'sse', cursor?:str, max_bytes?:uint,
        encoding?:'base64'})",
      .headers = "{If-None-Match?:str, Last-Event-ID?:str}",
      .response = "@*/*", .statuses = "200 204 304 410"}},
    {http::kHead, kStream, Grant(see), http::kNoBody, named<describe_stream>,
     "Returns the stream's metadata without restarting its TTL.", {.statuses = "200 304 410"}},
    {http::kDelete, kStream, Grant(manage), http::kNoBody, named<delete_stream>,
     "Deletes the stream. Its forks stay readable.",
     {.headers = "{If-Match?:str}", .statuses = "204 410 412"}},
    {http::kAnyMethod, kStream, Grant(manage), http::kNoBody, refuse_method},
  }};
  // clang-format on
}

const Router<ServeThread>& stream_router() {
  static const Router<ServeThread> kRouter({.title = "Durable Streams",
                                            .allows_empty_body = true,
                                            .has_json_errors = false,
                                            .errors = durable::error_statuses()},
                                           {report_section(), stream_section()});
  return kRouter;
}

/// Always finds a row. The roots of --stream-prefix share the rows of kStreamRoot, whose handlers
/// refuse a path that is below no root.
http::RouteMatch match_stream_route(HttpMethod method, std::string_view path,
                                    const durable::StreamRoots& roots) {
  if (roots.is_root(path)) path = durable::kStreamRoot;
  return stream_routes().match(method,
                               path.starts_with(durable::kStreamRoot) ? path : kAnyStreamPath);
}

/// A path that names no stream needs the right to see all streams, and then gets an error.
permit::Need need_over(permit::Right right, std::string_view path,
                       const durable::StreamRoots& roots) {
  auto name = roots.parse_stream_name(path);
  return name ? permit::Need{right, std::move(*name)} : permit::Need{permit::Right::see, ""};
}

}  // namespace

const http::RouteTable& stream_routes() {
  return stream_router().table();
}

std::vector<permit::Need> stream_needs(const core::HttpRequest& request,
                                       const durable::StreamRoots& roots) {
  using permit::Right;
  const http::Target target = http::split_target(request.target);
  auto right = match_stream_route(request.method, target.path, roots).route->grant.right();
  if (!right) return {};
  if (!permit::is_over_names(*right)) return {{*right}};
  if (roots.is_root(target.path)) {
    const auto wanted = durable::parse_list(target.query);
    return {{*right, wanted ? wanted->prefix : ""}};
  }
  if (right == Right::append) {
    const auto trim = durable::parse_trim(target.query, request);
    if (!trim || trim->has_value()) right = Right::manage;
  }
  std::vector<permit::Need> needs{need_over(*right, target.path, roots)};
  if (request.method != HttpMethod::put || needs[0].name.empty()) return needs;
  // A fork exposes the records of its source.
  if (const auto source = request.fields.find(durable::kForkedFrom)) {
    needs.push_back(need_over(Right::read, http::split_target(*source).path, roots));
  }
  return needs;
}

StreamHandler::StreamHandler(StreamService& service, asio::any_io_executor logic,
                             const std::vector<asio::any_io_executor>& threads,
                             const ports::Timers& clock, HttpMetrics& metrics, ServeOptions options)
    : options_(std::move(options)), executors_(threads) {
  core::Random seeds(options_.seed);
  const std::size_t share = options_.max_outgoing / threads.size();
  for (const auto& network : threads) {
    threads_.push_back(std::make_unique<ServeThread>(service, logic, network, clock, metrics,
                                                     options_, seeds.next(), share));
  }
}

void StreamHandler::end_live_reads() {
  for (std::size_t i = 0; i < threads_.size(); ++i) {
    asio::post(executors_[i], [thread = threads_[i].get()] {
      thread->ending = true;
      thread->feeds.wake_all();
      thread->base64_feeds.wake_all();
    });
  }
}

ports::Task<void> StreamHandler::handle(ports::HttpExchange& exchange) {
  ServeThread& thread = *threads_[exchange.thread()];
  const core::HttpRequest& request = exchange.request();
  thread.metrics.body_bytes_in.add(request.body.size());
  const http::Target target = http::split_target(request.target);
  const RouteCall call{exchange, stream_routes(), target,
                       match_stream_route(request.method, target.path, options_.roots)};
  return stream_router().dispatch(thread, thread.logic(), call);
}

// handle() repeats these checks, because the stream may change while the body arrives.
ports::Task<bool> StreamHandler::refuse(ports::HttpExchange& exchange) {
  ServeThread& thread = *threads_[exchange.thread()];
  const core::HttpRequest& request = exchange.request();
  const http::Target target = http::split_target(request.target);
  auto name = name_in(thread, request.method, target);
  std::optional<core::HttpResponse> refusal;
  if (!name) {
    refusal = std::move(name.error());
  } else if (durable::is_legacy_name(*name)) {
    refusal = co_await refuse_unless_stored(thread, std::move(*name), request.target);
  } else if (request.method == core::HttpMethod::put) {
    const auto create =
        durable::parse_create(std::move(*name), request, thread.clock.wall_now(), options_.roots);
    if (!create) refusal = durable::answer_refusal(create.error());
  } else if (request.method == core::HttpMethod::post && target.query.empty()) {
    refusal = co_await judge_append(thread, request, std::move(*name));
  }
  if (!refusal) co_return false;
  finish(thread, exchange, std::move(*refusal));
  co_return true;
}

}  // namespace drivers
