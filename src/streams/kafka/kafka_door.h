#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/drivers/access/token_book.h"
#include "base/ports/timers.h"
#include "streams/kafka/kafka_handler.h"
#include "streams/ports/frames.h"

namespace drivers {

/// Kafka's protocol where clients must say who they are first: each connection has a guest of its
/// own, and `handler` answers what its token grants.
class KafkaDoor final : public ports::FrameHandler {
 public:
  /// `secret`: chance, of this node alone.
  /// Only wall_now() of `clock` is used, from any thread.
  KafkaDoor(KafkaHandler& handler, KafkaListener listener, const TokenBook& book,
            const ports::Timers& clock, std::string secret)
      : handler_(handler),
        listener_(listener),
        book_(book),
        clock_(clock),
        secret_(std::move(secret)) {}

  std::unique_ptr<ports::FrameHandler> admit(const ports::MemoryAccount& memory) override;
  ports::Task<ports::FrameReply> handle(core::Bytes frame, const std::string& from) override;
  bool may_overlap(const core::Bytes& frame) const override { return handler_.may_overlap(frame); }

 private:
  class Guest;

  KafkaHandler& handler_;
  const KafkaListener listener_;
  const TokenBook& book_;
  const ports::Timers& clock_;
  const std::string secret_;
  std::atomic<std::uint64_t> guests_{0};
};

}  // namespace drivers
