#pragma once

#include <optional>

#include "sim/base/world.h"
#include "streams/ports/lease.h"

namespace sim {

/// The lease as the database has it, on the world's own time, which no node's clock touches. Kept
/// by the world: it survives the nodes that ask for it.
class SimLeaseStore {
 public:
  explicit SimLeaseStore(const SimWorld& world) : world_(world) {}

  core::Life acquire(core::Life self, core::Time ttl);
  void release(core::Life self);
  std::optional<core::Life> holder() const;

 private:
  const SimWorld& world_;
  std::optional<core::Life> holder_;
  core::Time expires_{0};
};

/// What goes wrong between one node and the lease, in percent of requests.
struct LeaseFaults {
  std::uint64_t unavailable = 0;    // Refused; nothing happens.
  std::uint64_t lost_requests = 0;  // Answered `unknown`; did not happen.
  std::uint64_t lost_answers = 0;   // Answered `unknown`; happened.
  std::uint64_t late_requests = 0;  // Answered `unknown`; happen up to `late_by` afterwards.
  std::uint64_t late_answers = 0;   // Happened, and told up to `late_by` afterwards: out of date.
  core::Time late_by = std::chrono::seconds(30);
  core::Time least_latency = std::chrono::microseconds(100);
  core::Time most_latency = std::chrono::milliseconds(1);
  bool is_cut = false;           // Everything is unavailable.
  bool is_given_to_all = false;  // Whoever asks has it, whoever else does as well.
};

/// One node's way to the lease. A request, once sent, arrives even if its sender dies meanwhile.
class SimLease final : public ports::Lease {
 public:
  SimLease(SimWorld& world, SimLeaseStore& store) : world_(world), store_(store) {}

  LeaseFaults& faults() { return faults_; }

  ports::Task<core::Result<core::Life>> acquire(core::Life self, core::Time ttl) override;
  ports::Task<core::Result<void>> release(core::Life self) override;
  ports::Task<core::Result<std::optional<core::Life>>> holder() override;

 private:
  /// What becomes of a request is drawn when it is sent.
  enum class Fate { done, refused, lost_request, lost_answer, late_request, late_answer };

  Fate draw_fate();
  core::Time draw(core::Time least, core::Time most);
  ports::Task<core::Result<void>> send(std::function<void()> request);

  SimWorld& world_;
  SimLeaseStore& store_;
  LeaseFaults faults_;
};

}  // namespace sim
