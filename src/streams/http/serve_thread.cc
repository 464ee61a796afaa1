#include "streams/http/serve_thread.h"

#include <algorithm>
#include <utility>

#include "streams/protocol/http/read.h"

namespace drivers {
namespace {

std::size_t bytes_in(const stream::ReadReply& reply) {
  std::size_t bytes = 0;
  for (const stream::BatchSlice& slice : reply.slices) bytes += slice.batches.size();
  return bytes;
}

}  // namespace

ports::Task<core::Result<stream::ReadReply>> ServeThread::read_for(ports::HttpExchange& exchange,
                                                                   stream::ReadRequest request,
                                                                   ports::MemoryHold& memory,
                                                                   core::Time patience) {
  const core::Time give_up = clock.now() + patience;
  for (;;) {
    std::size_t bytes = 0;
    {
      const ports::MemoryPromise promise(memory.account(), request.max_bytes);
      request.max_bytes = promise.bytes();
      request.at_ms = clock.wall_now();
      auto reply = co_await read(request);
      if (!reply) co_return reply;
      if (reply->status == stream::ReadStatus::ok && has_expired(exchange)) {
        durable::cut_reply(*reply, reply->start);
      }
      bytes = bytes_in(*reply);
      if (memory.resize(bytes)) co_return reply;
    }
    // The records are read again, because a waiting request must hold nothing.
    memory.release();
    const bool has_room = co_await wait_for_room(exchange, memory, bytes, give_up);
    if (!has_room) co_return core::fail(core::Errc::unavailable, kOverloaded);
  }
}

ports::Task<bool> ServeThread::wait_for_room(ports::HttpExchange& exchange,
                                             ports::MemoryHold& memory, std::size_t bytes,
                                             core::Time give_up) const {
  while (clock.now() < give_up && !ending) {
    const ports::HttpWake wake = co_await exchange.wait(ports::RequestMemory::kPollInterval);
    if (wake == ports::HttpWake::peer_gone) break;
    if (memory.resize(bytes)) co_return true;
  }
  co_return false;
}

void ServeThread::charge(std::vector<core::Bytes>& body, ports::MemoryHold& memory) {
  metrics.body_bytes_out.add(core::total_size(body));
  memory.attach_to(body);
}

core::Time ServeThread::credential_time(const ports::HttpExchange& exchange,
                                        core::Time limit) const {
  const std::optional<core::WallMs> expiry_ms = exchange.credential_expiry_ms();
  if (!expiry_ms) return limit;
  const std::chrono::milliseconds left(std::max<core::WallMs>(*expiry_ms - clock.wall_now(), 0));
  return std::min<core::Time>(left, limit);
}

}  // namespace drivers
