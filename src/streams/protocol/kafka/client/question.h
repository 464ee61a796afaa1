#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/core/result.h"
#include "streams/protocol/kafka/api.h"
#include "streams/protocol/kafka/errors.h"

namespace kafka {

// The protocol from the other side, for `clouduler topic`, `group`, `produce` and `consume`. Each
// API is spoken in one version: one with compact lengths, that this server has and Kafka since 3.0.

/// What a client asks: ask_x() writes it, hear_x() reads the answer.
struct Question {
  ApiKey key;
  std::int16_t version;
  std::string body;
};

/// The whole request, its length in front.
std::string frame_of(const Question& question, std::int32_t correlation);

/// What an answer says behind its header; a view into `frame`, which is without its length.
/// invalid: it answers another question.
core::Result<std::string_view> open_answer(std::string_view frame, std::int32_t correlation);

/// For a moment only: whoever asks again, perhaps another node, may hear better.
bool may_pass(ErrorCode error);

/// The server's refusal for a human. unavailable if it may pass, else conflict. `status` is the
/// code.
core::Error refusal(ErrorCode error, std::string_view message = {});

inline constexpr std::int32_t kTimeoutMs = 30'000;

inline ErrorCode read_error(Reader& in) {
  return static_cast<ErrorCode>(in.i16("error code"));
}

inline std::string text_or_nothing(const std::optional<std::string_view>& text) {
  return std::string(text.value_or(""));
}

}  // namespace kafka
