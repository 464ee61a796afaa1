#include "streams/adapters/chain/hedged_puts.h"

#include <utility>

#include "base/ports/concurrency.h"
#include "base/ports/signal.h"

namespace adapters {
namespace {

// If one request in twenty is slow, three attempts leave one write in 8,000 waiting.
constexpr int kMaxPutAttempts = 3;

}  // namespace

/// The attempts to create one object.
struct HedgedPuts::Race {
  explicit Race(ports::asio::any_io_executor executor) : changed(std::move(executor)) {}

  void note(const core::Result<void>& outcome) {
    running -= 1;
    if (outcome || outcome.error().code == core::Errc::conflict) {
      if (!decided) decided = outcome;
    } else if (!failure || outcome.error().code == core::Errc::unknown) {
      failure = outcome.error();
    }
    changed.notify_all();
  }

  std::uint64_t number = 0;
  std::string name;
  std::vector<core::Bytes> parts;
  int running = 0;
  std::optional<core::Result<void>> decided;  // The object exists.
  std::optional<core::Error> failure;         // `unknown`, if any attempt's outcome is.
  ports::Signal changed;
};

HedgedPuts::HedgedPuts(ports::asio::any_io_executor executor, ports::ObjectStore& store,
                       ports::Timers& timers, std::optional<core::Time> least_delay)
    : executor_(std::move(executor)), store_(store), timers_(timers) {
  if (least_delay) shared_ = std::make_shared<Shared>(Shared{HedgePolicy(*least_delay)});
}

ports::Task<core::Result<void>> HedgedPuts::put(std::uint64_t number, std::string name,
                                                std::vector<core::Bytes> parts) {
  if (!shared_) return store_.put_if_absent(std::move(name), std::move(parts));
  auto attempts = std::make_shared<Race>(executor_);
  attempts->number = number;
  attempts->name = std::move(name);
  attempts->parts = std::move(parts);
  return race(races_.insert(races_.end(), std::move(attempts)));
}

std::optional<std::uint64_t> HedgedPuts::lowest_in_flight() const {
  if (!shared_ || shared_->in_flight.empty()) return std::nullopt;
  return *shared_->in_flight.begin();
}

ports::Task<core::Result<void>> HedgedPuts::race(Races::iterator entry) {
  const std::shared_ptr<Race>& race = *entry;
  const std::uint64_t bytes = core::total_size(race->parts);
  const std::optional<core::Time> delay = shared_->policy.begin(bytes);
  start_attempt(race);
  const auto is_waiting = [&race] { return !race->decided && !race->failure; };
  for (int attempts = 1; delay && attempts < kMaxPutAttempts && is_waiting(); ++attempts) {
    const core::Time hedge_at = timers_.now() + *delay;
    co_await ports::first_of(race->changed.wait(), timers_.sleep_until(hedge_at));
    if (!is_waiting() || !shared_->policy.take_hedge()) break;
    start_attempt(race);
  }
  while (!race->decided && race->running > 0) co_await race->changed.wait();
  const core::Result<void> outcome =
      race->decided ? *race->decided : std::unexpected<core::Error>(*race->failure);
  races_.erase(entry);
  co_return outcome;
}

void HedgedPuts::start_attempt(const std::shared_ptr<Race>& race) {
  race->running += 1;
  shared_->in_flight.insert(race->number);
  ports::spawn(executor_, attempt(store_, timers_, shared_, race));
}

ports::Task<void> HedgedPuts::attempt(ports::ObjectStore& store, ports::Timers& timers,
                                      std::shared_ptr<Shared> shared, std::shared_ptr<Race> race) {
  const core::Time began = timers.now();
  const core::Result<void> outcome = co_await store.put_if_absent(race->name, race->parts);
  if (outcome) shared->policy.note_success(timers.now() - began);
  shared->in_flight.erase(shared->in_flight.find(race->number));
  race->note(outcome);
}

}  // namespace adapters
