#include "streams/adapters/postgres/schema.h"

#include <fmt/format.h>

namespace adapters {
namespace {

using core::Errc;
using core::fail;

constexpr int kMaxSchemaAttempts = 3;

// As long as the creation of the command log's tables may take.
constexpr std::chrono::seconds kTableSearchTimeout{30};

/// Tables that are made together, and the one that says which format they have.
struct Tables {
  const char* format;
  std::uint64_t version;
  const char* what;      // For people.
  const char* creation;  // {0} is the schema.
};

// The first row of `log` is the end of the empty log.
constexpr Tables kLog{
    "format", 1, "the command log",
    "  CREATE TABLE {0}.log (idx bigint PRIMARY KEY, checksum bigint NOT NULL,\n"
    "                        payload bytea NOT NULL);\n"
    "  CREATE TABLE {0}.snapshot (idx bigint PRIMARY KEY, checksum bigint NOT NULL);\n"
    "  CREATE TABLE {0}.snapshot_part (\n"
    "    idx bigint NOT NULL REFERENCES {0}.snapshot ON DELETE CASCADE,\n"
    "    number bigint NOT NULL, payload bytea NOT NULL, PRIMARY KEY (idx, number));\n"
    "  CREATE TABLE {0}.lease (id int PRIMARY KEY CHECK (id = 1), node bigint NOT NULL,\n"
    "                          epoch bigint NOT NULL, expires timestamptz NOT NULL);\n"
    "  INSERT INTO {0}.log VALUES (0, 0, '');\n"};

// Kept as they are, uncompressed: parts of them are asked for.
constexpr Tables kObjects{
    "object_format", 1, "write-ahead logs",
    "  CREATE TABLE {0}.object (name text COLLATE \"C\" PRIMARY KEY, payload bytea NOT NULL);\n"
    "  ALTER TABLE {0}.object ALTER COLUMN payload SET STORAGE EXTERNAL;\n"};

/// Looks by queries and not by names: what a name stands for is remembered by a session that waited
/// for the lock.
std::string creation(const Tables& tables, const std::string& schema) {
  return fmt::format(
      "SELECT pg_advisory_xact_lock(hashtextextended('clouduler schema {0}', 0));\n"
      "DO $$ BEGIN\n"
      "IF NOT EXISTS (SELECT FROM pg_catalog.pg_namespace WHERE nspname = '{0}') THEN\n"
      "  CREATE SCHEMA {0};\n"
      "END IF;\n"
      "IF NOT EXISTS (SELECT FROM pg_catalog.pg_tables\n"
      "               WHERE schemaname = '{0}' AND tablename = '{1}') THEN\n"
      "{2}"
      "  CREATE TABLE {0}.{1} (id int PRIMARY KEY CHECK (id = 1), version bigint NOT NULL);\n"
      "  INSERT INTO {0}.{1} VALUES (1, {3});\n"
      "END IF;\n"
      "END $$;\n",
      schema, tables.format, fmt::format(fmt::runtime(tables.creation), schema), tables.version);
}

core::Error refusal(const Tables& tables, const SqlError& error, const SqlSession& session) {
  core::Error result = error_of(error, SqlUse::looks, std::string("store ") + tables.what + " in",
                                session.place().name);
  if (error.end == SqlEnd::unfit) result.code = Errc::invalid;
  return result;
}

/// The version of the tables; 0: there are none.
SqlResult<std::uint64_t> version_of(const Tables& tables, SqlSession& session) {
  const auto there = session.run(
      "SELECT count(*) FROM pg_catalog.pg_tables WHERE schemaname = $1 AND tablename = $2",
      {sql_text(session.place().schema), sql_text(tables.format)});
  if (!there) return std::unexpected(there.error());
  if (there->number(0, 0) == 0) return std::uint64_t{0};
  const auto rows = session.run("SELECT version FROM " + session.place().table(tables.format));
  if (!rows) return std::unexpected(rows.error());
  return rows->size() == 0 ? 0 : rows->number(0, 0);
}

core::Result<void> prepare(const Tables& tables, SqlSession& session) {
  const PostgresPlace& place = session.place();
  auto version = version_of(tables, session);
  for (int tries = 0; version && *version == 0; ++tries) {
    const auto created = session.run_script(creation(tables, place.schema));
    // The name of a schema may be taken while we look: somebody else makes the tables then.
    if (!created && (created.error().end != SqlEnd::raced || tries == kMaxSchemaAttempts)) {
      return std::unexpected(refusal(tables, created.error(), session));
    }
    version = version_of(tables, session);
    if (tries > kMaxSchemaAttempts) break;
  }
  if (!version) return std::unexpected(refusal(tables, version.error(), session));
  if (*version != tables.version) {
    return fail(Errc::invalid,
                fmt::format("schema {} in PostgreSQL {} stores {} in format {}, but this build "
                            "reads format {}; run the release that wrote it or a later one, or "
                            "choose another schema with ?schema=NAME",
                            place.schema, place.name, tables.what, *version, tables.version));
  }
  return {};
}

core::Result<bool> has_tables(const Tables& tables, const PostgresPlace& place) {
  SqlSession session(place, kTableSearchTimeout);
  const auto version = version_of(tables, session);
  if (!version) return std::unexpected(refusal(tables, version.error(), session));
  return *version != 0;
}

}  // namespace

core::Result<bool> has_log_tables(const PostgresPlace& place) {
  return has_tables(kLog, place);
}

core::Result<bool> has_object_table(const PostgresPlace& place) {
  return has_tables(kObjects, place);
}

core::Result<void> prepare_schema(SqlSession& session) {
  return prepare(kLog, session);
}

core::Result<void> prepare_object_schema(SqlSession& session) {
  return prepare(kObjects, session);
}

}  // namespace adapters
