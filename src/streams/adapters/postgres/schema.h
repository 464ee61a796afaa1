#pragma once

#include "base/core/result.h"
#include "streams/adapters/postgres/session.h"

namespace adapters {

/// Creates the tables of docs/internals/postgres.md unless they are there. Nodes that do so at once
/// wait for each other.
///
/// invalid: the server or the schema is not to be used, and why. unavailable: PostgreSQL is not
/// there, or refuses it.
core::Result<void> prepare_schema(SqlSession& session);

/// The same for the table of objects, whose format has a version of its own. A database may have
/// both in one schema.
core::Result<void> prepare_object_schema(SqlSession& session);

/// Whether the tables of the command log exist. Blocks, and creates nothing. Errors are as above.
core::Result<bool> has_log_tables(const PostgresPlace& place);

/// Whether the table of objects exists. Blocks, and creates nothing. Errors are as above.
core::Result<bool> has_object_table(const PostgresPlace& place);

inline constexpr const char* kObjectTable = "object";

}  // namespace adapters
