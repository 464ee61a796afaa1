#include "streams/format1/old_log.h"

#include <SQLiteCpp/SQLiteCpp.h>
#include <fmt/format.h>
#include <sqlite3.h>

#include <utility>

#include "streams/adapters/sqlite/log_file.h"
#include "streams/format1/input_file.h"
#include "streams/format1/old_state.h"

namespace format1 {
namespace {

std::string_view blob_of(const SQLite::Column& column) {
  const auto* bytes = static_cast<const char*>(column.getBlob());
  return {bytes, static_cast<std::size_t>(column.getBytes())};
}

core::Result<stream::View> read_snapshot(SQLite::Database& database, const std::string& path) {
  SQLite::Statement select(database, "SELECT idx, payload FROM snapshot");
  if (!select.executeStep()) return stream::View();
  auto state = decode_old_snapshot(blob_of(select.getColumn(1)));
  if (!state) return corrupt_file(path, "snapshot: " + state.error().context);
  const auto index = static_cast<std::uint64_t>(select.getColumn(0).getInt64());
  if (index != raw(state->applied)) {
    return corrupt_file(path, fmt::format("the snapshot of entry {} is stored as that of entry {}",
                                          raw(state->applied), index));
  }
  return state;
}

core::Result<stream::View> replay(SQLite::Database& database, const std::string& path) {
  TRY(stream::View state, read_snapshot(database, path));
  SQLite::Statement select(database, "SELECT idx, payload FROM log WHERE idx > ? ORDER BY idx");
  select.bind(1, static_cast<std::int64_t>(raw(state.applied)));
  while (select.executeStep()) {
    const std::uint64_t index = raw(state.applied) + 1;
    if (static_cast<std::uint64_t>(select.getColumn(0).getInt64()) != index) {
      return corrupt_file(path, fmt::format("entry {} is missing", index));
    }
    if (const auto applied = apply_old_entry(state, blob_of(select.getColumn(1))); !applied) {
      return corrupt_file(path, fmt::format("entry {}: {}", index, applied.error().context));
    }
  }
  return state;
}

}  // namespace

core::Result<stream::View> read_old_log(const std::string& path) {
  try {
    const auto database = adapters::open_unchanged(path, SQLite::OPEN_READWRITE);
    return replay(*database, path);
  } catch (const SQLite::Exception& error) {
    const int code = error.getErrorCode();
    if (code == SQLITE_BUSY || code == SQLITE_LOCKED) {
      return core::fail(core::Errc::conflict, path + " is in use by another process; stop it");
    }
    // SQLITE_ERROR: a table or column does not exist.
    if (code == SQLITE_CORRUPT || code == SQLITE_NOTADB || code == SQLITE_ERROR) {
      return corrupt_file(path, error.what());
    }
    return core::fail(core::Errc::unavailable,
                      fmt::format("cannot read {}: {}", path, error.what()));
  }
}

}  // namespace format1
