#include "streams/adapters/postgres/session.h"

#include <fmt/format.h>
#include <libpq-fe.h>
#include <poll.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <cerrno>
#include <utility>

namespace adapters {
namespace {

constexpr int kBinary = 1;
constexpr std::uint64_t kOldestServer = 120'000;      // PostgreSQL 12.
constexpr std::string_view kReadOnlyState = "25006";  // read_only_sql_transaction
constexpr const char* kReadOnly = "the server is read-only (default_transaction_read_only=on)";

/// Messages of libpq and the server in one line, without what follows the first.
std::string first_line(const char* text) {
  std::string line = text == nullptr ? "" : text;
  line = line.substr(0, line.find('\n'));
  return line.empty() ? "no reason was given" : line;
}

/// All lines of a failed connect: of several hosts each has its own.
std::string one_line(const char* text) {
  std::string line = text == nullptr ? "" : text;
  while (!line.empty() && line.back() == '\n') line.pop_back();
  std::replace(line.begin(), line.end(), '\n', ' ');
  line.erase(std::remove(line.begin(), line.end(), '\t'), line.end());
  return line;
}

/// Of libpq, for what the server says beside an answer.
void note_warning(void* was_warned, const PGresult* notice) {
  const char* severity = PQresultErrorField(notice, PG_DIAG_SEVERITY_NONLOCALIZED);
  const bool is_warning = severity != nullptr && std::string_view(severity) == "WARNING";
  if (is_warning) *static_cast<bool*>(was_warned) = true;
}

bool is_read_only_error(const PGresult* result) {
  const char* state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
  return state != nullptr && state == kReadOnlyState;
}

SqlError error_in(const PGresult* result) {
  const char* state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
  const char* text = PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);
  if (state == nullptr) return {SqlEnd::lost, first_line(PQresultErrorMessage(result))};
  return {end_of(state), fmt::format("{} (SQLSTATE {})", first_line(text), state)};
}

}  // namespace

// ---- rows ------------------------------------------------------------------------------------

SqlRows::SqlRows(pg_result* result) : result_(result) {}

void SqlRows::Clear::operator()(pg_result* result) const {
  PQclear(result);
}

std::size_t SqlRows::size() const {
  return static_cast<std::size_t>(PQntuples(result_.get()));
}

bool SqlRows::is_null(std::size_t row, int column) const {
  return PQgetisnull(result_.get(), static_cast<int>(row), column) != 0;
}

std::string_view SqlRows::bytes(std::size_t row, int column) const {
  const int at = static_cast<int>(row);
  return {PQgetvalue(result_.get(), at, column),
          static_cast<std::size_t>(PQgetlength(result_.get(), at, column))};
}

std::uint64_t SqlRows::number(std::size_t row, int column) const {
  return number_in(bytes(row, column).data());
}

// ---- the connection --------------------------------------------------------------------------

SqlSession::SqlSession(PostgresPlace place, std::chrono::milliseconds patience)
    : place_(std::move(place)), patience_(patience) {}

void SqlSession::Finish::operator()(pg_conn* connection) const {
  PQfinish(connection);
}

SqlError SqlSession::lose(std::string text) {
  disconnect();
  return {SqlEnd::lost, std::move(text)};
}

/// Sessions that only read never get SQLSTATE 25006, and would stay on a server that no longer
/// receives the writes. PostgreSQL 14 and later report the setting when it changes. A pooler may
/// report an outdated value, and chooses the server itself.
bool SqlSession::has_become_read_only() const {
  if (is_pooled_ || place_.is_inspected) return false;
  const char* value = PQparameterStatus(connection_.get(), "default_transaction_read_only");
  return value != nullptr && std::string_view(value) == "on";
}

void SqlSession::leave_read_only_server() {
  if (!std::exchange(has_logged_read_only_, true)) {
    spdlog::warn(
        "PostgreSQL {}:{} is read-only; disconnecting and retrying until a host of {} accepts "
        "writes",
        PQhost(connection_.get()), PQport(connection_.get()), place_.name);
  }
  disconnect();
}

