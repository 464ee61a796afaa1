#include "streams/http/stream_handler.h"

#include <boost/asio/post.hpp>
#include <optional>
#include <type_traits>
#include <utility>

#include "base/drivers/router/router.h"
#include "base/ports/concurrency.h"
#include "streams/http/legacy_name.h"
#include "streams/http/routes/node_reports.h"
#include "streams/http/stream_operations.h"
#include "streams/protocol/admin/compaction.h"
#include "streams/protocol/admin/listings.h"
#include "streams/protocol/http/answer.h"
#include "streams/protocol/http/append.h"
#include "streams/protocol/http/create.h"
#include "streams/protocol/http/list.h"
#include "streams/protocol/http/stored_name.h"

namespace drivers {
namespace {

namespace asio = boost::asio;
using core::HttpMethod;

constexpr std::string_view kStreamMethods = "GET, HEAD, PUT, POST, DELETE, OPTIONS";

/// Returns the stored name of the request's stream, which is empty for a listing, or the refusal of
/// a request with a wrong path or method.
std::expected<std::string, core::HttpResponse> name_in(const ServeThread& thread, HttpMethod method,
                                                       const http::Target& target) {
  if (method == HttpMethod::options) return {};
  if (thread.options.roots.is_root(target.path)) {
    if (method == HttpMethod::get) return {};
    return std::unexpected(durable::answer_method("GET, OPTIONS"));
  }
  auto name = thread.options.roots.parse_stream_name(target.path);
  if (!name) return std::unexpected(durable::answer_refusal(name.error()));
  name = durable::stored_name(std::move(*name));
  if (durable::is_reserved(*name)) return std::unexpected(answer_reserved());
  if (method == HttpMethod::other) {
    return std::unexpected(durable::answer_method(kStreamMethods));
  }
  return std::move(*name);
}

/// Resolves the stream's name and runs an operation, which returns its response or sends it itself.
template <auto kOperation>
ports::Task<void> named(ServeThread& thread, RouteCall call) {
  const core::HttpRequest& request = call.exchange.request();
  auto name = name_in(thread, request.method, call.target);
  if (!name) co_return stream_ops::finish(thread, call.exchange, std::move(name.error()));
  if (durable::is_legacy_name(*name)) {
    auto refusal = co_await refuse_unless_stored(thread, *name, request.target);
    if (refusal) co_return stream_ops::finish(thread, call.exchange, std::move(*refusal));
  }
  auto operation = kOperation(thread, call, std::move(*name));
  if constexpr (std::is_same_v<decltype(operation), ports::Task<void>>) {
    co_await std::move(operation);
  } else {
    auto response = co_await std::move(operation);
    stream_ops::finish(thread, call.exchange, std::move(response));
  }
}

ports::Task<void> refuse_method(ServeThread& thread, RouteCall call) {
  auto name = name_in(thread, HttpMethod::other, call.target);
  co_return stream_ops::finish(thread, call.exchange, std::move(name.error()));
}

ports::Task<void> stream_preflight(ServeThread& thread, RouteCall call) {
  const auto wanted = call.exchange.request().fields.find("Access-Control-Request-Headers");
  co_return stream_ops::finish(thread, call.exchange, durable::answer_options(wanted.value_or("")));
}

/// Stands for the path of any stream when a row is looked up.
constexpr std::string_view kAnyStreamPath = "/v1/stream/name";

/// The path of a report never leads to a stream, because its grant does not cover one.
ports::Task<void> refuse_reserved(ServeThread& thread, RouteCall call) {
  co_return stream_ops::finish(thread, call.exchange, answer_reserved());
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
      .response = core::kTypeOf<admin::ConsumerGroupList>}},
    {http::kRead, kCompactionReportPath, http::kViewer, http::kNoBody, get_owned_partitions,
     "Returns the partitions of a topic that a node owns. `failures` counts the node's failed key "
     "compaction runs on all topics.",
     {.query = "{topic:str, node:uint}",
      .response = core::kTypeOf<admin::OwnerCompaction>}},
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
    {http::kGet, durable::kStreamRoot, Grant(see), http::kNoBody, named<stream_ops::list_streams>,
     "Lists the streams, sorted bytewise by name.",
     {.query = "{prefix?:str, start_after?:str, limit?:1..10000}",
      .response = core::kTypeOf<admin::StreamPage>}},
    {http::kAnyMethod, durable::kStreamRoot, Grant(see), http::kNoBody, refuse_method},
    {http::kPut, kStream, Grant(manage), http::kListenerLimit, named<stream_ops::create_stream>,
     "Creates a stream, with the body as its first content. A fork needs `read` on its source.",
     {.headers = R"({Stream-TTL?:uint, Stream-Expires-At?:str, Stream-Closed?:str,
        Stream-Forked-From?:str, Stream-Fork-Offset?:str, Stream-Fork-Sub-Offset?:uint,
        Stream-Retention-Seconds?:str, Stream-Retention-Bytes?:str})",
      .request = "*/*", .statuses = "200 201 409 410 415"}},
    {http::kPost, kStream, Grant(append), http::kListenerLimit, named<stream_ops::append_or_trim>,
     "Appends the body. With `trim_before`, which needs `manage`, it deletes the records before "
     "that offset instead.",
     {.query = "{trim_before?:str}",
      .headers = R"({Producer-Id?:str, Producer-Epoch?:uint, Producer-Seq?:uint, Stream-Seq?:str,
        Stream-Closed?:str, Stream-Expected-Offset?:str, If-Match?:str})",
      .request = "*/*", .statuses = "200 204 409 410 412 415 428"}},
    {http::kGet, kStream, Grant(read), http::kNoBody, named<stream_ops::read_stream>,
     "Reads from an offset, a time or the last records, or waits for new records.",
     {.query = R"({offset?:str, live?:'long-poll'|'sse', cursor?:str, max_bytes?:uint,
        encoding?:'base64', last?:uint, since?:str, access_token?:str})",
      .headers = "{If-None-Match?:str, Last-Event-ID?:str}",
      .response = "*/*", .statuses = "200 204 304 410"}},
    {http::kHead, kStream, Grant(see), http::kNoBody, named<stream_ops::describe_stream>,
     "Returns the stream's metadata without restarting its TTL.", {.statuses = "200 304 410"}},
    {http::kDelete, kStream, Grant(manage), http::kNoBody, named<stream_ops::delete_stream>,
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
    return {{*right, wanted ? wanted->prefix : "", true}};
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
  const std::size_t share = options_.feed_bytes / threads.size();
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
    refusal = co_await stream_ops::judge_append(thread, request, std::move(*name));
  }
  if (!refusal) co_return false;
  stream_ops::finish(thread, exchange, std::move(*refusal));
  co_return true;
}

}  // namespace drivers
