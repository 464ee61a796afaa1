#include "streams/protocol/kafka/client/question.h"

#include <utility>

namespace kafka {

std::string frame_of(const Question& question, std::int32_t correlation) {
  Writer head(false);
  head.i16(static_cast<std::int16_t>(question.key));
  head.i16(question.version);
  head.i32(correlation);
  head.string("clouduler");  // Never compact.
  head.i8(0);                // No tagged fields.
  const std::string text = head.take();
  Writer frame(false);
  frame.bytes(text + question.body);
  return frame.take();
}

core::Result<std::string_view> open_answer(std::string_view frame, std::int32_t correlation) {
  Reader in(frame, true);
  const std::int32_t answered = in.i32("correlation id");
  in.end_struct();
  TRY_VOID(in.finish());
  if (answered != correlation) {
    return core::fail(core::Errc::invalid, "the broker's response has the wrong correlation ID");
  }
  return in.rest();
}

bool may_pass(ErrorCode error) {
  switch (error) {
    case ErrorCode::leader_not_available:
    case ErrorCode::not_leader_or_follower:
    case ErrorCode::request_timed_out:
    case ErrorCode::coordinator_load_in_progress:
    case ErrorCode::coordinator_not_available:
    case ErrorCode::not_coordinator:
    case ErrorCode::concurrent_transactions:
    case ErrorCode::fenced_leader_epoch:
    case ErrorCode::unknown_leader_epoch: return true;
    default: return false;
  }
}

core::Error refusal(ErrorCode error, std::string_view message) {
  std::string line = name_of(error);
  if (message.empty() && error == ErrorCode::unknown_topic_or_partition) {
    message = "no such topic or partition; `clouduler topic ls` lists the topics";
  }
  if (!message.empty()) line += ": " + std::string(message);
  core::Error refused{may_pass(error) ? core::Errc::unavailable : core::Errc::conflict,
                      std::move(line)};
  refused.status = static_cast<std::int16_t>(error);
  return refused;
}

}  // namespace kafka
