#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/ports/task.h"
#include "streams/model/state/view.h"

namespace drivers {

/// What was given up together with write-ahead logs (`clouduler admin abandon-wal`), as the command
/// log has it: so every node says the same, also after a start. What was trimmed since is nobody's
/// loss any more.
struct LossList {
  std::uint64_t streams = 0;
  std::vector<std::string> lines;  // One for each of the first thousand.
};

/// Looks at all streams, a slice at a time, unless no log was ever given up.
ports::Task<LossList> losses_in(stream::ViewPtr view, ports::asio::any_io_executor executor);

/// How many streams lost something, for who cannot wait for a walk over all of them.
class LossCount {
 public:
  /// As of the last walk that ended, and begins another one. None: the first one has not ended yet.
  std::optional<std::uint64_t> get(stream::ViewPtr view, ports::asio::any_io_executor executor);

 private:
  struct Known {
    std::optional<std::uint64_t> streams;
    bool is_counting = false;
  };
  static ports::Task<void> count(stream::ViewPtr view, ports::asio::any_io_executor executor,
                                 std::shared_ptr<Known> known);

  std::shared_ptr<Known> known_ = std::make_shared<Known>();  // A walk may outlive this.
};

}  // namespace drivers
