#include "containers/service/kept_state.h"

#include <memory>
#include <utility>

#include "containers/model/apply/machine.h"

namespace drivers {

core::Result<KeptState> replay(const std::optional<ports::LogSnapshot>& snapshot,
                               const std::vector<ports::LogEntry>& entries) {
  cmdlog::Replica<container::Machine> replica;
  if (snapshot) TRY_VOID(replica.install(snapshot->index, snapshot->checksum, snapshot->parts));
  for (const ports::LogEntry& entry : entries) {
    TRY_VOID(replica.apply(entry.index, entry.payload, entry.checksum));
  }
  replica.publish();
  return KeptState{.state = *replica.state(), .checksum = replica.checksum()};
}

ports::LogSnapshot snapshot_of(KeptState kept) {
  constexpr std::size_t kAtOnce = 100'000;
  const core::Index index = kept.state.applied;
  container::SnapshotWriter writer(std::make_shared<container::State>(std::move(kept.state)));
  while (!writer.step(kAtOnce)) {
  }
  return {.index = index, .checksum = kept.checksum, .parts = std::move(writer).finish()};
}

}  // namespace drivers
