#include "streams/adapters/postgres/log/log_reader.h"

#include <fmt/format.h>

#include <utility>

#include "streams/adapters/postgres/confirm.h"

namespace adapters {
namespace {

using core::Errc;
using core::Index;
using Entries = std::vector<ports::LogEntry>;

constexpr std::size_t kMostBytes = 16 << 20;  // Of one answer, unless one entry is larger.

// Another one after each restart and failover; 0 if there are no standbys to wait for: then what is
// visible is durable.
constexpr const char* kServer =
    "(SELECT CASE WHEN current_setting('synchronous_standby_names') = '' THEN 0 "
    "ELSE (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint END)";

}  // namespace

LogReader::LogReader(SqlSession session, SqlSession confirming, KnownEnd& known,
                     KnownServer& server)
    : session_(std::move(session)),
      confirming_(std::move(confirming)),
      known_(known),
      known_server_(server) {}

/// $1 after which entry, $2 how many rows with that one, $3 how many bytes. One statement sees one
/// state of the table: if it has the entry `after`, what follows has no gap.
core::Result<Entries> LogReader::read(Index after, std::size_t limit) {
  const auto rows = session_.run(
      fmt::format(
          "SELECT idx, checksum, payload, {}, (SELECT {}) FROM (SELECT idx, checksum, payload, "
          "sum(CASE WHEN idx = $1 THEN 0 ELSE octet_length(payload) END) OVER (ORDER BY idx) "
          "- octet_length(payload) AS bytes_before FROM (SELECT * FROM {} WHERE idx >= $1 "
          "ORDER BY idx LIMIT $2) AS page) AS measured WHERE bytes_before < $3 ORDER BY idx",
          kServer, server_identity_sql(session_.place()), session_.place().table("log")),
      {sql_number(core::raw(after)), sql_number(limit + 1), sql_number(kMostBytes)});
  if (!rows) {
    return std::unexpected(
        error_of(rows.error(), SqlUse::looks, "read the command log in", session_.place().name));
  }
  if (rows->size() == 0 || Index{rows->number(0, 0)} != after) return nothing_after(after);
  if (known_server_.note(rows->bytes(0, 4))) {
    session_.disconnect();  // This connection may be the outdated one.
    return std::unexpected(error_of(server_changed(), SqlUse::looks, "read the command log in",
                                    session_.place().name));
  }
  const std::size_t last = rows->size() - 1;
  const LogEnd end{Index{rows->number(last, 0)}, rows->number(last, 1)};
  TRY_VOID(make_sure(end, rows->number(0, 3), last > 0));
  Entries entries;
  for (std::size_t row = 1; row < rows->size(); ++row) {
    entries.push_back(
        {Index{rows->number(row, 0)}, std::string(rows->bytes(row, 2)), rows->number(row, 1)});
  }
  known_.raise(end);
  return entries;
}

/// What is read is acted upon, so it must not go with the server that showed it.
core::Result<void> LogReader::make_sure(LogEnd end, std::uint64_t server, bool is_news) {
  const auto doubt = known_.doubt_about(end.last);
  const bool is_other_server = is_news && server != 0 && server != server_;
  if (!doubt && !is_other_server) return {};
  const auto confirmed = confirm(confirming_, end);
  if (!confirmed || !*confirmed) {
    return core::fail(
        Errc::unavailable,
        fmt::format("PostgreSQL {} does not confirm that entry {} of the command log is durable{}",
                    session_.place().name, core::raw(end.last),
                    confirmed ? std::string() : ": " + confirmed.error().text));
  }
  if (doubt) known_.settle(*doubt);
  server_ = server;
  return {};
}

/// The log does not have the entry `after`: it begins later, or ends before.
core::Result<Entries> LogReader::nothing_after(Index after) {
  const std::string log = session_.place().table("log");
  const LogEnd known = known_.get();
  const auto rows = session_.run(fmt::format(
      "SELECT min(idx), max(idx), pg_is_in_recovery()::int::bigint FROM {} HAVING count(*) > 0",
      log));
  if (!rows) {
    return std::unexpected(
        error_of(rows.error(), SqlUse::looks, "read the command log in", session_.place().name));
  }
  // A pooler may lead elsewhere than where the connection was judged.
  if (rows->size() > 0 && rows->number(0, 2) != 0) {
    return core::fail(Errc::unavailable, fmt::format("PostgreSQL {} is a standby, not the primary",
                                                     session_.place().name));
  }
  const Index oldest = rows->size() == 0 ? Index{0} : next(Index{rows->number(0, 0)});
  const Index newest{rows->size() == 0 ? 0 : rows->number(0, 1)};
  if (newest < known.last) {
    return core::fail(
        Errc::corrupt,
        fmt::format(
            "the command log in PostgreSQL {} ends with entry {} but previously had entry "
            "{}: it was restored from a backup, or a standby was promoted that was behind. {}",
            session_.place().name, core::raw(newest), core::raw(known.last), kRolledBackRemedy));
  }
  if (next(after) < oldest) {
    return core::fail(Errc::not_found,
                      fmt::format("entry {} of the command log in PostgreSQL {} was truncated; the "
                                  "oldest remaining entry is {}",
                                  core::raw(after) + 1, session_.place().name, core::raw(oldest)));
  }
  return Entries();
}

core::Result<std::optional<ports::LogSnapshot>> LogReader::load_snapshot() {
  using Snapshot = std::optional<ports::LogSnapshot>;
  const PostgresPlace& place = session_.place();
  const auto rows =
      session_.run(fmt::format("SELECT idx, checksum, payload FROM {0} LEFT JOIN {1} USING (idx) "
                               "WHERE idx = (SELECT max(idx) FROM {0}) ORDER BY number",
                               place.table("snapshot"), place.table("snapshot_part")));
  if (!rows) {
    return std::unexpected(
        error_of(rows.error(), SqlUse::looks, "read the snapshot in", place.name));
  }
  if (rows->size() == 0) return Snapshot();
  ports::LogSnapshot snapshot{Index{rows->number(0, 0)}, rows->number(0, 1), {}};
  for (std::size_t row = 0; row < rows->size(); ++row) {
    if (!rows->is_null(row, 2)) snapshot.parts.emplace_back(rows->bytes(row, 2));
  }
  return Snapshot(std::move(snapshot));
}

core::Result<void> LogReader::find_end() {
  const auto rows = session_.run(
      fmt::format("SELECT idx, checksum, {} FROM (SELECT) AS one LEFT JOIN "
                  "(SELECT idx, checksum FROM {} ORDER BY idx DESC LIMIT 1) AS newest ON true",
                  server_identity_sql(session_.place()), session_.place().table("log")));
  if (!rows) {
    return std::unexpected(
        error_of(rows.error(), SqlUse::looks, "read the command log in", session_.place().name));
  }
  known_server_.note(rows->bytes(0, 2));
  if (!rows->is_null(0, 0)) known_.raise({Index{rows->number(0, 0)}, rows->number(0, 1)});
  return {};
}

}  // namespace adapters
