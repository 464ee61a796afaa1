#include "streams/protocol/kafka/sasl.h"

#include "base/core/encoding/ascii.h"

namespace kafka {

core::Result<std::string> read_sasl_handshake(std::string_view body, const RequestHeader& header) {
  Reader in = request_reader(body, header);
  std::string mechanism(in.string("mechanism"));
  TRY_VOID(in.finish());
  return mechanism;
}

void write_sasl_handshake(Writer& out, ErrorCode error,
                          const std::vector<std::string_view>& mechanisms) {
  out.i16(static_cast<std::int16_t>(error));
  out.array(mechanisms.size());
  for (const std::string_view mechanism : mechanisms) out.string(mechanism);
}

core::Result<std::string> read_sasl_words(std::string_view body, const RequestHeader& header) {
  Reader in = request_reader(body, header);
  std::string words(in.bytes("auth bytes"));
  in.end_struct();
  TRY_VOID(in.finish());
  return words;
}

void write_sasl_words(Writer& out, std::int16_t version, ErrorCode error, std::string_view message,
                      std::string_view words, std::int64_t session_lifetime_ms) {
  out.i16(static_cast<std::int16_t>(error));
  if (message.empty()) {
    out.nullable_string(std::nullopt);
  } else {
    out.nullable_string(message);
  }
  out.bytes(words);
  if (version >= 1) out.i64(session_lifetime_ms);
  out.end_struct();
}

core::Result<std::string_view> read_oauth_bearer(std::string_view message) {
  constexpr std::string_view kKey = "\1auth=";
  constexpr std::string_view kScheme = "Bearer ";
  const std::size_t at = message.find(kKey);
  if (at != std::string_view::npos && message.ends_with("\1\1")) {
    std::string_view value = message.substr(at + kKey.size());
    value = value.substr(0, value.find('\1'));
    if (core::equal_without_case(value.substr(0, kScheme.size()), kScheme)) {
      return core::trimmed(value.substr(kScheme.size()));
    }
  }
  return core::fail(core::Errc::invalid,
                    "malformed SASL/OAUTHBEARER message: it must contain auth=Bearer TOKEN");
}

}  // namespace kafka
