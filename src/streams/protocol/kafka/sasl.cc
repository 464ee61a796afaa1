#include "streams/protocol/kafka/sasl.h"

namespace kafka {

core::Result<std::string> read_sasl_handshake(std::string_view body, const RequestHeader& header) {
  Reader in(body, header.flexible);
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
  Reader in(body, header.flexible);
  std::string words(in.bytes("auth bytes"));
  in.end_struct();
  TRY_VOID(in.finish());
  return words;
}

void write_sasl_words(Writer& out, std::int16_t version, ErrorCode error, std::string_view message,
                      std::string_view words) {
  out.i16(static_cast<std::int16_t>(error));
  if (message.empty()) {
    out.nullable_string(std::nullopt);
  } else {
    out.nullable_string(message);
  }
  out.bytes(words);
  if (version >= 1) out.i64(0);  // It need not say so again before long.
  out.end_struct();
}

}  // namespace kafka
