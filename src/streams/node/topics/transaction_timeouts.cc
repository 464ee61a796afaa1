#include "streams/node/topics/transaction_timeouts.h"

#include <utility>
#include <vector>

#include "base/drivers/slice.h"

namespace drivers {
namespace {

constexpr core::Time kInterval = std::chrono::seconds(1);
// Like Kafka: how long a transactional id is remembered that nobody uses.
constexpr std::chrono::milliseconds kIdle = std::chrono::hours(7 * 24);
// What is looked at, and told, in one go.
constexpr std::size_t kAbortsAtOnce = Slice::kSteps;

}  // namespace

ports::Task<void> TransactionTimeouts::run() {
  for (;;) {
    co_await local_.timers().sleep_until(local_.timers().now() + kInterval);
    if (local_.holds_lease() && !local_.is_stopping()) co_await round();
  }
}

/// Once over all producers that have a name, a slice at a time.
ports::Task<void> TransactionTimeouts::round() {
  Slice slice(local_.executor());
  for (std::uint64_t from = stream::kFirstProducer; from != stream::kNoMoreProducers;) {
    std::vector<stream::Command> commands = look(from);
    if (from != stream::kNoMoreProducers) co_await slice.pause();
    // What the log refuses has changed meanwhile, and what it cannot take now is left for later.
    if (!commands.empty()) {
      (void)co_await local_.proposer().propose_all(std::move(commands));
    }
  }
}

/// What is to be said of the next producers.
std::vector<stream::Command> TransactionTimeouts::look(std::uint64_t& from) {
  const stream::ViewPtr view = local_.view();
  const core::PlausibleTime present = local_.now();
  const core::WallMs used_ms = present.cutoff_ms(kIdle.count());
  std::vector<std::uint64_t> idle = stream::idle_producers(*view, used_ms, from, kAbortsAtOnce);
  std::vector<stream::Command> commands;
  const core::Time now = local_.timers().now();
  for (stream::EndTransaction& late : clock_.look(*view, local_.life(), now, from, kAbortsAtOnce)) {
    late.at_ms = present.date_ms();
    commands.emplace_back(late);
  }
  if (!idle.empty()) {
    commands.emplace_back(stream::ForgetProducers{local_.life(), std::move(idle), used_ms});
  }
  return commands;
}

}  // namespace drivers
