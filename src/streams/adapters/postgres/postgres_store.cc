#include "streams/adapters/postgres/postgres_store.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "streams/adapters/postgres/blockers.h"
#include "streams/adapters/postgres/confirm.h"
#include "streams/adapters/postgres/schema.h"
#include "streams/ports/access_refusal.h"
#include "streams/ports/object_name.h"

namespace adapters {
namespace {

using core::Errc;
using core::fail;
using ports::ObjectInfo;
using ports::Task;

// Of what one value may hold, so that positions fit into what substring() takes.
constexpr std::uint64_t kLargest = 1 << 30;

core::Error not_there(const std::string& name, const std::string& where) {
  return {Errc::not_found, fmt::format("object {} does not exist in PostgreSQL {}", name, where)};
}

/// Runs what writes; once more after those who were in its way are ended.
SqlResult<SqlRows> write(SqlSession& session, const std::string& statement,
                         const std::vector<SqlParameter>& parameters) {
  auto rows = session.run(statement, parameters);
  if (!rows && rows.error().end == SqlEnd::blocked) {
    (void)end_blockers(session, kObjectTable);
    rows = session.run(statement, parameters);
  }
  if (rows && session.was_warned()) return std::unexpected(unreplicated_commit());
  return rows;
}

core::Result<SqlRows> look(SqlSession& session, const std::string& statement,
                           const std::vector<SqlParameter>& parameters) {
  auto rows = session.run(statement, parameters);
  if (rows) return std::move(*rows);
  const core::Error error =
      error_of(rows.error(), SqlUse::looks, "read an object in", session.place().name);
  return std::unexpected(refuses_access(rows.error()) ? ports::as_access_refusal(error) : error);
}

/// Returns the name and size of each object that matches `condition`, once these are durable. A row
/// is visible before a synchronous standby has it if its writer's wait was cancelled, or if the
/// server restarted during that wait.
SqlResult<SqlRows> select_durable(SqlSession& session, const std::string& condition,
                                  const std::string& parameter) {
  const std::string table = session.place().table(kObjectTable);
  const std::string columns = "name, octet_length(payload)::bigint";
  auto rows = session.run(
      fmt::format("SELECT {}, (current_setting('synchronous_standby_names') <> '')::int::bigint "
                  "FROM {} WHERE {}",
                  columns, table, condition),
      {sql_text(parameter)});
  const bool has_standbys = rows && rows->size() > 0 && rows->number(0, 2) != 0;
  if (!has_standbys || session.place().is_inspected) return rows;
  return select_confirmed(session, table, columns, condition, {sql_text(parameter)});
}

/// The error for an INSERT that found its name taken. Callers treat a conflict with their own
/// earlier attempt as success, so `conflict` is returned only for a durable row.
core::Error error_for_taken_name(SqlSession& session, const std::string& name) {
  const std::string& where = session.place().name;
  const auto rows = select_durable(session, "name = $1", name);
  if (rows && rows->size() == 1) {
    return {Errc::conflict, fmt::format("object {} already exists in PostgreSQL {}", name, where)};
  }
  return {Errc::unknown,
          fmt::format("PostgreSQL {} does not confirm that object {} is durable: {}", where, name,
                      rows ? "the object no longer exists" : rows.error().text)};
}

}  // namespace

core::Result<std::unique_ptr<PostgresStore>> PostgresStore::open(PostgresPlace place,
                                                                 PostgresStoreOptions options) {
  SqlSession session(place, options.put_patience);
  TRY_VOID(prepare_object_schema(session));
  return open_as_found(std::move(place), options);
}

std::unique_ptr<PostgresStore> PostgresStore::open_as_found(PostgresPlace place,
                                                            PostgresStoreOptions options) {
  return std::unique_ptr<PostgresStore>(new PostgresStore(std::move(place), options));
}

PostgresStore::PostgresStore(PostgresPlace place, PostgresStoreOptions options)
    : table_(place.table(kObjectTable)),
      where_(place.name),
      puts_(place, options.put_patience, options.puts),
      looks_(place, options.look_patience, options.looks) {}

Task<core::Result<void>> PostgresStore::put_if_absent(std::string name,
                                                      std::vector<core::Bytes> parts) {
  CO_TRY_VOID(ports::check_object_name(name));
  std::string payload;
  for (const core::Bytes& part : parts) payload += part.view();
  if (payload.size() > kLargest) {
    co_return fail(
        Errc::invalid,
        fmt::format("object {} has {} bytes, but the limit for objects in PostgreSQL is {}", name,
                    payload.size(), kLargest));
  }
  std::string statement = fmt::format("INSERT INTO {} (name, payload) SELECT $1, $2 WHERE {}",
                                      table_, safely_written());
  auto work = [statement = std::move(statement), name = std::move(name),
               payload = std::move(payload)](SqlSession& session) mutable -> core::Result<void> {
    const auto done = write(session, statement, {sql_text(name), sql_bytes(std::move(payload))});
    if (done) return {};
    if (done.error().end == SqlEnd::raced) {
      return std::unexpected(error_for_taken_name(session, name));
    }
    return std::unexpected(
        error_of(done.error(), SqlUse::changes, "create an object in", session.place().name));
  };
  co_return co_await puts_.run(std::move(work));
}

Task<core::Result<core::Bytes>> PostgresStore::get_range(std::string name, std::uint64_t position,
                                                         std::uint64_t length) {
  CO_TRY_VOID(ports::check_object_name(name));
  std::string statement = fmt::format(
      "SELECT substring(payload FROM $2::int FOR $3::int) FROM {} WHERE name = $1", table_);
  auto work = [statement = std::move(statement), name = std::move(name), position,
               length](SqlSession& session) -> core::Result<core::Bytes> {
    TRY(const SqlRows rows, look(session, statement,
                                 {sql_text(name), sql_number(std::min(position, kLargest) + 1),
                                  sql_number(std::min(length, kLargest))}));
    if (rows.size() == 0) return std::unexpected(not_there(name, session.place().name));
    return core::Bytes(std::string(rows.bytes(0, 0)));
  };
  co_return co_await looks_.run(std::move(work));
}

Task<core::Result<ObjectInfo>> PostgresStore::head(std::string name) {
  CO_TRY_VOID(ports::check_object_name(name));
  std::string statement =
      fmt::format("SELECT octet_length(payload)::bigint FROM {} WHERE name = $1", table_);
  auto work = [statement = std::move(statement),
               name = std::move(name)](SqlSession& session) -> core::Result<ObjectInfo> {
    TRY(const SqlRows rows, look(session, statement, {sql_text(name)}));
    if (rows.size() == 0) return std::unexpected(not_there(name, session.place().name));
    return ObjectInfo{name, rows.number(0, 0)};
  };
  co_return co_await looks_.run(std::move(work));
}

Task<core::Result<std::vector<ObjectInfo>>> PostgresStore::list(std::string prefix) {
  auto work =
      [prefix = std::move(prefix)](SqlSession& session) -> core::Result<std::vector<ObjectInfo>> {
    // '~' comes after every character that a name may have; the column is sorted by bytes.
    const auto rows = select_durable(session, "name >= $1 AND name < $1 || '~'", prefix);
    if (!rows) {
      return std::unexpected(
          error_of(rows.error(), SqlUse::looks, "list objects in", session.place().name));
    }
    std::vector<ObjectInfo> found;
    for (std::size_t row = 0; row < rows->size(); ++row) {
      found.push_back({std::string(rows->bytes(row, 0)), rows->number(row, 1)});
    }
    std::sort(found.begin(), found.end(),
              [](const ObjectInfo& a, const ObjectInfo& b) { return a.name < b.name; });
    return found;
  };
  return looks_.run(std::move(work));
}

Task<core::Result<void>> PostgresStore::remove(std::string name) {
  return remove_all({std::move(name)});
}

Task<core::Result<void>> PostgresStore::remove_all(std::vector<std::string> names) {
  for (const std::string& name : names) CO_TRY_VOID(ports::check_object_name(name));
  std::string statement =
      fmt::format("DELETE FROM {} WHERE name = ANY($1) AND {}", table_, safely_written());
  auto work = [statement = std::move(statement),
               names = std::move(names)](SqlSession& session) -> core::Result<void> {
    const auto done = write(session, statement, {sql_texts(names)});
    if (done) return {};
    return std::unexpected(
        error_of(done.error(), SqlUse::changes, "remove objects in", session.place().name));
  };
  co_return co_await looks_.run(std::move(work));
}

}  // namespace adapters
