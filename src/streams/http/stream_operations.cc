#include "streams/http/stream_operations.h"

#include <utility>

#include "base/ports/concurrency.h"
#include "streams/http/catch_up.h"
#include "streams/http/live_reads.h"
#include "streams/protocol/http/answer.h"
#include "streams/protocol/http/append.h"
#include "streams/protocol/http/create.h"
#include "streams/protocol/http/list.h"
#include "streams/protocol/http/precondition.h"
#include "streams/protocol/http/read.h"
#include "streams/protocol/http/stored_name.h"

namespace drivers::stream_ops {
namespace {

using core::HttpMethod;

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

/// The room that is taken before a batch is built, so that a waiting request holds no batch.
std::size_t expected_batch_bytes(const core::HttpRequest& request) {
  return request.body.size() + request.body.size() / 64;
}

ports::Task<bool> await_batch_room(ServeThread& thread, ports::HttpExchange& exchange,
                                   ports::MemoryHold& memory) {
  return thread.wait_for_room(exchange, memory, expected_batch_bytes(exchange.request()),
                              thread.clock.now() + ports::RequestMemory::kPatience);
}

core::HttpResponse answer_no_memory() {
  return durable::answer_unavailable(
      "the server has no memory left for request bodies; retry later");
}

}  // namespace

void finish(ServeThread& thread, ports::HttpExchange& exchange, core::HttpResponse response) {
  thread.metrics.count_request(exchange.request().method, response.status);
  exchange.respond(std::move(response));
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
  ports::MemoryHold memory(call.exchange.memory());
  if (!memory.resize(expected_batch_bytes(request))) {
    const bool has_room = co_await await_batch_room(thread, call.exchange, memory);
    if (!has_room) co_return answer_no_memory();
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
  if (!memory.resize(append->batch.bytes.size())) co_return answer_no_memory();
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
  ports::MemoryHold memory(call.exchange.memory());
  if (!memory.resize(expected_batch_bytes(request))) {
    const bool has_room = co_await await_batch_room(thread, call.exchange, memory);
    if (!has_room) co_return answer_no_memory();
  }
  if (thread.options.aside && request.body.size() >= kLargeBody) {
    auto adding = add_large(std::move(*create), request.body);
    create = co_await ports::run_on(*thread.options.aside, std::move(adding));
  } else {
    durable::add_content(*create, request.body, thread.framer);
  }
  const bool is_good = create->invalid_body.empty();
  const std::size_t bytes = create->content.bytes.size();
  if (!memory.resize(bytes)) co_return answer_no_memory();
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

}  // namespace drivers::stream_ops
