#include "streams/adapters/sqlite/log_table.h"

#include <SQLiteCpp/SQLiteCpp.h>
#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <utility>

#include "base/core/encoding/crc64.h"
#include "streams/adapters/sqlite/log_file.h"

namespace adapters {
namespace {

using core::Errc;

// Kept free inside of the file and of its journal, so that a disk without any space left takes what
// frees some: half of it is there at least whenever an ordinary append is taken.
constexpr std::int64_t kReserve = 8 << 20;

std::int64_t number(core::Index index) {
  return static_cast<std::int64_t>(core::raw(index));
}

core::Index index_of(const SQLite::Column& column) {
  return core::Index{static_cast<std::uint64_t>(column.getInt64())};
}

std::uint64_t checksum_of(const SQLite::Column& column) {
  return static_cast<std::uint64_t>(column.getInt64());
}

std::string blob_of(const SQLite::Column& column) {
  const auto size = static_cast<std::size_t>(column.getBytes());
  return size == 0 ? std::string() : std::string(static_cast<const char*>(column.getBlob()), size);
}

/// What a failed sync leaves on the disk is not known, and a repeated one would report success for
/// pages that were dropped.
void stop_if_sync_failed(const std::string& path, const SQLite::Exception& error) {
  const int code = error.getExtendedErrorCode();
  if (code != SQLITE_IOERR_FSYNC && code != SQLITE_IOERR_DIR_FSYNC) return;
  std::fprintf(stderr,
               "fatal: cannot sync %s: %s. The process is exiting because the state of the data on "
               "disk is unknown; check the disk, then restart the process\n",
               path.c_str(), error.what());
  std::fflush(stderr);
  std::abort();
}

Errc code_of(int sqlite_code, bool is_committing) {
  switch (sqlite_code) {
    case SQLITE_FULL: return Errc::full;
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB: return Errc::corrupt;
    case SQLITE_IOERR: return is_committing ? Errc::unknown : Errc::unavailable;
    default: return Errc::unavailable;
  }
}

const char* rule_of(int sqlite_code) {
  switch (sqlite_code) {
    case SQLITE_BUSY:
    case SQLITE_LOCKED: return "; only one process at a time may use the file";
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB:
      return "; the file was not changed. Restore it from a backup, or use another data directory";
    case SQLITE_CANTOPEN: return "; its directory must exist and be writable";
    case SQLITE_FULL: return "; free some disk space, and writes resume automatically";
    default: return "";
  }
}

/// The disk does not take what opening a file writes. It can perhaps be read.
bool is_unwritable(int sqlite_code) {
  return sqlite_code == SQLITE_READONLY || sqlite_code == SQLITE_CANTOPEN ||
         sqlite_code == SQLITE_IOERR || sqlite_code == SQLITE_FULL;
}

/// After these a connection may have lost its footing; another one finds out what is there.
bool spoils_connection(int sqlite_code) {
  return sqlite_code != SQLITE_FULL && sqlite_code != SQLITE_BUSY && sqlite_code != SQLITE_LOCKED;
}

}  // namespace

LogTable::LogTable(std::string path) : path_(std::move(path)) {}
LogTable::LogTable(LogTable&&) noexcept = default;
LogTable& LogTable::operator=(LogTable&&) noexcept = default;

LogTable::~LogTable() {
  if (!database_) return;
  // With a limit, a journal that is kept would be cut to nothing, and its space go to others.
  database_->tryExec("PRAGMA journal_size_limit = -1");
}

// ---- opening ---------------------------------------------------------------------------------

core::Result<LogTable> LogTable::open(std::string path) {
  LogTable table(std::move(path));
  TRY_VOID(table.connect());
  return table;
}

core::Result<void> LogTable::replace_older(std::string path, const ports::LogSnapshot& snapshot) {
  LogTable table(std::move(path));
  make_log_file_private(table.path_);  // The log will hold the hashes of access tokens.
  try {
    const auto database = open_unchanged(table.path_, SQLite::OPEN_READWRITE);
    database->exec("PRAGMA synchronous = FULL");
    SQLite::Transaction transaction(*database, SQLite::TransactionBehavior::IMMEDIATE);
    database->exec("DROP TABLE log; DROP TABLE snapshot");
    create_log_tables(*database);
    (void)write_log_snapshot(*database, snapshot);
    table.is_committing_ = true;
    transaction.commit();
    allow_checkpoint_on_close(*database);
    return {};
  } catch (const SQLite::Exception& error) {
    return std::unexpected(table.error_of("convert", error));
  }
}

core::Result<void> LogTable::connect() {
  unwritable_.reset();
  try {
    database_ = open_unchanged(path_, SQLite::OPEN_READWRITE | SQLite::OPEN_CREATE);
    auto prepared = prepare_file();
    if (!prepared) {
      database_.reset();
      return prepared;
    }
    look_again();
    return {};
  } catch (const SQLite::Exception& error) {
    core::Error result = error_of("open", error);
    database_.reset();
    if (is_unwritable(error.getErrorCode()) && connect_for_reading()) {
      unwritable_ = std::move(result);
      return {};
    }
    if (error.getErrorCode() == SQLITE_CANTOPEN) result.code = Errc::invalid;
    return std::unexpected(std::move(result));
  }
}

/// Without SQLite's locks, which it cannot have of a file that it cannot write: whoever opens the
/// log has its folder to itself.
bool LogTable::connect_for_reading() {
  try {
    database_ = std::make_unique<SQLite::Database>(path_, SQLite::OPEN_READONLY, 0, "unix-none");
    const auto is_new = check_file();
    if (is_new && !*is_new) {
      look_again();
      return true;
    }
  } catch (const SQLite::Exception&) {  // What kept it from being written is what counts.
  }
  database_.reset();
  return false;
}

/// Whether there is nothing in it yet.
core::Result<bool> LogTable::check_file() {
  SQLite::Database& db = *database_;
  // Exclusive: a second process is refused instead of mixing in, and no shared memory is needed.
  db.exec("PRAGMA locking_mode = EXCLUSIVE");
  const int application = db.execAndGet("PRAGMA application_id").getInt();
  const int format = db.execAndGet("PRAGMA user_version").getInt();
  const bool is_new = application == 0 && format == 0 &&
                      db.execAndGet("SELECT count(*) FROM sqlite_master").getInt() == 0;
  if (!is_new && application != kLogApplication) {
    return core::fail(
        Errc::invalid,
        fmt::format(
            "{} is an SQLite database but not a Clouduler command log; the file was not changed",
            path_));
  }
  if (!is_new && format != kLogFormat) {
    return core::fail(Errc::invalid, unsupported_log_format(path_, format));
  }
  return is_new;
}

core::Result<void> LogTable::prepare_file() {
  TRY(const bool is_new, check_file());
  SQLite::Database& db = *database_;
  allow_checkpoint_on_close(db);
  db.exec("PRAGMA journal_mode = WAL");
  db.exec("PRAGMA synchronous = FULL");
  db.exec("PRAGMA journal_size_limit = 67108864");
  // The journal's space is part of the reserve.
  int persists = 1;
  sqlite3_file_control(db.getHandle(), "main", SQLITE_FCNTL_PERSIST_WAL, &persists);
  SQLite::Transaction transaction(db, SQLite::TransactionBehavior::IMMEDIATE);
  if (is_new) create_log_tables(db);
  transaction.commit();
  return {};
}

void LogTable::find_ends() {
  SQLite::Statement newest(*database_, "SELECT idx, checksum FROM log ORDER BY idx DESC LIMIT 1");
  if (newest.executeStep()) {
    last_ = index_of(newest.getColumn(0));
    checksum_ = checksum_of(newest.getColumn(1));
    first_ = core::Index{
        static_cast<std::uint64_t>(database_->execAndGet("SELECT min(idx) FROM log").getInt64())};
    return;
  }
  // Entries up to the snapshot may all be dropped, those after it never: it says where we are.
  SQLite::Statement snapshot(*database_, "SELECT idx, checksum FROM snapshot");
  const bool is_stored = snapshot.executeStep();
  last_ = is_stored ? index_of(snapshot.getColumn(0)) : core::Index{0};
  checksum_ = is_stored ? checksum_of(snapshot.getColumn(1)) : 0;
  first_ = next(last_);
}

/// What was held got in after all, if anything did: only this writes.
void LogTable::look_again() {
  const core::Index before = last_;
  find_ends();
  if (last_ != before) held_.clear();
}

// ---- errors ----------------------------------------------------------------------------------

core::Error LogTable::error_of(const char* doing, const SQLite::Exception& error) {
  stop_if_sync_failed(path_, error);
  const int code = error.getErrorCode();
  return core::Error{
      code_of(code, is_committing_),
      fmt::format("cannot {} the command log {}: {}{}", doing, path_, error.what(), rule_of(code))};
}

/// Runs `work` on an open database and turns SQLite's exceptions into errors.
template <class Function>
auto LogTable::guarded(const char* doing, Function work) -> decltype(work()) {
  is_committing_ = false;
  if (!database_) TRY_VOID(connect());
  try {
    return work();
  } catch (const SQLite::Exception& error) {
    core::Error result = error_of(doing, error);
    const bool is_file = path_ != ":memory:";
    if (is_file && spoils_connection(error.getErrorCode())) database_.reset();
    return std::unexpected(std::move(result));
  }
}

// ---- the log ---------------------------------------------------------------------------------

bool LogTable::has_reserve() const {
  if (path_ == ":memory:") return true;
  const std::int64_t pages = database_->execAndGet("PRAGMA freelist_count").getInt64();
  return pages * database_->execAndGet("PRAGMA page_size").getInt64() >= kReserve / 2;
}

/// What is written and removed again stays in the file as free pages, and in the journal as its
/// size.
void LogTable::fill_reserve() {
  SQLite::Database& db = *database_;
  SQLite::Transaction filling(db, SQLite::TransactionBehavior::IMMEDIATE);
  db.exec("CREATE TABLE IF NOT EXISTS reserve (filler BLOB NOT NULL)");
  db.exec("DELETE FROM reserve");  // Of a try that did not get far.
  db.exec(fmt::format("INSERT INTO reserve VALUES (zeroblob({}))", kReserve));
  filling.commit();
  db.exec("DELETE FROM reserve");
  db.exec("PRAGMA wal_checkpoint(RESTART)");
}

core::Result<core::Index> LogTable::append(const std::vector<std::string>& batch,
                                           ports::LogSpace space) {
  const core::Index before = last_;
  auto first = write(batch, space);
  if (first) return first;
  // Nobody else writes: what another connection does not see is not there.
  const bool is_nothing = database_ || connect() ? last_ == before : false;
  if (first.error().code == Errc::unknown && is_nothing) first.error().code = Errc::unavailable;
  const bool may_pass = first.error().code == Errc::unavailable || first.error().code == Errc::full;
  if (space != ports::LogSpace::memory || !may_pass) return first;
  const core::Index held = next(last());
  held_.insert(held_.end(), batch.begin(), batch.end());
  return held;
}

core::Result<core::Index> LogTable::write(const std::vector<std::string>& batch,
                                          ports::LogSpace space) {
  if (unwritable_) database_.reset();  // It may be writable by now.
  return guarded("append to", [&]() -> core::Result<core::Index> {
    if (unwritable_) return std::unexpected(*unwritable_);
    if (space == ports::LogSpace::ordinary && !has_reserve()) fill_reserve();
    SQLite::Transaction transaction(*database_, SQLite::TransactionBehavior::IMMEDIATE);
    SQLite::Statement insert(*database_, "INSERT INTO log VALUES (?, ?, ?)");
    core::Index index = last_;
    std::uint64_t checksum = checksum_;
    const auto add = [&](const std::string& payload) {
      index = next(index);
      checksum = core::extend_crc64(checksum, payload);
      insert.bind(1, number(index));
      insert.bind(2, static_cast<std::int64_t>(checksum));
      insert.bindNoCopy(3, payload.data(), static_cast<int>(payload.size()));
      insert.exec();
      insert.reset();
    };
    for (const std::string& payload : held_) add(payload);
    for (const std::string& payload : batch) add(payload);
    is_committing_ = true;
    transaction.commit();
    const core::Index first = next(last());
    checksum_ = checksum;
    last_ = index;
    held_.clear();
    return first;
  });
}

core::Result<std::vector<ports::LogEntry>> LogTable::read(core::Index after, std::size_t limit) {
  using Entries = std::vector<ports::LogEntry>;
  return guarded("read", [&]() -> core::Result<Entries> {
    if (next(after) < first_) {
      return core::fail(
          Errc::not_found,
          fmt::format(
              "entry {} of the command log {} was truncated; the oldest remaining entry is {}",
              core::raw(after) + 1, path_, core::raw(first_)));
    }
    Entries entries;
    SQLite::Statement select(*database_,
                             "SELECT idx, payload, checksum FROM log WHERE idx > ? ORDER BY idx "
                             "LIMIT ?");
    select.bind(1, number(after));
    select.bind(2, static_cast<std::int64_t>(limit));
    while (select.executeStep()) {
      entries.push_back({index_of(select.getColumn(0)), blob_of(select.getColumn(1)),
                         checksum_of(select.getColumn(2))});
    }
    return entries;
  });
}

core::Result<std::optional<ports::LogSnapshot>> LogTable::load_snapshot() {
  using Snapshot = std::optional<ports::LogSnapshot>;
  return guarded("read the snapshot of", [&]() -> core::Result<Snapshot> {
    SQLite::Statement select(*database_, "SELECT idx, checksum FROM snapshot");
    if (!select.executeStep()) return Snapshot();
    ports::LogSnapshot snapshot;
    snapshot.index = index_of(select.getColumn(0));
    snapshot.checksum = checksum_of(select.getColumn(1));
    SQLite::Statement parts(*database_, "SELECT payload FROM snapshot_part ORDER BY number");
    while (parts.executeStep()) snapshot.parts.push_back(blob_of(parts.getColumn(0)));
    return Snapshot(std::move(snapshot));
  });
}

core::Result<void> LogTable::store_snapshot(const ports::LogSnapshot& snapshot) {
  return guarded("store a snapshot of", [&]() -> core::Result<void> {
    if (unwritable_) return std::unexpected(*unwritable_);
    if (!held_.empty()) {
      return core::fail(Errc::unavailable,
                        fmt::format("cannot store a snapshot of the command log {}: some entries "
                                    "have not been written to disk yet",
                                    path_));
    }
    SQLite::Transaction transaction(*database_, SQLite::TransactionBehavior::IMMEDIATE);
    if (!write_log_snapshot(*database_, snapshot)) return {};  // A newer one is there.
    is_committing_ = true;
    transaction.commit();
    return {};
  });
}

core::Result<bool> LogTable::truncate(core::Index upto, std::size_t limit) {
  return guarded("truncate", [&]() -> core::Result<bool> {
    if (unwritable_) return std::unexpected(*unwritable_);
    SQLite::Transaction transaction(*database_, SQLite::TransactionBehavior::IMMEDIATE);
    SQLite::Statement snapshot(*database_, "SELECT idx FROM snapshot");
    const bool is_stored = snapshot.executeStep();
    const core::Index stored = is_stored ? index_of(snapshot.getColumn(0)) : core::Index{0};
    snapshot.reset();
    if (upto > stored) {
      return core::fail(Errc::invalid,
                        fmt::format("cannot truncate up to entry {} of the command log {}: the "
                                    "entry is beyond its snapshot, which ends at entry {}",
                                    core::raw(upto), path_, core::raw(stored)));
    }
    const core::Index target = std::min(upto, core::Index{core::raw(first_) - 1 + limit});
    SQLite::Statement drop(*database_, "DELETE FROM log WHERE idx <= ?");
    drop.bind(1, number(target));
    drop.exec();
    is_committing_ = true;
    transaction.commit();
    first_ = std::max(first_, next(std::min(target, last_)));
    return target == upto;
  });
}

core::Result<void> LogTable::replace(const ports::LogSnapshot& snapshot) {
  return guarded("replace", [&]() -> core::Result<void> {
    if (unwritable_) return std::unexpected(*unwritable_);
    if (last() >= snapshot.index) {
      return core::fail(Errc::conflict,
                        fmt::format("cannot replace the command log {} with a snapshot at entry "
                                    "{}: the log already reaches entry {}",
                                    path_, core::raw(snapshot.index), core::raw(last())));
    }
    SQLite::Transaction transaction(*database_, SQLite::TransactionBehavior::IMMEDIATE);
    database_->exec("DELETE FROM log; DELETE FROM snapshot");
    (void)write_log_snapshot(*database_, snapshot);
    is_committing_ = true;
    transaction.commit();
    held_.clear();
    find_ends();
    return {};
  });
}

}  // namespace adapters
