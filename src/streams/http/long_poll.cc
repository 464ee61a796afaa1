#include <algorithm>
#include <memory>

#include "streams/http/live_reads.h"
#include "streams/http/live_use.h"
#include "streams/protocol/http/answer.h"
#include "streams/protocol/http/body.h"
#include "streams/protocol/http/cursor.h"

namespace drivers {
namespace {

enum class Waited : std::uint8_t { news, timeout, expired, ending, peer_gone };

ports::Task<Waited> wait_for_news(ServeThread& thread, ports::HttpExchange& exchange, Feed& feed,
                                  LiveUse& use, core::Offset position, core::Time deadline) {
  while (!feed.has_news(position)) {
    if (thread.ending) co_return Waited::ending;
    const core::Time now = thread.clock.now();
    if (now >= deadline) co_return Waited::timeout;
    if (thread.has_expired(exchange)) co_return Waited::expired;
    const core::Time pause = std::max(std::min(deadline, use.due()) - now, core::Time::zero());
    const ports::HttpWake wake = co_await exchange.wait(thread.credential_time(exchange, pause));
    if (wake == ports::HttpWake::peer_gone) co_return Waited::peer_gone;
    co_await use.tell();
  }
  co_return thread.ending ? Waited::ending : Waited::news;
}

std::uint64_t cursor_for(ServeThread& thread, const durable::ReadQuery& query) {
  return durable::next_cursor(query.cursor, thread.clock.wall_now(), thread.random);
}

core::HttpResponse answer_found(ServeThread& thread, const durable::ReadQuery& query,
                                const stream::ReadReply& reply, ports::MemoryHold& memory,
                                std::string_view target) {
  auto body = durable::join_body(reply.facts.config.content_type, reply.slices);
  if (!body) return durable::answer_error(body.error(), target);
  thread.charge(*body, memory);
  return durable::answer_read(query, reply, std::move(*body), cursor_for(thread, query));
}

}  // namespace

ports::Task<core::HttpResponse> long_poll(ServeThread& thread, ports::HttpExchange& exchange,
                                          std::string name, durable::ReadQuery query) {
  const GaugeHold hold(thread.metrics.long_polls);
  const core::Time deadline = thread.clock.now() + thread.options.long_poll_timeout;
  std::unique_ptr<FeedSeat> seat;
  bool is_last = false;  // There is no time to wait for more.
  stream::ReadRequest request;
  request.name = name;
  request.from = query.from;
  request.offset = query.offset;
  for (;;) {
    request.max_bytes = thread.read_size(query.accepts);
    ports::MemoryHold memory(exchange.memory());
    const auto reply = co_await thread.read_for(exchange, request, memory);
    if (!reply) co_return durable::answer_error(reply.error(), exchange.request().target);
    if (reply->status != stream::ReadStatus::ok) co_return durable::answer_unreadable(*reply);
    // An expiry during the read leaves a response without records that is not up to date.
    if (reply->next > reply->start || (!reply->up_to_date() && thread.has_expired(exchange))) {
      co_return answer_found(thread, query, *reply, memory, exchange.request().target);
    }
    const core::Offset tail = reply->next;
    const bool is_over = seat && seat->feed().gone();  // Of a stream that is there again: ask anew.
    if (reply->at_end() || is_over || is_last) {
      co_return durable::answer_nothing_new(tail, reply->at_end(), cursor_for(thread, query));
    }
    request.from = stream::ReadStart::offset;
    request.offset = tail;
    if (!seat) seat = std::make_unique<FeedSeat>(thread.feeds, name, exchange);
    LiveUse use(thread, seat->feed(), name, reply->facts.config.ttl_s);
    const Waited waited =
        co_await wait_for_news(thread, exchange, seat->feed(), use, tail, deadline);
    if (waited == Waited::ending)
      co_return durable::answer_unavailable("this node is shutting down");
    if (waited == Waited::peer_gone || waited == Waited::expired) {
      co_await use.leave();
      co_return durable::answer_nothing_new(tail, false, cursor_for(thread, query));
    }
    // That nothing came is only true of who may still answer for the stream (rule P06): it is read
    // once more, which is also its last use.
    is_last = waited == Waited::timeout;
  }
}

}  // namespace drivers
