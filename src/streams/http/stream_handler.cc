#include "streams/http/stream_handler.h"

#include <boost/asio/post.hpp>
#include <utility>

#include "base/http/target.h"
#include "base/ports/concurrency.h"
#include "streams/http/catch_up.h"
#include "streams/http/legacy_name.h"
#include "streams/http/live_reads.h"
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

}  // namespace

StreamHandler::StreamHandler(StreamService& service, asio::any_io_executor logic,
                             const std::vector<asio::any_io_executor>& threads,
                             const ports::Timers& clock, HttpMetrics& metrics, ServeOptions options)
    : service_(service),
      clock_(clock),
      metrics_(metrics),
      options_(std::move(options)),
      executors_(threads) {
  core::Random seeds(options_.seed);
  const std::size_t share = options_.max_outgoing / threads.size();
  for (const auto& network : threads) {
    threads_.push_back(std::make_unique<ServeThread>(service_, logic, network, clock_, metrics_,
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

void StreamHandler::finish(ports::HttpExchange& exchange, HttpMethod method, Response response) {
  metrics_.count_request(method, response.status);
  exchange.respond(std::move(response));
}

tl::expected<std::string, core::HttpResponse> StreamHandler::name_in(HttpMethod method,
                                                                     const http::Target& target) {
  if (method == HttpMethod::options) return {};
  if (options_.roots.is_root(target.path)) {
    if (method == HttpMethod::get) return {};
    return tl::unexpected(durable::answer_method("GET, OPTIONS"));
  }
  auto name = options_.roots.parse_stream_name(target.path);
  if (!name) return tl::unexpected(durable::answer_refusal(name.error()));
  name = durable::stored_name(std::move(*name));
  if (durable::is_reserved(*name)) return tl::unexpected(answer_reserved());
  if (method == HttpMethod::other) {
    return tl::unexpected(durable::answer_method(kStreamMethods));
  }
  return std::move(*name);
}

ports::Task<void> StreamHandler::handle(ports::HttpExchange& exchange) {
  ServeThread& thread = *threads_[exchange.thread()];
  const core::HttpRequest& request = exchange.request();
  const HttpMethod method = request.method;
  const http::Target target = http::split_target(request.target);
  metrics_.body_bytes_in.add(request.body.size());
  if (method == HttpMethod::options) {
    const auto wanted = request.fields.find("Access-Control-Request-Headers").value_or("");
    co_return finish(exchange, method, durable::answer_options(wanted));
  }
  auto name = name_in(method, target);
  if (!name) co_return finish(exchange, method, std::move(name.error()));
  if (durable::is_legacy_name(*name)) {
    auto refusal = co_await refuse_unless_stored(thread, *name, request.target);
    if (refusal) co_return finish(exchange, method, std::move(*refusal));
  }
  if (name->empty()) {
    co_return finish(exchange, method, co_await list(thread, request.target, target.query));
  }
  switch (method) {
    case HttpMethod::post: {
      auto response = co_await append(thread, request, std::move(*name), target.query);
      co_return finish(exchange, method, std::move(response));
    }
    case HttpMethod::get: {
      co_await get(thread, exchange, std::move(*name), target);
      co_return;
    }
    case HttpMethod::put: {
      auto response = co_await create(thread, request, std::move(*name), target.path);
      co_return finish(exchange, method, std::move(response));
    }
    case HttpMethod::head: {
      auto response = co_await head(thread, request, std::move(*name));
      co_return finish(exchange, method, std::move(response));
    }
    case HttpMethod::remove: {
      auto refusal = co_await refuse_if_stale(thread, request, *name);
      if (refusal) co_return finish(exchange, method, std::move(*refusal));
      auto response = co_await remove(thread, std::move(*name), request.target);
      co_return finish(exchange, method, std::move(response));
    }
    default: co_return finish(exchange, method, durable::answer_method(kStreamMethods));
  }
}

ports::Task<void> StreamHandler::get(ServeThread& thread, ports::HttpExchange& exchange,
                                     std::string name, http::Target target) {
  auto query = durable::parse_read(target.query, exchange.request().fields);
  if (!query) {
    finish(exchange, HttpMethod::get, durable::answer_refusal(query.error()));
  } else if (query->live == durable::Live::sse) {
    const unsigned status =
        co_await stream_events(thread, exchange, std::move(name), std::move(*query));
    metrics_.count_request(HttpMethod::get, status);
  } else if (query->live == durable::Live::long_poll) {
    auto response = co_await long_poll(thread, exchange, std::move(name), std::move(*query));
    finish(exchange, HttpMethod::get, std::move(response));
  } else {
    const unsigned status = co_await catch_up(thread, exchange, std::move(name), std::move(*query));
    metrics_.count_request(HttpMethod::get, status);
  }
}

ports::Task<core::HttpResponse> StreamHandler::append(ServeThread& thread,
                                                      const core::HttpRequest& request,
                                                      std::string name, std::string_view query) {
  const auto before = durable::parse_trim(query, request);
  if (!before) co_return durable::answer_refusal(before.error());
  if (*before) {
    auto refusal = co_await refuse_if_stale(thread, request, name);
    if (refusal) co_return std::move(*refusal);
    co_return co_await trim(thread, std::move(name), **before, request.target);
  }
  const bool is_large = options_.aside && request.body.size() >= kLargeBody;
  durable::Parsed<stream::AppendRequest> append;
  if (is_large) {
    auto parsing = parse_large(std::move(name), request, clock_.wall_now());
    append = co_await ports::run_on(*options_.aside, std::move(parsing));
  } else {
    append = durable::parse_append(std::move(name), request, thread.framer, clock_.wall_now());
  }
  if (!append) co_return durable::answer_refusal(append.error());
  if (const auto tags = durable::if_match_of(request.fields)) {
    const auto facts = co_await thread.on_logic(service_.facts(append->name));
    if (!facts) co_return durable::answer_error(facts.error(), request.target);
    // The engine decides even about a stale tag, because the request may be a producer's retry.
    const bool is_current = durable::names_current_state(*tags, *facts);
    append->expected_version = {is_current ? facts->id : core::StreamId{}, facts->tail};
  }
  const durable::AppendEcho echo = durable::echo_of(*append);
  const std::size_t bytes = append->batch.bytes.size();
  const auto reply = co_await thread.on_logic(service_.append(std::move(*append)));
  if (!reply) co_return durable::answer_error(reply.error(), request.target);
  if (reply->status == stream::AppendStatus::invalid_body && echo.invalid_body.empty()) {
    auto same = options_.roots.parse_stream_name(http::split_target(request.target).path);
    co_return co_await refuse_for_topic(thread, std::move(*same), bytes);
  }
  co_return durable::answer_append(echo, *reply);
}

ports::Task<core::HttpResponse> StreamHandler::refuse_for_topic(ServeThread& thread,
                                                                std::string name,
                                                                std::size_t bytes) {
  const auto ask = [](const ServeOptions& options, std::string of,
                      std::size_t size) -> ports::Task<durable::Refusal> {
    co_return options.topic_refusal
        ? options.topic_refusal(of, size)
        : durable::Refusal{
              400, "the configuration of the stream's Kafka topic does not allow this append"};
  };
  auto asking = ask(options_, std::move(name), bytes);
  const durable::Refusal refusal = co_await thread.on_logic(std::move(asking));
  co_return durable::answer_refusal(refusal);
}

ports::Task<core::HttpResponse> StreamHandler::create(ServeThread& thread,
                                                      const core::HttpRequest& request,
                                                      std::string name, std::string_view path) {
  auto create = durable::parse_create(std::move(name), request, clock_.wall_now(), options_.roots);
  if (!create) co_return durable::answer_refusal(create.error());
  if (durable::needs_source_type(*create, request)) {
    const auto source = co_await thread.on_logic(service_.facts(create->fork->source));
    if (!source) co_return durable::answer_error(source.error(), request.target);
    create->config.content_type = source->config.content_type;
  }
  if (options_.aside && request.body.size() >= kLargeBody) {
    auto adding = add_large(std::move(*create), request.body);
    create = co_await ports::run_on(*options_.aside, std::move(adding));
  } else {
    durable::add_content(*create, request.body, thread.framer);
  }
  const bool is_good = create->invalid_body.empty();
  const std::size_t bytes = create->content.bytes.size();
  const auto reply = co_await thread.on_logic(service_.create(std::move(*create)));
  if (!reply)
    co_return durable::answer_error(reply.error(), durable::placed_target(request.target));
  if (reply->status == stream::CreateStatus::invalid_body && is_good) {
    auto same = options_.roots.parse_stream_name(path);
    co_return co_await refuse_for_topic(thread, std::move(*same), bytes);
  }
  co_return durable::answer_create(*reply, durable::location_of(path, request.fields));
}

ports::Task<core::HttpResponse> StreamHandler::trim(ServeThread& thread, std::string name,
                                                    core::Offset before, std::string_view target) {
  const auto status = co_await thread.on_logic(service_.trim(std::move(name), before));
  if (!status) co_return durable::answer_error(status.error(), target);
  switch (*status) {
    case TrimStatus::done: co_return durable::answer(204);
    case TrimStatus::deleted: co_return durable::answer_text(410, "the stream was deleted");
    case TrimStatus::beyond_tail:
      co_return durable::answer_text(400, "trim_before is beyond the stream's tail");
    default: co_return durable::answer_text(404, "the stream does not exist");
  }
}

ports::Task<core::HttpResponse> StreamHandler::head(ServeThread& thread,
                                                    const core::HttpRequest& request,
                                                    std::string name) {
  const auto query = durable::parse_read(http::split_target(request.target).query, request.fields);
  if (!query) co_return durable::answer_refusal(query.error());
  const auto facts = co_await thread.on_logic(service_.facts(std::move(name)));
  if (!facts) co_return durable::answer_error(facts.error(), request.target);
  co_return durable::answer_facts(*query, *facts);
}

ports::Task<core::HttpResponse> StreamHandler::remove(ServeThread& thread, std::string name,
                                                      std::string_view target) {
  const auto status = co_await thread.on_logic(service_.remove(std::move(name)));
  if (!status) co_return durable::answer_error(status.error(), target);
  switch (*status) {
    case DeleteStatus::done: co_return durable::answer(204);
    case DeleteStatus::deleted: co_return durable::answer_text(410, "the stream was deleted");
    default: co_return durable::answer_text(404, "the stream does not exist");
  }
}

ports::Task<core::HttpResponse> StreamHandler::list(ServeThread& thread, std::string_view target,
                                                    std::string_view query) {
  const auto wanted = durable::parse_list(query);
  if (!wanted) co_return durable::answer_refusal(wanted.error());
  ListRequest request;
  request.prefix = durable::stored_prefix(wanted->prefix);
  request.start_after = durable::stored_name(wanted->start_after);
  request.limit = wanted->limit;
  auto listed = co_await thread.on_logic(service_.list(std::move(request)));
  if (!listed) co_return durable::answer_error(listed.error(), target);
  std::vector<durable::ListItem> items;
  for (ListedStream& one : *listed) items.push_back({std::move(one.name), std::move(one.facts)});
  co_return durable::answer_list(*wanted, items);
}

}  // namespace drivers
