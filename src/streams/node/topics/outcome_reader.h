#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "streams/engine/engine.h"
#include "streams/model/record/aborted_scan.h"

namespace drivers {

/// Finds which transactions in a run of a stream's records were aborted. Most end in the run or
/// right behind it; for the others it reads on, and remembers what it saw there.
///
/// Lives on the logic thread.
class OutcomeReader {
 public:
  explicit OutcomeReader(Engine& engine) : engine_(engine) {}

  struct Run {
    core::StreamId stream{};
    std::string name;
    std::vector<core::Bytes> records;  // Whole batches.
    core::Offset next = 0;             // Behind them.
    core::Offset tail = 0;             // Before it is the marker of every transaction that has one.
    std::uint64_t revision = 0;        // StreamFacts::revision of the records.
  };
  /// unavailable: key compaction may have removed the run's markers since; read the run again.
  ports::Task<core::Result<std::vector<stream::AbortedRecords>>> aborted_in(Run run);

 private:
  struct Window : stream::MarkerWindow {
    using MarkerWindow::MarkerWindow;
    std::uint64_t revision = 0;  // The newest one that was read.
    /// Abandoned records follow. They may have held any marker, so a transaction that is still open
    /// here has no known outcome, and counts as aborted.
    bool ends_at_loss = false;
  };

  ports::Task<core::Result<void>> look_on(std::shared_ptr<Window> window, std::string name,
                                          std::size_t max_bytes);

  Engine& engine_;
  std::map<core::StreamId, std::shared_ptr<Window>> markers_;
};

}  // namespace drivers
