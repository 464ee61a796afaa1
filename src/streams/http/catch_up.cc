#include "streams/http/catch_up.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>
#include <limits>
#include <optional>
#include <utility>

#include "streams/protocol/http/answer.h"
#include "streams/protocol/http/body.h"

namespace drivers {
namespace {

/// Of a long answer, after its first part. Large enough that the change of threads does not show,
/// small enough that it is still in the processor's cache when it is sent.
constexpr std::size_t kPiece = 1024 * 1024;

/// While slow readers hold all the memory they may, the next piece waits. They are cut before this.
constexpr core::Time kPatience = std::chrono::seconds(30);
constexpr core::Time kPause = std::chrono::milliseconds(50);

/// A long answer on its way: the stream as it was when the answer began.
struct Reading {
  std::string name;
  core::StreamId id{};
  core::Offset position = 0;
  core::Offset until = 0;
  std::optional<http::Encoder> encoder{};
};

/// What is read on behalf of an answer that has begun.
ports::Task<core::Result<stream::ReadReply>> read_on(ServeThread& thread, Reading& reading) {
  stream::ReadRequest request;
  request.name = reading.name;
  request.from = stream::ReadStart::offset;
  request.offset = reading.position;
  request.max_bytes = thread.allowance(kPiece);
  request.at_ms = thread.clock.wall_now();
  auto reply = co_await thread.read(std::move(request));
  if (!reply) co_return reply;
  // Another stream of that name, or one that was cut short meanwhile, is not what was promised.
  if (reply->status != stream::ReadStatus::ok || reply->facts.id != reading.id) {
    co_return core::fail(core::Errc::conflict,
                         "the stream was deleted, replaced or trimmed during the read");
  }
  durable::cut_reply(*reply, reading.until);
  if (reply->next == reading.position) {
    co_return core::fail(core::Errc::corrupt,
                         "records are missing before the stream's tail offset");
  }
  reading.position = reply->next;
  co_return reply;
}

/// Until there is memory for more. False: the peer is gone, or there never is.
ports::Task<bool> wait_for_room(ServeThread& thread, ports::HttpExchange& exchange) {
  const core::Time give_up = thread.clock.now() + kPatience;
  while (thread.is_full()) {
    if (thread.clock.now() >= give_up) co_return false;
    const ports::HttpWake wake = co_await exchange.wait(kPause);
    if (wake == ports::HttpWake::peer_gone) co_return false;
  }
  co_return true;
}

ports::Task<bool> send_piece(ServeThread& thread, ports::HttpExchange& exchange, Reading& reading,
                             durable::BodyPieces& pieces, const stream::ReadReply& reply,
                             bool is_last) {
  auto parts = pieces.next(reply.slices, is_last);
  if (!parts) co_return false;
  if (reading.encoder) parts = reading.encoder->next(*parts, is_last);
  thread.charge(*parts);
  // A reader that takes everything at once must not keep the others waiting.
  co_await ports::asio::post(co_await ports::asio::this_coro::executor, ports::asio::use_awaitable);
  co_return co_await exchange.write(std::move(*parts));
}

/// `first` was read, and so was `second`, which begins where it ends.
ports::Task<void> send_all(ServeThread& thread, ports::HttpExchange& exchange, Reading reading,
                           stream::ReadReply first, stream::ReadReply second) {
  durable::BodyPieces pieces(first.facts.config.content_type);
  bool sent = co_await send_piece(thread, exchange, reading, pieces, first, false);
  first.slices.clear();
  stream::ReadReply reply = std::move(second);
  while (sent) {
    const bool is_last = reading.position == reading.until;
    sent = co_await send_piece(thread, exchange, reading, pieces, reply, is_last);
    if (!sent) break;
    if (is_last) co_return;
    reply.slices.clear();
    const bool has_room = co_await wait_for_room(thread, exchange);
    if (!has_room) break;
    auto next = co_await read_on(thread, reading);
    if (!next) break;
    reply = std::move(*next);
  }
  exchange.abort();
}

unsigned respond(ports::HttpExchange& exchange, core::HttpResponse response) {
  const unsigned status = response.status;
  exchange.respond(std::move(response));
  return status;
}

}  // namespace

ports::Task<unsigned> catch_up(ServeThread& thread, ports::HttpExchange& exchange, std::string name,
                               durable::ReadQuery query) {
  if (thread.is_full()) co_return respond(exchange, durable::answer_overloaded());
  const ServeOptions& options = thread.options;
  const std::size_t at_once = thread.read_size(query.accepts);
  const std::size_t most = options.max_answer > 0 ? options.max_answer : at_once;
  const bool in_parts = options.max_answer > 0 || query.max_bytes;
  stream::ReadRequest request;
  request.name = name;
  request.from = query.from;
  request.offset = query.offset;
  request.max_bytes =
      std::min<std::uint64_t>(thread.allowance(most), query.max_bytes.value_or(most));
  request.at_ms = thread.clock.wall_now();
  auto reply = co_await thread.read(std::move(request));
  const std::string_view target = exchange.request().target;
  if (!reply) co_return respond(exchange, durable::answer_error(reply.error(), target));
  if (reply->status != stream::ReadStatus::ok) {
    co_return respond(exchange, durable::answer_unreadable(*reply));
  }
  // Reads that waited for the store together have all passed the first check.
  if (thread.is_full()) co_return respond(exchange, durable::answer_overloaded());
  // The response ends before abandoned records, so that the next request gets their error.
  const core::Offset until =
      std::min(reply->lost_from.value_or(reply->facts.tail), reply->facts.tail);
  if (!in_parts && reply->next < until) {
    Reading reading{std::move(name), reply->facts.id, reply->next, until, {}};
    std::size_t bytes = 0;
    for (const stream::BatchSlice& slice : reply->slices) bytes += slice.batches.size();
    std::shared_ptr<const void> held = thread.hold(bytes);
    auto second = co_await read_on(thread, reading);
    held.reset();
    if (second) {
      stream::ReadReply whole;
      whole.facts = reply->facts;
      whole.start = reply->start;
      whole.next = reading.until;
      const ServeThread::EncoderSeat seat(thread);
      const http::Coding coding =
          seat.is_taken() ? durable::coding_of(query, whole.facts.config.content_type,
                                               std::numeric_limits<std::uint64_t>::max())
                          : http::Coding::identity;
      if (coding != http::Coding::identity) reading.encoder.emplace(coding);
      core::HttpResponse head = durable::begin_read(query, whole, coding);
      const unsigned status = head.status;
      if (status != 200) co_return respond(exchange, std::move(head));
      exchange.begin(std::move(head));
      co_await send_all(thread, exchange, std::move(reading), std::move(*reply),
                        std::move(*second));
      co_return status;
    }
  }
  auto body = durable::join_body(reply->facts.config.content_type, reply->slices);
  if (!body) co_return respond(exchange, durable::answer_error(body.error(), target));
  thread.charge(*body);
  co_return respond(exchange, durable::answer_read(query, *reply, std::move(*body), std::nullopt));
}

}  // namespace drivers
