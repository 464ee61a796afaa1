#include "streams/adapters/sqlite/log_file.h"

#include <SQLiteCpp/SQLiteCpp.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <sqlite3.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <system_error>

#include "base/adapters/files/file.h"

namespace adapters {
namespace {

/// SQLite keeps the journal next to the target of a symbolic link.
std::string journal_of(const std::string& path) {
  std::error_code error;
  const std::string target = std::filesystem::canonical(path, error);
  return (error ? path : target) + "-wal";
}

void set_checkpoint_on_close(SQLite::Database& database, bool is_wanted) {
  sqlite3_db_config(database.getHandle(), SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, is_wanted ? 0 : 1,
                    nullptr);
}

}  // namespace

std::unique_ptr<SQLite::Database> open_unchanged(const std::string& path, int flags) {
  const bool has_journal = ::access(journal_of(path).c_str(), F_OK) == 0;
  auto database = std::make_unique<SQLite::Database>(path, flags);
  // If there is no journal, reading creates an empty one, which an ordinary close deletes.
  set_checkpoint_on_close(*database, !has_journal);
  database->exec("PRAGMA locking_mode = EXCLUSIVE");
  return database;
}

void allow_checkpoint_on_close(SQLite::Database& database) {
  set_checkpoint_on_close(database, true);
}

void create_log_tables(SQLite::Database& database) {
  database.exec(
      "CREATE TABLE log (idx INTEGER PRIMARY KEY, checksum INTEGER NOT NULL, "
      "payload BLOB NOT NULL)");
  database.exec(
      "CREATE TABLE snapshot (id INTEGER PRIMARY KEY CHECK (id = 1), idx INTEGER NOT NULL, "
      "checksum INTEGER NOT NULL)");
  database.exec("CREATE TABLE snapshot_part (number INTEGER PRIMARY KEY, payload BLOB NOT NULL)");
  database.exec(fmt::format("PRAGMA application_id = {}", kLogApplication));
  database.exec(fmt::format("PRAGMA user_version = {}", kLogFormat));
}

bool write_log_snapshot(SQLite::Database& database, const ports::LogSnapshot& snapshot) {
  SQLite::Statement store(database,
                          "INSERT INTO snapshot VALUES (1, ?1, ?2) ON CONFLICT (id) DO UPDATE "
                          "SET idx = ?1, checksum = ?2 WHERE idx < ?1");
  store.bind(1, static_cast<std::int64_t>(core::raw(snapshot.index)));
  store.bind(2, static_cast<std::int64_t>(snapshot.checksum));
  if (store.exec() == 0) return false;
  database.exec("DELETE FROM snapshot_part");
  SQLite::Statement insert(database, "INSERT INTO snapshot_part VALUES (?, ?)");
  std::int64_t part_number = 0;
  for (const std::string& part : snapshot.parts) {
    insert.bind(1, ++part_number);
    insert.bindNoCopy(2, part.data(), static_cast<int>(part.size()));
    insert.exec();
    insert.reset();
  }
  return true;
}

std::string unsupported_log_format(const std::string& path, int format) {
  return fmt::format("the command log {} has format {}, but this build reads format {}: {}", path,
                     format, kLogFormat,
                     format < kLogFormat
                         ? "start `clouduler serve` once with the node's usual flags to convert it "
                           "(see docs/how-to/upgrade.md). Nothing was changed"
                         : "run the release that wrote it, or a later one");
}

std::optional<int> format_of_log_file(const std::string& path) {
  try {
    const auto database = open_unchanged(path, SQLite::OPEN_READWRITE);
    if (database->execAndGet("PRAGMA application_id").getInt() != kLogApplication) return {};
    return database->execAndGet("PRAGMA user_version").getInt();
  } catch (const SQLite::Exception&) {
    return {};
  }
}

core::Result<void> sync_log_file(const std::string& path) {
  for (const std::string& name : {journal_of(path), path}) {
    const File file = File::open(name, O_RDONLY);
    if (!file && errno != ENOENT) return disk_failure("cannot open", name, errno);
    if (file) sync_or_die(file.fd(), name);
  }
  return {};
}

void make_log_file_private(const std::string& path) {
  for (const std::string& name : {journal_of(path), path}) (void)::chmod(name.c_str(), 0600);
}

}  // namespace adapters
