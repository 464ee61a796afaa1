#include "streams/model/loss/lost_commits.h"

#include <set>

namespace stream {

void discard_staged_offsets(GroupLedger& ledger) {
  std::set<std::uint64_t> producers;
  for (const auto& [name, group] : ledger.groups()) {
    producers.insert(group.offsets.producers().begin(), group.offsets.producers().end());
  }
  for (const std::uint64_t producer : producers) ledger.apply(StoredOutcome{producer, false});
}

}  // namespace stream
