#include "streams/adapters/postgres/log/log_appender.h"

#include <fmt/format.h>

#include <algorithm>
#include <thread>
#include <utility>

#include "streams/adapters/postgres/blockers.h"
#include "streams/adapters/postgres/confirm.h"

namespace adapters {
namespace {

using core::Errc;
using core::Index;

// Between attempts while PostgreSQL is away or says no.
constexpr auto kPause = std::chrono::milliseconds(50);

/// The losers of a race need one more round trip than the winner, who would win every time as long
/// as it has more to append. Their heartbeats would starve, so the winner of a slow race waits.
std::chrono::nanoseconds wait_after_insert(std::chrono::nanoseconds duration) {
  constexpr std::chrono::nanoseconds kSlowInsert = std::chrono::milliseconds(20);
  constexpr std::chrono::nanoseconds kLongestWait = std::chrono::milliseconds(250);
  return duration < kSlowInsert ? std::chrono::nanoseconds(0)
                                : std::min(duration / 4, kLongestWait);
}

}  // namespace

LogAppender::LogAppender(SqlSession session, KnownEnd& known, KnownServer& server,
                         const std::atomic<bool>& is_stopping, std::chrono::milliseconds patience)
    : session_(std::move(session)),
      known_(known),
      server_(server),
      is_stopping_(is_stopping),
      patience_(patience) {}

core::Result<Index> LogAppender::append(const std::vector<std::string>& batch,
                                        std::string expected_server) {
  std::this_thread::sleep_until(next_insert_at_);
  const auto deadline = std::chrono::steady_clock::now() + patience_;
  Attempt attempt{draft_behind(known_.get(), batch), std::move(expected_server), {}};
  for (;;) {
    const auto began = std::chrono::steady_clock::now();
    const auto tried = try_insert(attempt);
    if (tried && *tried == Tried::other_server) return end_on_other_server(attempt);
    if (tried && *tried == Tried::inserted) {
      const auto now = std::chrono::steady_clock::now();
      next_insert_at_ = now + wait_after_insert(now - began);
      note_durable(attempt.draft);
      return attempt.draft.entries.front().index;
    }
    SqlError error =
        tried ? SqlError{SqlEnd::raced, "every attempt conflicted with a write by another node"}
              : tried.error();
    bool is_worth_a_try = true;
    if (error.end == SqlEnd::raced) {
      auto found = look_around(attempt, batch);
      if (!found) return std::unexpected(std::move(found.error()));
      if (*found) return **found;
    } else if (error.end == SqlEnd::blocked) {
      (void)end_blockers(session_, "log");
    } else if (error.end == SqlEnd::lost) {
      attempt.unsure = error;
      known_.doubt(attempt.draft.after.last);
      // A lock on the whole table is waited for before the statement can set a limit.
      (void)end_blockers(session_, "log");
    } else {
      // Nothing happened this time; what an earlier attempt did must still be found out.
      is_worth_a_try = attempt.unsure.has_value();
      if (is_worth_a_try) pause();
    }
    const bool is_late = is_stopping_ || std::chrono::steady_clock::now() >= deadline;
    if (is_worth_a_try && !is_late) continue;
    return std::unexpected(error_about(attempt.unsure ? *attempt.unsure : error));
  }
}

/// $1 the entry that it follows, $2 the checksum there, $3 checksums, $4 payloads, $5 the channel,
/// $6 the expected server.
SqlResult<LogAppender::Tried> LogAppender::try_insert(const Attempt& attempt) {
  const LogDraft& draft = attempt.draft;
  std::vector<std::uint64_t> checksums;
  std::vector<std::string> payloads;
  for (const ports::LogEntry& entry : draft.entries) {
    checksums.push_back(entry.checksum);
    payloads.push_back(entry.payload);
  }
  const std::string log = session_.place().table("log");
  const auto rows = session_.run(
      fmt::format("WITH added AS (INSERT INTO {0} (idx, checksum, payload) "
                  "SELECT $1 + n, c, p FROM unnest($3, $4) WITH ORDINALITY AS batch (c, p, n) "
                  "WHERE {1} AND {2} = $6 "
                  "AND EXISTS (SELECT FROM {0} WHERE idx = $1 AND checksum = $2) "
                  "RETURNING idx), counted AS (SELECT count(*) AS entries FROM added) "
                  "SELECT entries, CASE WHEN entries > 0 THEN pg_notify($5, '')::text END, {2} "
                  "FROM counted",
                  log, safely_written(), server_identity_sql(session_.place())),
      {sql_number(core::raw(draft.after.last)), sql_number(draft.after.checksum),
       sql_numbers(checksums), sql_byte_strings(payloads), sql_text(session_.place().channel()),
       sql_text(attempt.server)});
  if (!rows) return std::unexpected(rows.error());
  if (rows->bytes(0, 2) != attempt.server) {
    server_.note(rows->bytes(0, 2));
    session_.disconnect();  // This connection may be the outdated one.
    return Tried::other_server;
  }
  if (rows->number(0, 0) == 0) return Tried::no_predecessor;
  if (!session_.was_warned()) return Tried::inserted;
  return std::unexpected(unreplicated_commit());
}

/// Writes no entry. An attempt without a response may have reached this server through its
/// predecessor, and then counts as a success.
core::Result<Index> LogAppender::end_on_other_server(const Attempt& attempt) {
  if (!attempt.unsure) return std::unexpected(error_about(server_changed()));
  const auto confirmed = confirm(session_, attempt.draft.end());
  if (!confirmed || !*confirmed) return std::unexpected(error_about(*attempt.unsure));
  note_durable(attempt.draft);
  return attempt.draft.entries.front().index;
}

/// $1 the entry before the draft, $2 its last one, $3 the one that is known.
SqlResult<LogGlimpse> LogAppender::look_at(const Attempt& attempt) {
  const LogDraft& draft = attempt.draft;
  const std::string log = session_.place().table("log");
  // Payloads only where somebody compares them.
  const Index compared = attempt.unsure ? draft.end().last : draft.after.last;
  const auto rows = session_.run(
      fmt::format("WITH ends AS (SELECT min(idx) AS oldest, max(idx) AS newest FROM {0}) "
                  "SELECT idx, checksum, CASE WHEN idx > $1 AND idx <= $2 THEN payload END, oldest "
                  "FROM {0}, ends WHERE idx BETWEEN $1 AND $2 OR idx = newest ORDER BY idx",
                  log),
      {sql_number(core::raw(draft.after.last)), sql_number(core::raw(compared))});
  if (!rows) return std::unexpected(rows.error());
  LogGlimpse glimpse;
  for (std::size_t row = 0; row < rows->size(); ++row) {
    const Index index{rows->number(row, 0)};
    const std::uint64_t checksum = rows->number(row, 1);
    glimpse.oldest = next(Index{rows->number(row, 3)});
    glimpse.newest = {index, checksum};
    if (index == draft.after.last) glimpse.before_draft = checksum;
    if (!rows->is_null(row, 2)) {
      glimpse.at_draft.push_back({index, std::string(rows->bytes(row, 2)), checksum});
    }
  }
  return glimpse;
}

/// The place is taken, or what the draft follows is not there. Finds out what became of an attempt
/// without an answer, and where to try next; gives the index if the batch is in the log.
core::Result<std::optional<Index>> LogAppender::look_around(Attempt& attempt,
                                                            const std::vector<std::string>& batch) {
  using Found = std::optional<Index>;
  const LogDraft& draft = attempt.draft;
  const auto seen = look_at(attempt);
  if (!seen) {
    if (!attempt.unsure && seen.error().end != SqlEnd::lost) {
      return std::unexpected(error_about(seen.error()));
    }
    pause();
    return Found();
  }
  if (attempt.unsure) {
    switch (fate_of(draft, *seen)) {
      case DraftFate::ours: {
        // It is there, but nobody waited for its commit.
        const auto confirmed = confirm(session_, draft.end());
        if (!confirmed || !*confirmed) {
          pause();
          return Found();
        }
        note_durable(draft);
        return Found(draft.entries.front().index);
      }
      case DraftFate::unseen:
        return std::unexpected(error_about(
            {SqlEnd::lost,
             attempt.unsure->text +
                 ", and the command log was truncated before the outcome could be checked"}));
      case DraftFate::others: attempt.unsure.reset(); break;
      case DraftFate::free: break;
    }
  }
  if (was_taken_back(draft.after, seen->oldest, seen->newest, seen->before_draft)) {
    return core::fail(
        Errc::corrupt,
        fmt::format("the command log in PostgreSQL {} has lost or changed entry {}: it was "
                    "restored from a backup, or a standby was promoted that was behind. {}",
                    session_.place().name, core::raw(draft.after.last), kRolledBackRemedy));
  }
  if (attempt.unsure) return Found();  // The same place again.
  known_.raise(seen->newest);
  attempt.draft = draft_behind(seen->newest, batch);
  return Found();
}

/// And so is all that others had appended before it.
void LogAppender::note_durable(const LogDraft& draft) {
  known_.raise(draft.end());
  known_.settle(known_.doubts());  // Nobody else has any.
}

core::Error LogAppender::error_about(const SqlError& error) const {
  return error_of(error, SqlUse::changes, "append to the command log in", session_.place().name);
}

void LogAppender::pause() const {
  if (!is_stopping_) std::this_thread::sleep_for(kPause);
}

}  // namespace adapters
