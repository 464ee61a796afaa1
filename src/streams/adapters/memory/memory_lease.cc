#include "streams/adapters/memory/memory_lease.h"

namespace adapters {

using ports::Task;

std::optional<core::Life> MemoryLease::held() const {
  return holder_ && clock_.now() < expires_ ? holder_ : std::nullopt;
}

Task<core::Result<core::Life>> MemoryLease::acquire(core::Life self, core::Time ttl) {
  const auto holder = held();
  const bool is_own = holder && holder->node == self.node && holder->epoch <= self.epoch;
  if (holder && !is_own) co_return *holder;
  holder_ = self;
  expires_ = clock_.now() + ttl;
  co_return self;
}

Task<core::Result<void>> MemoryLease::release(core::Life self) {
  if (holder_ == self) holder_.reset();
  co_return core::Result<void>();
}

Task<core::Result<std::optional<core::Life>>> MemoryLease::holder() {
  co_return held();
}

}  // namespace adapters
