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
  KafkaDoor(KafkaHandler& handler, const TokenBook& book, std::string secret)
      : handler_(handler), book_(book), secret_(std::move(secret)) {}

  std::unique_ptr<ports::FrameHandler> admit() override;
  ports::Task<ports::FrameReply> handle(core::Bytes frame, const std::string& from) override;
  bool may_overlap(const core::Bytes& frame) const override { return handler_.may_overlap(frame); }

 private:
  class Guest;

  KafkaHandler& handler_;
  const TokenBook& book_;
  const std::string secret_;
  std::atomic<std::uint64_t> guests_{0};
};

}  // namespace drivers