SqlResult<void> SqlSession::connect() {
  if (connection_) return {};
  std::vector<const char*> keywords;
  std::vector<const char*> values;
  for (const auto& [keyword, value] : place_.settings) {
    keywords.push_back(keyword.c_str());
    values.push_back(value.c_str());
  }
  keywords.push_back(nullptr);
  values.push_back(nullptr);
  connection_.reset(PQconnectdbParams(keywords.data(), values.data(), 0));
  if (!connection_ || PQstatus(connection_.get()) != CONNECTION_OK) {
    SqlError error{SqlEnd::not_sent, one_line(PQerrorMessage(connection_.get()))};
    disconnect();
    return std::unexpected(std::move(error));
  }
  PQsetNoticeReceiver(connection_.get(), note_warning, was_warned_.get());
  PQsetnonblocking(connection_.get(), 1);
  return judge_server();
}

/// Refuses a server on which "committed" would not mean what this program relies on.
SqlResult<void> SqlSession::judge_server() {
  is_pooled_ = true;  // Until the query below shows otherwise.
  const auto rows = run(
      "SELECT pg_is_in_recovery()::int::bigint, (current_setting('fsync') = 'on')::int::bigint, "
      "(current_setting('full_page_writes') = 'on')::int::bigint, "
      "current_setting('server_version_num')::bigint, pg_backend_pid()::bigint, "
      "(current_setting('transaction_read_only') = 'on')::int::bigint");
  if (!rows) {
    disconnect();
    return std::unexpected(SqlError{SqlEnd::not_sent, rows.error().text});
  }
  const std::string waiver =
      ", or add assume_durable=on to the URL if the service's storage makes commits durable "
      "without it";
  std::string complaint;
  if (rows->number(0, 3) < kOldestServer) {
    complaint = "the server is too old; PostgreSQL 12 or later is required";
  } else if (rows->number(0, 0) != 0) {
    complaint = "the server is a standby and accepts no writes; connect to the primary";
  } else if (rows->number(0, 1) == 0 && !place_.is_assumed_durable) {
    complaint =
        "the server runs with fsync=off and can lose committed data in a crash; set fsync=on" +
        waiver;
  } else if (rows->number(0, 2) == 0 && !place_.is_assumed_durable) {
    complaint =
        "the server runs with full_page_writes=off, so a crash can corrupt its tables; set "
        "full_page_writes=on" +
        waiver;
  }
  if (!complaint.empty()) {
    disconnect();
    return std::unexpected(SqlError{SqlEnd::unfit, std::move(complaint)});
  }
  if (rows->number(0, 5) != 0 && !place_.is_inspected) {
    leave_read_only_server();
    return std::unexpected(SqlError{SqlEnd::not_sent, kReadOnly});
  }
  has_logged_read_only_ = false;
  is_pooled_ = rows->number(0, 4) != static_cast<std::uint64_t>(PQbackendPID(connection_.get()));
  return {};
}

// ---- statements ------------------------------------------------------------------------------

/// A connection, and none that has ended since it was last used: what is sent on such a one would
/// have an unknown outcome.
SqlResult<void> SqlSession::ready() {
  const bool is_in_transaction =
      connection_ && PQtransactionStatus(connection_.get()) == PQTRANS_INTRANS;
  while (connection_) {
    pollfd watched{PQsocket(connection_.get()), POLLIN, 0};
    if (::poll(&watched, 1, 0) <= 0) break;
    if (PQconsumeInput(connection_.get()) == 0) disconnect();
  }
  // On a new connection, the remaining statements would commit without the earlier ones.
  if (is_in_transaction && !connection_) {
    return std::unexpected(SqlError{SqlEnd::not_sent, "the connection ended during a transaction"});
  }
  return connect();
}

SqlResult<SqlRows> SqlSession::run(const std::string& statement,
                                   const std::vector<SqlParameter>& parameters) {
  if (auto usable = ready(); !usable) return std::unexpected(std::move(usable.error()));
  std::vector<Oid> types;
  std::vector<const char*> values;
  std::vector<int> lengths;
  const std::vector<int> formats(parameters.size(), kBinary);
  for (const SqlParameter& parameter : parameters) {
    types.push_back(parameter.type);
    values.push_back(parameter.bytes.data());
    lengths.push_back(static_cast<int>(parameter.bytes.size()));
  }
  if (PQsendQueryParams(connection_.get(), statement.c_str(), static_cast<int>(parameters.size()),
                        types.data(), values.data(), lengths.data(), formats.data(),
                        kBinary) == 0) {
    return std::unexpected(lose(first_line(PQerrorMessage(connection_.get()))));
  }
  return finish();
}

