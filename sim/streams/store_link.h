#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "sim/base/world.h"
#include "streams/ports/segment_store.h"

namespace sim {

/// What goes wrong between one node and a store.
struct LinkFaults {
  bool is_cut = false;         // Requests are refused; answers that were on their way are lost.
  bool is_hung = false;        // Requests wait until it is not.
  core::Time delay{0};         // Each way.
  std::string out_of_reach{};  // Names with this in them are refused; empty: none.
};

/// The requests that the S3 adapter would send, without retries and multipart uploads.
struct BucketRequests {
  std::uint64_t puts = 0;
  std::uint64_t gets = 0;  // With HEAD.
  std::uint64_t lists = 0;
  std::uint64_t deletes = 0;
  std::uint64_t put_bytes = 0;
};

/// One node's way to a store that others reach by theirs.
class StoreLink final : public ports::SegmentStore {
 public:
  StoreLink(SimWorld& world, ports::SegmentStore& store) : world_(world), store_(store) {}

  LinkFaults& faults() { return faults_; }
  /// Requests that failed because of a fault of this link or of the store.
  std::uint64_t failures() const { return failures_; }
  BucketRequests& requests() { return requests_; }

  ports::Task<core::Result<void>> put_if_absent(std::string name,
                                                std::vector<core::Bytes> parts) override;
  ports::Task<core::Result<core::Bytes>> get_range(std::string name, std::uint64_t position,
                                                   std::uint64_t length) override;
  ports::Task<core::Result<ports::ObjectInfo>> head(std::string name) override;
  ports::Task<core::Result<std::vector<ports::ObjectInfo>>> list(std::string prefix) override;
  ports::Task<core::Result<void>> remove(std::string name) override;
  ports::Task<core::Result<void>> remove_all(std::vector<std::string> names) override;
  ports::Task<core::Result<void>> write(ports::SegmentWrite write) override;
  ports::Task<core::Result<void>> seal(std::string name, bool discards) override;

 private:
  using Request = std::function<ports::Task<core::Result<void>>()>;

  ports::Task<core::Result<void>> change(std::string name, Request request);
  ports::Task<core::Result<void>> remove_one(const std::string& name);
  ports::Task<core::Result<void>> reach(std::string name);
  /// `lost` is what a caller makes of an answer that did not come.
  ports::Task<core::Result<void>> come_back(core::Errc lost);
  template <class T>
  core::Result<T> counted(core::Result<T> result);

  SimWorld& world_;
  ports::SegmentStore& store_;
  LinkFaults faults_;
  std::uint64_t failures_ = 0;
  BucketRequests requests_;
};

}  // namespace sim
