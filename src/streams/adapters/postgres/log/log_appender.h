#pragma once

#include <atomic>
#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "streams/adapters/postgres/log/known_server.h"
#include "streams/adapters/postgres/log/log_end.h"
#include "streams/adapters/postgres/session.h"

namespace adapters {

/// Appends to the log of one schema, beside others who do. Blocks; one thread at a time.
///
/// A batch is one statement, which inserts it right behind the entry that this process takes for
/// the last; the index is the table's key, so of several writers one succeeds and the others try
/// again behind it. An attempt without an answer is settled by another one at the same index.
class LogAppender {
 public:
  /// `known`, `server` and `is_stopping` are shared with other threads. `patience` is for one
  /// append and all its attempts.
  LogAppender(SqlSession session, KnownEnd& known, KnownServer& server,
              const std::atomic<bool>& is_stopping, std::chrono::milliseconds patience);

  /// As ports::CommandLog::append. corrupt: the log no longer has what was in it. Writes only
  /// to the server with the identity `expected_server`.
  core::Result<core::Index> append(const std::vector<std::string>& batch,
                                   std::string expected_server);

 private:
  enum class Tried : std::uint8_t { inserted, no_predecessor, other_server };

  /// One append under way.
  struct Attempt {
    LogDraft draft;
    std::string server;
    std::optional<SqlError> unsure;  // An earlier attempt at this index has no answer.
  };

  SqlResult<Tried> try_insert(const Attempt& attempt);
  core::Result<core::Index> end_on_other_server(const Attempt& attempt);
  SqlResult<LogGlimpse> look_at(const Attempt& attempt);
  core::Result<std::optional<core::Index>> look_around(Attempt& attempt,
                                                       const std::vector<std::string>& batch);
  void note_durable(const LogDraft& draft);
  core::Error error_about(const SqlError& error) const;
  void pause() const;

  SqlSession session_;
  KnownEnd& known_;
  KnownServer& server_;
  const std::atomic<bool>& is_stopping_;
  std::chrono::milliseconds patience_;
  std::chrono::steady_clock::time_point next_insert_at_{};
};

}  // namespace adapters
