#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/core/backoff.h"
#include "base/ports/timers.h"
#include "streams/adapters/s3/answer.h"
#include "streams/adapters/s3/aws_settings.h"
#include "streams/adapters/s3/credential_supply.h"
#include "streams/adapters/s3/place.h"
#include "streams/adapters/s3/xml.h"

namespace adapters::s3 {

struct TransportOptions {
  std::size_t most_calls = 16;  // Concurrent requests, each of which needs a descriptor.
  core::Time connect_timeout = std::chrono::seconds(5);
  std::string ca_bundle;  // Empty: the system's.
};

/// What requests are counted by; each costs differently.
enum class RequestKind : std::uint8_t { put, get, head, list, remove, multipart, other };
inline constexpr std::size_t kRequestKinds = 7;

struct Counters {
  std::array<std::uint64_t, kRequestKinds> requests{};  // By RequestKind, each try.
  std::uint64_t retries = 0;
  std::uint64_t failures = 0;  // Tries that were not answered, or with 5xx or a refusal.
  std::uint64_t bytes_sent = 0;
  std::uint64_t bytes_received = 0;

  std::uint64_t of(RequestKind kind) const { return requests[static_cast<std::size_t>(kind)]; }
};

/// Amazon S3's limit on a single PUT.
inline constexpr std::uint64_t kMaxWholePutBytes = std::uint64_t{5} << 30;

struct Options {
  /// Of one try: so long, and the time that its bytes take at the slowest rate that is borne.
  core::Time timeout = std::chrono::seconds(15);
  std::uint64_t slowest_bytes_per_sec = 256 << 10;
  /// Of all tries together; a caller that must not give up tries again itself.
  core::BackoffOptions backoff{.first = std::chrono::milliseconds(50),
                               .longest = std::chrono::seconds(2),
                               .give_up_after = std::chrono::seconds(10)};
  int most_tries = 8;
  /// A small read that has no answer by then is asked for once more, beside the first: of some
  /// hundred requests a store answers one after a second, and a takeover waits for each of
  /// thousands.
  core::Time slow_read = std::chrono::milliseconds(300);
  std::uint64_t small_read_bytes = 1 << 20;
  /// A larger read up to this size is repeated too, unless its content has begun to arrive.
  std::uint64_t medium_read_bytes = 8 << 20;
  std::uint64_t most_in_one = 64 << 20;  // Larger objects are sent in parts...
  std::uint64_t part_bytes = 16 << 20;   // ...of so much, in S3 at least 5 MiB.
  std::size_t parts_side_by_side = 4;
  /// While this flag is false, objects of up to `max_whole_bytes` are sent whole instead. The probe
  /// sets it. Null: multipart uploads are used without a probe.
  std::shared_ptr<const std::atomic<bool>> is_multipart_proven;
  std::uint64_t max_whole_bytes = kMaxWholePutBytes;
  TransportOptions transport;
};

struct Request {
  RequestKind kind = RequestKind::other;
  std::string method;
  std::string key;  // Empty: the bucket itself.
  Fields query;
  Fields headers;                 // Signed; names in lower case.
  std::vector<core::Bytes> body;  // Its checksum is sent along.
  std::uint64_t most_answer = 64 << 10;
  bool is_completion = false;  // CompleteMultipartUpload, which must not be repeated after a 409.
  std::shared_ptr<std::atomic<bool>> has_content;  // If given, a set flag prevents the repetition.
};

struct Reply {
  Meaning meaning = Meaning::refused;
  Answer answer;
  ErrorBody error;
  bool is_ambiguous = false;  // This try or an earlier one may have happened, or yet happen.
  RequestKind kind = RequestKind::other;
};

/// Signed requests to one bucket, tried again while that may help: with jittered pauses, bounded in
/// time and number. Used by one executor.
class Client {
 public:
  /// The timers must outlive it.
  Client(Place place, const AwsSettings& settings, ports::Timers& timers, core::Random random,
         Options options);

  ports::Task<core::Result<Reply>> send(Request request);

  /// Of what changes nothing and is small: sent again if it is slow, and the first reply counts.
  ports::Task<core::Result<Reply>> send_twice_if_slow(Request request);

  /// What a reply that is not what was hoped for means to a caller; names bucket, key and code.
  core::Error error_of(const Reply& reply, const std::string& key) const;

  const Place& place() const { return place_; }
  const Options& options() const { return options_; }
  const Counters& counters() const { return counters_; }
  core::Random& random() { return random_; }
  ports::Timers& timers() { return timers_; }

 private:
  ports::Task<core::Result<Reply>> send_later(Request request);
  CurlRequest call_of(const Request& request, const Credentials& credentials) const;
  void correct_clock(const Answer& answer);
  void count(const Request& request, const Reply& reply);

  const Place place_;  // Region and endpoint are always said.
  CredentialSupply credentials_;
  ports::Timers& timers_;
  core::Random random_;
  Options options_;
  std::int64_t store_ahead_ms_ = 0;  // Of our wall clock, as answers said.
  Counters counters_;
  CurlPool transport_;
};

}  // namespace adapters::s3
