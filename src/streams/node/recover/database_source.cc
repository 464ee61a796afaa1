#include "streams/node/recover/database_source.h"

#include <fmt/format.h>

#include <utility>

#include "streams/engine/log/archive_store.h"
#include "streams/model/state/snapshot.h"

namespace drivers {
namespace {

constexpr std::size_t kDatabaseEntriesAtOnce = 1'000;

// A running node can truncate the log between the read of its snapshot and that of its entries.
constexpr int kDatabaseReadTries = 3;

ports::Task<core::Result<void>> load_database(ports::CommandLog& log, DatabaseContent& content) {
  CO_TRY(const auto snapshot, co_await log.load_snapshot());
  stream::LogState& state = content.state;
  if (snapshot) {
    CO_TRY(state.view, stream::decode_snapshot(snapshot->parts));
    state.checksum = snapshot->checksum;
    content.snapshot = state;
  }
  stream::LogSegment& segment = content.entries.segment;
  segment.after = state.view.applied;
  segment.checksum = state.checksum;
  for (;;) {
    CO_TRY(auto entries, co_await log.read(state.view.applied, kDatabaseEntriesAtOnce));
    if (entries.empty()) co_return core::Result<void>();
    for (ports::LogEntry& entry : entries) {
      CO_TRY_VOID(stream::apply_payload(state, entry.payload));
      if (entry.index != state.view.applied || entry.checksum != state.checksum) {
        co_return core::fail(core::Errc::corrupt,
                             fmt::format("command log entry {} does not continue the entries "
                                         "before it",
                                         raw(entry.index)));
      }
      segment.entries.push_back(std::move(entry.payload));
    }
  }
}

}  // namespace

ports::Task<core::Result<DatabaseContent>> read_database(ports::CommandLog& log) {
  for (int tries = 1;; ++tries) {
    DatabaseContent content;
    const auto loaded = co_await load_database(log, content);
    content.entries.segment.log = log_identity(content.state.view);
    if (loaded) co_return content;
    const core::Errc code = loaded.error().code;
    const bool is_last = tries == kDatabaseReadTries;
    if (code == core::Errc::corrupt || (is_last && code == core::Errc::not_found)) {
      content.damage = loaded.error().context;
      co_return content;
    }
    if (is_last) co_return std::unexpected(loaded.error());
  }
}

}  // namespace drivers
