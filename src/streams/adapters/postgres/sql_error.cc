#include "streams/adapters/postgres/sql_error.h"

namespace adapters {

SqlEnd end_of(std::string_view sql_state) {
  // Of the connection, of a server that stops or crashed, or of a pooler: what became of the
  // statement is not said.
  if (sql_state.empty() || sql_state.starts_with("08") || sql_state.starts_with("57P") ||
      sql_state.starts_with("58") || sql_state.starts_with("XX") || sql_state == "40003") {
    return SqlEnd::lost;
  }
  if (sql_state == "23505") return SqlEnd::raced;
  if (sql_state == "55P03" || sql_state.starts_with("40")) return SqlEnd::blocked;
  if (sql_state == "53100") return SqlEnd::full;
  return SqlEnd::refused;
}

namespace {

core::Errc errc_of_sql(SqlEnd end, SqlUse use) {
  switch (end) {
    case SqlEnd::lost:
      return use == SqlUse::changes ? core::Errc::unknown : core::Errc::unavailable;
    case SqlEnd::full: return core::Errc::full;
    case SqlEnd::not_sent:
    case SqlEnd::unfit:
    case SqlEnd::raced:
    case SqlEnd::blocked:
    case SqlEnd::refused: return core::Errc::unavailable;
  }
  return core::Errc::unavailable;
}

}  // namespace

bool refuses_access(const SqlError& error) {
  const auto has = [&](std::string_view text) {
    return error.text.find(text) != std::string::npos;
  };
  if (error.end != SqlEnd::not_sent) return error.end == SqlEnd::unfit || has("SQLSTATE 42501");
  // libpq reports no SQLSTATE for a failed connection. In every language, it puts a colon and two
  // spaces between the severity and the text of a server's message.
  if (has(":  database \"") && has("\" does not exist")) return false;
  return has(":  ") || has("fe_sendauth") || has("authentication") || has("certificate") ||
         has("private key") || has("SSL error") || has("SSL was required") ||
         has("channel binding");
}

core::Error error_of(const SqlError& error, SqlUse use, const std::string& doing,
                     const std::string& place) {
  return core::Error{errc_of_sql(error.end, use),
                     "cannot " + doing + " PostgreSQL " + place + ": " + error.text};
}

}  // namespace adapters
