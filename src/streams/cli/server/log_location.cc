#include "streams/cli/server/log_location.h"

#include <fmt/format.h>

#include <filesystem>
#include <utility>

#include "base/adapters/files/file.h"
#include "streams/adapters/postgres/log/postgres_log.h"
#include "streams/adapters/postgres/schema.h"
#include "streams/adapters/sqlite/sqlite_log.h"
#include "streams/cli/server/object_stores.h"

namespace app {
namespace {

/// Symbolic links stay unresolved, because their targets can vanish together with the database.
std::filesystem::path normalized_path(const std::string& path) {
  std::error_code ignored;
  const auto normal = std::filesystem::absolute(path, ignored).lexically_normal();
  return normal.has_filename() ? normal : normal.parent_path();
}

std::string postgres_database_name(const adapters::PostgresPlace& place) {
  std::string database;
  for (const auto& [keyword, value] : place.settings) {
    if (keyword == "dbname") database = value;
  }
  return fmt::format("postgres:{}?schema={}", database, place.schema);
}

}  // namespace

std::string database_name(const ServeOptions& places) {
  if (places.meta.postgres) return postgres_database_name(*places.meta.postgres);
  if (places.meta.in_memory) return "sqlite::memory:";
  const auto file = normalized_path(places.meta.path);
  // A data directory that also contains the objects keeps its name when it is moved or copied.
  const bool is_with_objects =
      !is_s3(places.storage_path) &&
      normalized_path(places.storage_path).parent_path() == file.parent_path();
  return "sqlite:" + (is_with_objects ? file.filename() : file).string();
}

std::string log_directory(const MetaUrl& meta) {
  const auto folder = std::filesystem::path(meta.path).parent_path();
  return folder.empty() ? "." : folder.string();
}

core::Result<bool> has_command_log(const MetaUrl& meta) {
  if (meta.postgres) return adapters::has_log_tables(*meta.postgres);
  if (meta.in_memory) return false;
  return adapters::exists(meta.path);
}

core::Result<InspectedLog> inspect_log(const ports::asio::any_io_executor& executor,
                                       const MetaUrl& meta) {
  InspectedLog opened;
  if (!meta.path.empty()) {
    TRY(opened.lock, adapters::DirectoryLock::take_as_found(log_directory(meta)));
  }
  TRY(const bool exists, has_command_log(meta));
  if (!exists) {
    TRY(opened.log, adapters::SqliteLog::open(executor, ":memory:"));
  } else if (meta.postgres) {
    TRY(opened.log, adapters::PostgresLog::open(executor, *meta.postgres));
  } else {
    TRY(LogCopy copy, LogCopy::make(meta.path));
    const std::string path = opened.copy.emplace(std::move(copy)).path();
    auto log = adapters::SqliteLog::open(executor, path);
    const std::size_t at = log ? std::string::npos : log.error().context.find(path);
    if (at != std::string::npos) log.error().context.replace(at, path.size(), meta.path);
    TRY(opened.log, std::move(log));
  }
  return opened;
}

core::Result<WritableLog> open_writable_log(const ports::asio::any_io_executor& executor,
                                            const MetaUrl& meta) {
  WritableLog opened;
  if (meta.postgres) {
    TRY(opened.log, adapters::PostgresLog::open(executor, *meta.postgres));
    return opened;
  }
  TRY(opened.lock, adapters::DirectoryLock::take(log_directory(meta)));
  TRY(opened.log, adapters::SqliteLog::open(executor, meta.path));
  return opened;
}

}  // namespace app
