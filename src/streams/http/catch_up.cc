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
/// An append takes several turns on the thread, and can wait for a piece before each.
constexpr std::size_t kBusyPiece = 96 * 1024;

/// While slow readers hold all the memory they may, the next piece waits. They are cut before this.
constexpr core::Time kPatience = std::chrono::seconds(30);

/// With a credential that expires sooner, a response has one part, because a longer one would have
/// to break off at the expiry.
constexpr core::Time kMinStreamingTime = std::chrono::seconds(30);

/// A long answer on its way: the stream as it was when the answer began.
struct Reading {
  std::string name;
  core::StreamId id{};
  core::Offset position = 0;
  core::Offset until = 0;
  std::optional<http::Encoder> encoder{};
};

/// One part of a response, and its share of the budget.
struct Piece {
  stream::ReadReply reply;
  ports::MemoryHold memory;
};

/// What is read on behalf of an answer that has begun.
ports::Task<core::Result<Piece>> read_on(ServeThread& thread, ports::HttpExchange& exchange,
                                         Reading& reading, core::Time patience) {
  stream::ReadRequest request;
  request.name = reading.name;
  request.from = stream::ReadStart::offset;
  request.offset = reading.position;
  request.max_bytes = kPiece;
  request.busy_bytes = kBusyPiece;
  ports::MemoryHold memory(exchange.memory());
  auto reply = co_await thread.read_for(exchange, std::move(request), memory, patience);
  if (!reply) co_return std::unexpected(reply.error());
  // Another stream of that name, or one that was cut short meanwhile, is not what was promised.
  if (reply->status != stream::ReadStatus::ok || reply->facts.id != reading.id) {
    co_return core::fail(core::Errc::conflict,
                         "the stream was deleted, replaced or trimmed during the read");
  }
  durable::cut_reply(*reply, reading.until);
  if (reply->next == reading.position) {
    co_return core::fail(
        core::Errc::corrupt,
        "records are missing before the stream's tail offset, or the credential has expired");
  }
  reading.position = reply->next;
  co_return Piece{std::move(*reply), std::move(memory)};
}

ports::Task<bool> send_piece(ServeThread& thread, ports::HttpExchange& exchange, Reading& reading,
                             durable::BodyPieces& pieces, Piece& piece, bool is_last) {
  auto parts = pieces.next(piece.reply.slices, is_last);
  piece.reply.slices.clear();
  if (!parts || thread.has_expired(exchange)) co_return false;
  if (reading.encoder) parts = reading.encoder->next(*parts, is_last);
  thread.charge(*parts, piece.memory);
  // A reader that takes everything at once must not keep the others waiting.
  co_await ports::asio::post(co_await ports::asio::this_coro::executor, ports::asio::use_awaitable);
  co_return co_await exchange.write(std::move(*parts));
}

/// `first` was read, and so was `second`, which begins where it ends.
ports::Task<void> send_all(ServeThread& thread, ports::HttpExchange& exchange, Reading reading,
                           Piece first, Piece second) {
  durable::BodyPieces pieces(first.reply.facts.config.content_type);
  bool sent = co_await send_piece(thread, exchange, reading, pieces, first, false);
  Piece piece = std::move(second);
  while (sent) {
    const bool is_last = reading.position == reading.until;
    sent = co_await send_piece(thread, exchange, reading, pieces, piece, is_last);
    if (!sent) break;
    if (is_last) co_return;
    auto next = co_await read_on(thread, exchange, reading, kPatience);
    if (!next) break;
    piece = std::move(*next);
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
  const ServeOptions& options = thread.options;
  const std::size_t at_once = thread.read_size(query.accepts);
  const std::size_t most = options.max_answer > 0 ? options.max_answer : at_once;
  const bool in_parts = options.max_answer > 0 || query.max_bytes ||
                        thread.credential_time(exchange, kMinStreamingTime) < kMinStreamingTime;
  stream::ReadRequest request;
  request.name = name;
  request.from = query.from;
  request.offset = query.offset;
  request.max_bytes = std::min<std::uint64_t>(most, query.max_bytes.value_or(most));
  ports::MemoryHold memory(exchange.memory());
  auto reply = co_await thread.read_for(exchange, std::move(request), memory);
  const std::string_view target = exchange.request().target;
  if (!reply) co_return respond(exchange, durable::answer_error(reply.error(), target));
  if (reply->status != stream::ReadStatus::ok) {
    co_return respond(exchange, durable::answer_unreadable(*reply));
  }
  // The response ends before abandoned records, so that the next request gets their error.
  const core::Offset until =
      std::min(reply->lost_from.value_or(reply->facts.tail), reply->facts.tail);
  if (!in_parts && reply->next < until) {
    Reading reading{std::move(name), reply->facts.id, reply->next, until, {}};
    // Without room for a second part, the response has only the first.
    auto second = co_await read_on(thread, exchange, reading, core::Time::zero());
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
      Piece first{std::move(*reply), std::move(memory)};
      co_await send_all(thread, exchange, std::move(reading), std::move(first), std::move(*second));
      co_return status;
    }
  }
  auto body = durable::join_body(reply->facts.config.content_type, reply->slices);
  if (!body) co_return respond(exchange, durable::answer_error(body.error(), target));
  thread.charge(*body, memory);
  co_return respond(exchange, durable::answer_read(query, *reply, std::move(*body), std::nullopt));
}

}  // namespace drivers
