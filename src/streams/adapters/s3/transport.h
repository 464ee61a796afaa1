#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/core/bytes.h"
#include "base/core/result.h"
#include "base/core/time.h"
#include "base/ports/task.h"
#include "streams/adapters/s3/answer.h"

namespace adapters::s3 {

/// One HTTP request as it goes out.
struct Call {
  std::string method;
  std::string url;
  std::vector<std::pair<std::string, std::string>> headers;
  std::vector<core::Bytes> body;  // One after the other.
  std::uint64_t most_answer = 0;  // An answer with a larger body is not taken.
  core::Time timeout{};
  std::function<void(Call&)> finish;  // Adds what costs by the byte, on the transport's thread.
};

struct TransportOptions {
  std::size_t most_calls = 16;  // Side by side, each a descriptor; more wait for their turn.
  core::Time connect_timeout = std::chrono::seconds(5);
  std::string ca_bundle;  // Empty: the system's.
};

/// HTTP requests over libcurl on a thread of its own, many side by side over connections that are
/// kept. It never tries again by itself what it knows to have failed.
///
/// Destroying it ends what is under way, which is answered as lost; the executors of those who
/// wait must still be there then.
class Transport {
 public:
  explicit Transport(TransportOptions options);
  Transport(const Transport&) = delete;
  Transport& operator=(const Transport&) = delete;
  ~Transport();

  /// unknown: the caller was cancelled; the request goes on. Whatever else happened is in the
  /// answer.
  ports::Task<core::Result<Answer>> send(Call call);

 private:
  class Worker;
  std::unique_ptr<Worker> worker_;
};

}  // namespace adapters::s3
