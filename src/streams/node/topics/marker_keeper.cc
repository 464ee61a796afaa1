#include "streams/node/topics/marker_keeper.h"

#include <utility>

#include "base/ports/concurrency.h"

namespace drivers {
namespace {

constexpr std::size_t kAtOnce = 1'000;
constexpr core::Time kTryAgain = std::chrono::milliseconds(250);

}  // namespace

/// Markers that are written together, so that one flush has all of them.
struct MarkerKeeper::Round {
  explicit Round(ports::asio::any_io_executor executor) : ended(std::move(executor)) {}
  std::vector<stream::MarkedStream> marked;
  std::size_t left = 0;
  std::string trouble;
  ports::Signal ended;
};

ports::Task<void> MarkerKeeper::run() {
  std::string told;
  for (;;) {
    const stream::ViewPtr view = local_.view();
    std::vector<stream::MarkerDebt> debts =
        stream::plan_markers(*view, local_.life(), kind_, kAtOnce);
    if (debts.empty()) {
      co_await local_.proposer().changed(view->applied);
      continue;
    }
    const bool has_paid = co_await pay(std::move(debts));
    if (!has_paid) {
      co_await local_.timers().sleep_until(local_.timers().now() + kTryAgain);
    }
  }
}

ports::Task<void> MarkerKeeper::write_one(stream::MarkerDebt debt, std::shared_ptr<Round> round) {
  const stream::MarkedStream marked{static_cast<std::uint64_t>(debt.marker.producer), debt.number,
                                    debt.stream};
  const auto written = co_await write_(std::move(debt));
  if (written) round->marked.push_back(marked);
  if (--round->left == 0) round->ended.notify_all();
}

/// False: nothing could be done.
ports::Task<bool> MarkerKeeper::pay(std::vector<stream::MarkerDebt> debts) {
  const ports::asio::any_io_executor executor = local_.executor();
  const auto round = std::make_shared<Round>(executor);
  round->left = debts.size();
  for (stream::MarkerDebt& debt : debts) {
    ports::spawn(executor, write_one(std::move(debt), round));
  }
  while (round->left > 0) co_await round->ended.wait();
  if (round->marked.empty()) co_return false;
  const stream::Command command = stream::MarkStreams{local_.life(), std::move(round->marked)};
  const auto outcome = co_await local_.proposer().propose(command);
  co_return outcome && outcome->holds();
}

}  // namespace drivers
