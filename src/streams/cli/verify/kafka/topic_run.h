#pragma once

#include <string>

#include "base/ports/task.h"
#include "streams/cli/verify/journal_file.h"
#include "streams/cli/verify/options.h"
#include "streams/verify/judge.h"
#include "streams/verify/testimony.h"

namespace app::verify {

/// What the writers and the reader of one run of `verify --kafka` share. All on one thread.
struct TopicRun {
  VerifyOptions options;
  Testimony testimony{};
  JournalFile journal{};

  bool writing_ends = false;  // No new batches or transactions.
  std::string gave_up{};      // Not empty: why there can be no verdict.
  std::uint64_t batches = 0;

  /// One line of the testimony; a journal that cannot be written ends the run.
  void note(const std::string& line);
};

/// The whole of it: writes (or not, for --check), reads, judges. An error: there is no verdict.
ports::Task<core::Result<Judgement>> verify(ports::asio::any_io_executor executor, TopicRun& run);

}  // namespace app::verify
