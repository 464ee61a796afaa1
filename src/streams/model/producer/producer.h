#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace stream {

/// What an idempotent producer says of one request. Ids are per stream; epochs and sequences are at
/// most 2^53 - 1; sequences count requests from 0 in each epoch.
struct ProducerClaim {
  std::string id;
  std::uint64_t epoch = 0;
  std::uint64_t sequence = 0;
  bool operator==(const ProducerClaim&) const = default;
};

/// Who appended, as far as HTTP knows it. Lies in the write-ahead log beside the records, never in
/// them: what a client puts into headers of its records comes back as it was (P23).
struct AppendIdentity {
  std::optional<ProducerClaim> producer{};
  std::optional<std::string> stream_seq{};
  bool operator==(const AppendIdentity&) const = default;
};

}  // namespace stream
