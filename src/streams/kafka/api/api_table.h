#pragma once

#include <memory>
#include <span>

#include "base/core/result.h"
#include "streams/protocol/kafka/api.h"

namespace drivers {

struct KafkaCall;
class KafkaExchange;

/// Returns all APIs that the server supports, sorted by key.
std::span<const kafka::Api> kafka_apis();

// The arguments of these functions must refer to elements of kafka_apis().

/// Whether a client must authenticate before it uses the API.
bool needs_token(const kafka::Api& api);

/// Fails with `invalid` if the body is malformed.
core::Result<std::unique_ptr<KafkaExchange>> decode_request(const KafkaCall& call);

}  // namespace drivers
