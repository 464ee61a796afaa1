#include "streams/protocol/kafka/client/sasl.h"

#include "streams/protocol/kafka/client/question.h"
#include "streams/protocol/kafka/sasl.h"

namespace kafka {
namespace {

/// These come before a client knows what the server speaks, so they are in an old form.
std::string old_frame(ApiKey key, std::int16_t version, const std::string& body) {
  Writer head(false);
  head.i16(static_cast<std::int16_t>(key));
  head.i16(version);
  head.i32(0);  // Nothing else is under way.
  head.string("clouduler");
  const std::string text = head.take();
  Writer frame(false);
  frame.bytes(text + body);
  return frame.take();
}

std::vector<std::string> sasl_requests(std::string_view mechanism, const std::string& message) {
  Writer handshake(false);
  handshake.string(mechanism);
  Writer authentication(false);
  authentication.bytes(message);
  return {old_frame(kSaslHandshake, 1, handshake.take()),
          old_frame(kSaslAuthenticate, 0, authentication.take())};
}

}  // namespace

std::vector<std::string> greeting_of(std::string_view user, std::string_view password) {
  const std::string nothing(1, '\0');
  return sasl_requests("PLAIN", nothing + std::string(user) + nothing + std::string(password));
}

std::vector<std::string> bearer_greeting(std::string_view token) {
  return sasl_requests("OAUTHBEARER", "n,,\1auth=Bearer " + std::string(token) + "\1\1");
}

core::Result<void> hear_greeting(std::string_view answer, bool is_bearer) {
  Reader in(answer, false);
  (void)in.i32("correlation id");
  const auto error = static_cast<ErrorCode>(in.i16("error code"));
  TRY_VOID(in.finish());
  if (error == ErrorCode::none) return {};
  if (error == kAuthenticationFailed) {
    std::string reason = "the access token is unknown or revoked, or has expired";
    if (is_bearer) reason = in.nullable_string("error message").value_or("no reason was given");
    return core::fail(core::Errc::conflict, "authentication failed: " + reason);
  }
  if (error == kIllegalSaslState) {
    return core::fail(core::Errc::conflict,
                      "this Kafka listener does not use access tokens; run the command without "
                      "--token-file and CLOUDULER_TOKEN_FILE");
  }
  return std::unexpected<core::Error>(refusal(error));
}

}  // namespace kafka
