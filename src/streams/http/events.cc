#include <algorithm>
#include <memory>
#include <optional>

#include "base/http/coding.h"
#include "streams/http/live_reads.h"
#include "streams/http/live_use.h"
#include "streams/model/content_type.h"
#include "streams/protocol/http/answer.h"
#include "streams/protocol/http/cursor.h"
#include "streams/protocol/http/sse.h"

namespace drivers {
namespace {

/// Events that are sent at once to a reader who lags a little.
constexpr std::size_t kEventsAtOnce = 128;

/// One reader of an event stream.
struct Session {
  std::string name;
  std::string content_type;  // As which its events are sent.
  bool in_base64 = false;    // Though it is text.
  std::optional<std::uint64_t> ttl_s{};
  core::Offset position = 0;
  std::optional<std::uint64_t> cursor;  // None: the present interval, as nearly everybody.
  core::Time deadline{};
  core::Time spoke{};  // When something was last sent.
  bool ended = false;  // The stream's end was sent.
  bool has_begun = false;
  bool is_packed = false;  // In gzip: pieces that all readers share, and what is ours of it.
  http::PackedSum sum{};
};

enum class Step : std::uint8_t { sent, stop, wait };

std::uint64_t cursor_of(const ServeThread& thread, const Session& session) {
  return session.cursor.value_or(durable::cursor_interval(thread.clock.wall_now()));
}

/// Proxies and load balancers cut what is silent for long.
core::Bytes heartbeat() {
  return core::Bytes(std::shared_ptr<const void>(), durable::kHeartbeat);
}

/// For one reader: what no other one gets.
void pack(ServeThread& thread, Session& session, std::vector<core::Bytes>& parts) {
  if (!session.is_packed) return;
  std::string text;
  for (const core::Bytes& part : parts) text += part.view();
  session.sum.add(text);
  parts.assign(1, thread.packer.pack(text));
}

/// Sends what one read found: its records, and always where that leaves the reader.
ports::Task<bool> send_reply(ServeThread& thread, ports::HttpExchange& exchange, Session& session,
                             stream::ReadReply& reply, ports::MemoryHold& memory) {
  std::vector<core::Bytes> parts;
  if (reply.next > reply.start) {
    auto data = durable::data_event(session.content_type, reply.slices);
    if (!data) {
      exchange.abort();
      co_return false;
    }
    parts.emplace_back(std::move(*data));
    reply.slices.clear();
    thread.metrics.events_sent.add();
  }
  durable::Control control;
  control.next = reply.next;
  control.cursor = cursor_of(thread, session);
  control.up_to_date = reply.up_to_date();
  control.closed = reply.at_end();
  parts.emplace_back(durable::control_event(control));
  const bool is_first = !session.has_begun;
  session.has_begun = true;
  session.position = reply.next;
  session.ended = control.closed;
  pack(thread, session, parts);
  if (is_first && session.is_packed) parts.insert(parts.begin(), http::PiecePacker::head());
  thread.charge(parts, memory);
  co_return co_await exchange.write(std::move(parts));
}

/// The reader is not where the feed is: read on from where it is.
ports::Task<bool> catch_up(ServeThread& thread, ports::HttpExchange& exchange, Session& session) {
  thread.metrics.feed_fallbacks.add();
  stream::ReadRequest request;
  request.name = session.name;
  request.from = stream::ReadStart::offset;
  request.offset = session.position;
  request.max_bytes = thread.options.sse_chunk;
  ports::MemoryHold memory(exchange.memory());
  auto reply = co_await thread.read_for(exchange, std::move(request), memory);
  if (!reply || reply->status != stream::ReadStatus::ok) co_return false;
  co_return co_await send_reply(thread, exchange, session, *reply, memory);
}

/// Takes what the feed has for the reader; nothing if it has to read from the service.
core::Result<std::vector<core::Bytes>> take_events(ServeThread& thread, Session& session,
                                                   Feed& feed, std::size_t& events) {
  std::vector<core::Bytes> parts;
  const std::uint64_t cursor = cursor_of(thread, session);
  for (std::size_t i = 0; i < kEventsAtOnce && feed.tail() > session.position; ++i) {
    http::PiecePacker* const packer = session.is_packed ? &thread.packer : nullptr;
    TRY(auto event, feed.event_at(session.position, session.content_type, cursor, packer));
    if (!event) break;
    session.position = event->next;
    session.ended = event->closes;
    if (session.is_packed) {
      session.sum.add(event->data.view());
      session.sum.add(event->control.view());
      parts.push_back(std::move(event->packed));
    } else {
      parts.push_back(std::move(event->data));
      parts.push_back(std::move(event->control));
    }
    events += 1;
  }
  if (parts.empty() && feed.closed() && feed.tail() == session.position) {
    parts.push_back(feed.end_event());
    pack(thread, session, parts);
    session.ended = true;
  }
  return parts;
}

/// Sends the reader its next events. False: the response ends, and the reader reconnects.
ports::Task<bool> send_news(ServeThread& thread, ports::HttpExchange& exchange, Session& session,
                            Feed& feed) {
  const core::Offset position = session.position;
  const http::PackedSum sum = session.sum;
  std::size_t events = 0;
  auto parts = take_events(thread, session, feed, events);
  if (!parts) {
    exchange.abort();
    co_return false;
  }
  if (parts->empty()) co_return co_await catch_up(thread, exchange, session);
  const std::size_t bytes = core::total_size(*parts);
  ports::MemoryHold memory(exchange.memory());
  if (!memory.resize(bytes)) {
    // The readers of a large event take turns.
    parts->clear();
    session.position = position;
    session.sum = sum;
    session.ended = false;
    const core::Time give_up = thread.clock.now() + ports::RequestMemory::kPatience;
    co_return co_await thread.wait_for_room(exchange, memory, bytes, give_up);
  }
  thread.metrics.events_sent.add(events);
  thread.charge(*parts, memory);
  co_return co_await exchange.write(std::move(*parts));
}

ports::Task<void> follow(ServeThread& thread, ports::HttpExchange& exchange, Session& session,
                         Feed& feed, LiveUse& use) {
  session.spoke = thread.clock.now();
  for (core::Time now = session.spoke; !session.ended && !thread.ending && now < session.deadline;
       now = thread.clock.now()) {
    if (thread.has_expired(exchange)) co_return;
    if (!feed.has_news(session.position)) {
      const core::Time beat = session.spoke + thread.options.sse_heartbeat;
      const core::Time until = std::min({session.deadline, beat, use.due()});
      const core::Time pause = std::max(until - now, core::Time::zero());
      const ports::HttpWake wake = co_await exchange.wait(thread.credential_time(exchange, pause));
      if (wake == ports::HttpWake::peer_gone) co_return;
      co_await use.tell();
      const core::Time woke = thread.clock.now();
      if (wake == ports::HttpWake::woken || woke < beat || woke >= session.deadline) continue;
      std::vector<core::Bytes> comment{heartbeat()};
      pack(thread, session, comment);
      const bool beats = co_await exchange.write(std::move(comment));
      if (!beats) co_return;
      session.spoke = woke;
      continue;
    }
    if (feed.gone()) co_return;
    const bool sent = co_await send_news(thread, exchange, session, feed);
    if (!sent) co_return;
    session.spoke = thread.clock.now();
  }
}

/// What ended early, since the stream moved for example, lasts until then.
ports::Task<void> stay_open(ServeThread& thread, ports::HttpExchange& exchange, core::Time until) {
  while (!thread.ending) {
    const core::Time left = thread.credential_time(exchange, until - thread.clock.now());
    if (left <= core::Time::zero()) co_return;
    if (co_await exchange.wait(left) == ports::HttpWake::peer_gone) co_return;
  }
}

/// Reads for the first time. Responds, and returns the status, if that is the whole answer.
ports::Task<unsigned> begin(ServeThread& thread, ports::HttpExchange& exchange, Session& session,
                            durable::ReadQuery query) {
  stream::ReadRequest request;
  request.name = session.name;
  request.from = query.from;
  request.offset = query.offset;
  request.max_bytes = thread.options.sse_chunk;
  ports::MemoryHold memory(exchange.memory());
  auto reply = co_await thread.read_for(exchange, std::move(request), memory);
  if (!reply || reply->status != stream::ReadStatus::ok || thread.ending) {
    core::HttpResponse response =
        !reply          ? durable::answer_error(reply.error(), exchange.request().target)
        : thread.ending ? durable::answer_unavailable("this node is shutting down")
                        : durable::answer_unreadable(*reply);
    const unsigned status = response.status;
    exchange.respond(std::move(response));
    co_return status;
  }
  if (query.resumes && reply->at_end() && reply->next == reply->start) {
    // A browser would connect again for ever; this is what makes it stop.
    exchange.respond(durable::answer_nothing_new(reply->next, true, 0));
    co_return 204;
  }
  session.content_type = reply->facts.config.content_type;
  session.ttl_s = reply->facts.config.ttl_s;
  // What ends the lines of JSON is not part of it.
  session.in_base64 = query.in_base64 && !stream::is_json(session.content_type);
  if (session.in_base64) session.content_type = "application/octet-stream";
  const core::WallMs now = thread.clock.wall_now();
  const std::uint64_t cursor = durable::next_cursor(query.cursor, now, thread.random);
  if (cursor != durable::cursor_interval(now)) session.cursor = cursor;
  session.is_packed = query.takes_gzip;
  exchange.begin(durable::begin_sse(session.content_type, session.is_packed));
  const bool sent = co_await send_reply(thread, exchange, session, *reply, memory);
  session.ended = session.ended || !sent;
  co_return 0;
}

}  // namespace

ports::Task<unsigned> stream_events(ServeThread& thread, ports::HttpExchange& exchange,
                                    std::string name, durable::ReadQuery query) {
  const GaugeHold hold(thread.metrics.sse_readers);
  Session session;
  session.name = std::move(name);
  const core::Time begun = thread.clock.now();
  session.deadline = begun + thread.options.sse_max_duration;
  const unsigned refused = co_await begin(thread, exchange, session, std::move(query));
  if (refused != 0) co_return refused;
  exchange.request() = core::HttpRequest();  // It may be a long time: keep nothing.
  {
    FeedSeat seat(session.in_base64 ? thread.base64_feeds : thread.feeds, session.name, exchange);
    LiveUse use(thread, seat.feed(), session.name, session.ttl_s);
    co_await follow(thread, exchange, session, seat.feed(), use);
    if (!session.ended) co_await use.leave();
  }
  if (!session.ended) {
    const core::Time least = begun + thread.options.sse_min_duration;
    co_await stay_open(thread, exchange, std::min(least, session.deadline));
  }
  if (session.is_packed) {
    std::vector<core::Bytes> end{session.sum.end()};
    co_await exchange.write(std::move(end));
  }
  co_return 200;
}

}  // namespace drivers
