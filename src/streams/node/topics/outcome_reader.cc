#include "streams/node/topics/outcome_reader.h"

#include <algorithm>
#include <utility>

namespace drivers {
namespace {

// It reads at most this much at once...
constexpr std::size_t kLookBytes = 4u << 20;
// ...and remembers so many markers of a stream, of so many streams.
constexpr std::size_t kMostMarkers = 100'000;
constexpr std::size_t kMostWindows = 100;

}  // namespace

ports::Task<core::Result<std::vector<stream::AbortedRecords>>> OutcomeReader::aborted_in(Run run) {
  stream::AbortedScan scan;
  std::size_t bytes = 0;
  for (const core::Bytes& batches : run.records) {
    CO_TRY_VOID(scan.take(batches.view(), run.next));
    bytes += batches.size();
  }
  if (scan.open().empty()) co_return std::move(scan).finish();
  if (markers_.size() > kMostWindows) markers_.clear();
  std::shared_ptr<Window>& slot = markers_[run.stream];
  if (!slot || !slot->covers(run.next) || slot->size() > kMostMarkers) {
    slot = std::make_shared<Window>(run.next);
  }
  const std::shared_ptr<Window> window = slot;
  const std::map<std::int64_t, core::Offset> open = scan.open();
  // Readers at different offsets replace each other's window, so a large first read would be
  // repeated for every fetch.
  for (const auto& [producer, first] : open) {
    for (;;) {
      const auto commits = window->outcome(producer, run.next, run.tail);
      if (commits) scan.end(producer, *commits);
      if (commits || window->until() >= run.tail || window->ends_at_loss) break;
      bytes = std::min(bytes, kLookBytes);
      CO_TRY_VOID(co_await look_on(window, run.name, bytes));
      bytes *= 2;
    }
  }
  // Without its own marker, a transaction would get the outcome of its producer's next one.
  if (window->revision > run.revision) {
    co_return core::fail(core::Errc::unavailable,
                         "the stream was compacted while its transactions were being read; retry");
  }
  co_return std::move(scan).finish();
}

ports::Task<core::Result<void>> OutcomeReader::look_on(std::shared_ptr<Window> window,
                                                       std::string name, std::size_t max_bytes) {
  stream::ReadRequest request;
  request.name = std::move(name);
  request.from = stream::ReadStart::offset;
  request.offset = window->until();
  request.max_bytes = max_bytes;
  const Engine::Confirmation by_caller;  // Its read of the run has determined Run::tail.
  CO_TRY(const stream::ReadReply read, co_await engine_.read_with(by_caller, std::move(request)));
  if (read.status == stream::ReadStatus::lost) {
    if (window->until() == read.start) window->ends_at_loss = true;
    co_return core::Result<void>{};
  }
  if (read.status != stream::ReadStatus::ok || read.next <= read.start) {
    co_return core::fail(core::Errc::unavailable,
                         "the stream changed while its transactions were being read; retry");
  }
  // Somebody else may have been quicker.
  if (window->until() != read.start) co_return core::Result<void>{};
  window->revision = std::max(window->revision, read.facts.revision);
  for (const stream::BatchSlice& slice : read.slices) {
    CO_TRY_VOID(window->take(slice.batches.view(), slice.end));
  }
  co_return core::Result<void>{};
}

}  // namespace drivers