SqlResult<SqlRows> SqlSession::run_script(const std::string& statements) {
  if (auto usable = ready(); !usable) return std::unexpected(std::move(usable.error()));
  if (PQsendQuery(connection_.get(), statements.c_str()) == 0) {
    return std::unexpected(lose(first_line(PQerrorMessage(connection_.get()))));
  }
  return finish();
}

bool SqlSession::wait_for_socket(bool is_writing, Clock::time_point deadline) const {
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - Clock::now()).count();
  if (left <= 0) return false;
  pollfd watched{PQsocket(connection_.get()),
                 static_cast<short>(is_writing ? POLLIN | POLLOUT : POLLIN), 0};
  return ::poll(&watched, 1, static_cast<int>(left)) >= 0 || errno == EINTR;
}

/// Sends what was queued and takes the answer, the last result of it or the first error.
SqlResult<SqlRows> SqlSession::finish() {
  *was_warned_ = false;
  const auto deadline = Clock::now() + patience_;
  const auto too_late = [&] {
    return lose(
        fmt::format("no response within {} s", std::chrono::duration<double>(patience_).count()));
  };
  pg_conn* connection = connection_.get();
  for (int unsent = 1; unsent != 0;) {
    unsent = PQflush(connection);
    if (unsent < 0) return std::unexpected(lose(first_line(PQerrorMessage(connection))));
    if (unsent == 0) break;
    if (!wait_for_socket(true, deadline)) return std::unexpected(too_late());
    if (PQconsumeInput(connection) == 0) {
      return std::unexpected(lose(first_line(PQerrorMessage(connection))));
    }
  }
  std::optional<SqlRows> last;
  std::optional<SqlError> failure;
  bool is_read_only = false;
  for (;;) {
    while (PQisBusy(connection) != 0) {
      if (!wait_for_socket(false, deadline)) return std::unexpected(too_late());
      if (PQconsumeInput(connection) == 0) break;  // The result says what is wrong.
    }
    PGresult* result = PQgetResult(connection);
    if (result == nullptr) break;
    SqlRows rows(result);
    const ExecStatusType status = PQresultStatus(result);
    if (status == PGRES_TUPLES_OK || status == PGRES_COMMAND_OK) {
      last = std::move(rows);
    } else if (!failure) {
      failure = error_in(result);
      is_read_only = is_read_only_error(result);
    }
  }
  if (PQstatus(connection) != CONNECTION_OK && !failure) {
    failure = SqlError{SqlEnd::lost, first_line(PQerrorMessage(connection))};
  }
  if (is_read_only || has_become_read_only()) {
    leave_read_only_server();
    // A read may be outdated. A write may have committed just before the change.
    return std::unexpected(failure.value_or(SqlError{SqlEnd::lost, kReadOnly}));
  }
  if (failure) {
    // A server that ends the connection may have an error of its own to say before.
    if (PQstatus(connection) != CONNECTION_OK) failure->end = SqlEnd::lost;
    if (failure->end == SqlEnd::lost) disconnect();
    return std::unexpected(std::move(*failure));
  }
  if (!last) return std::unexpected(lose("the server returned no result"));
  return std::move(*last);
}

bool SqlSession::wait_for_notification(int wake, std::chrono::milliseconds limit, bool& heard) {
  if (!connection_) return false;
  heard = take_notifications();  // What came along with an answer.
  if (heard) return true;
  pollfd watched[2]{{PQsocket(connection_.get()), POLLIN, 0}, {wake, POLLIN, 0}};
  const int ready = ::poll(watched, 2, static_cast<int>(limit.count()));
  if (ready <= 0 || watched[0].revents == 0) return true;
  if (PQconsumeInput(connection_.get()) == 0) {
    disconnect();
    return false;
  }
  heard = take_notifications();
  return true;
}

bool SqlSession::take_notifications() {
  bool is_any = false;
  while (PGnotify* notification = PQnotifies(connection_.get())) {
    is_any = true;
    PQfreemem(notification);
  }
  return is_any;
}

}  // namespace adapters
