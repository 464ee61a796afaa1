#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/adapters/files/worker_pool.h"
#include "streams/adapters/rados/rados_connection.h"
#include "streams/ports/segment_store.h"

namespace adapters {

/// The objects of a replicated pool of Ceph. An extended attribute has each object's version or its
/// seal, and the primary OSD compares it in the same transaction as a write.
///
/// The first request connects. While Ceph is away, requests fail after the timeout.
class RadosStore final : public ports::SegmentStore {
 public:
  /// The default is below stream::WalStallTracker::kRetryAllowance.
  explicit RadosStore(RadosUrl url, std::chrono::seconds timeout = std::chrono::seconds(15))
      : url_(std::move(url)), timeout_(timeout) {}

  ports::Task<core::Result<void>> put_if_absent(std::string name,
                                                std::vector<core::Bytes> parts) override;
  ports::Task<core::Result<core::Bytes>> get_range(std::string name, std::uint64_t position,
                                                   std::uint64_t length) override;
  ports::Task<core::Result<ports::ObjectInfo>> head(std::string name) override;
  ports::Task<core::Result<std::vector<ports::ObjectInfo>>> list(std::string prefix) override;
  ports::Task<core::Result<void>> remove(std::string name) override;
  ports::Task<core::Result<void>> write(ports::SegmentWrite write) override;
  ports::Task<core::Result<void>> seal(std::string name, bool discards) override;

 private:
  enum class Access : std::uint8_t { read, write };
  using Request = std::function<int(const RadosConnection&)>;

  core::Result<std::shared_ptr<RadosConnection>> connect();
  /// Blocks. `name` is for the error.
  core::Result<void> send(Access access, const std::string& name, const Request& request);
  core::Error error_of(Access access, const std::string& name, int result) const;

  const RadosUrl url_;
  const std::chrono::seconds timeout_;
  std::mutex mutex_;
  std::shared_ptr<RadosConnection> connection_;  // Null: the next request connects.
  core::Error connect_failure_;
  std::chrono::steady_clock::time_point connect_failed_at_;
  // Last, because their threads use the members above. An append waits for no other request.
  WorkerPool appends_{2};
  WorkerPool others_{8};
};

}  // namespace adapters
