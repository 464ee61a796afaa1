#include "streams/node/admin/loss_list.h"

#include <fmt/format.h>

#include <utility>

#include "base/drivers/slice.h"
#include "base/ports/concurrency.h"

namespace drivers {
namespace {

constexpr std::size_t kMostLines = 1'000;

}  // namespace

ports::Task<LossList> losses_in(stream::ViewPtr view, ports::asio::any_io_executor executor) {
  LossList found;
  if (view->nodes.abandoned.empty()) co_return found;
  Slice slice(executor);
  for (const auto& [id, row] : view->streams) {
    if (slice.is_full()) co_await slice.pause();
    if (row.deleted || !row.loss || row.start > row.loss->offset) continue;
    found.streams += 1;
    if (found.lines.size() >= kMostLines) continue;
    found.lines.push_back(fmt::format(
        "stream {}: any acknowledged records from record {} on were lost when the write-ahead log "
        "of node {} epoch {} was abandoned",
        row.name, row.loss->offset, raw(row.loss->life.node), raw(row.loss->life.epoch)));
  }
  co_return found;
}

std::optional<std::uint64_t> LossCount::get(stream::ViewPtr view,
                                            ports::asio::any_io_executor executor) {
  if (view->nodes.abandoned.empty()) return 0;
  if (!std::exchange(known_->is_counting, true)) {
    auto counting = count(std::move(view), executor, known_);
    ports::spawn(executor, std::move(counting));
  }
  return known_->streams;
}

ports::Task<void> LossCount::count(stream::ViewPtr view, ports::asio::any_io_executor executor,
                                   std::shared_ptr<Known> known) {
  const LossList found = co_await losses_in(std::move(view), std::move(executor));
  known->streams = found.streams;
  known->is_counting = false;
}

}  // namespace drivers
