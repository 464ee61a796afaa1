#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"
#include "streams/protocol/kafka/api.h"
#include "streams/protocol/kafka/errors.h"

namespace kafka {

// How a client says who it is: SaslHandshake names a mechanism, SaslAuthenticate carries its words.

inline constexpr ApiKey kSaslHandshake{17};
inline constexpr ApiKey kSaslAuthenticate{36};

// What who may not is told.
inline constexpr ErrorCode kTopicDenied{29};
inline constexpr ErrorCode kGroupDenied{30};
inline constexpr ErrorCode kUnknownMechanism{33};
inline constexpr ErrorCode kIllegalSaslState{34};
inline constexpr ErrorCode kAuthenticationFailed{58};

/// The mechanism that the client wants.
core::Result<std::string> read_sasl_handshake(std::string_view body, const RequestHeader& header);
void write_sasl_handshake(Writer& out, ErrorCode error,
                          const std::vector<std::string_view>& mechanisms);

core::Result<std::string> read_sasl_words(std::string_view body, const RequestHeader& header);
/// The client must authenticate again within `session_lifetime_ms`, unless that is 0.
void write_sasl_words(Writer& out, std::int16_t version, ErrorCode error, std::string_view message,
                      std::string_view words, std::int64_t session_lifetime_ms = 0);

/// Returns the bearer token in the first message of SASL/OAUTHBEARER (RFC 7628), and ignores the
/// authorization ID and extensions. The result refers to `message`.
core::Result<std::string_view> read_oauth_bearer(std::string_view message);

}  // namespace kafka
