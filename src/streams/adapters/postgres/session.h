#pragma once

#include <chrono>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "streams/adapters/postgres/parameter.h"
#include "streams/adapters/postgres/place.h"
#include "streams/adapters/postgres/sql_error.h"

struct pg_conn;
struct pg_result;

namespace adapters {

/// What a statement gave, in binary form.
class SqlRows {
 public:
  explicit SqlRows(pg_result* result);

  std::size_t size() const;
  bool is_null(std::size_t row, int column) const;
  std::uint64_t number(std::size_t row, int column) const;  // Of a bigint.
  std::string_view bytes(std::size_t row, int column) const;

 private:
  struct Clear {
    void operator()(pg_result* result) const;
  };
  std::unique_ptr<pg_result, Clear> result_;
};

template <class T>
using SqlResult = std::expected<T, SqlError>;

/// One connection to PostgreSQL, made when it is first needed and again after it was lost. Blocks,
/// at most about `patience` for each statement and a few seconds to connect; one thread at a time.
///
/// Every statement is a transaction of its own unless `begin` was said, and nothing is kept in the
/// session, so that a pooler may give each transaction to another server process.
///
/// A connection to a read-only server is closed, so that the next statement looks for the writable
/// host again.
class SqlSession {
 public:
  SqlSession(PostgresPlace place, std::chrono::milliseconds patience);

  /// One statement, sent with its parameters and one Sync.
  SqlResult<SqlRows> run(const std::string& statement,
                         const std::vector<SqlParameter>& parameters = {});

  /// Whether the server answered the last statement with a warning: a commit that stopped waiting
  /// for a standby counts as done, and says so in no other way.
  bool was_warned() const { return *was_warned_; }

  /// Several statements without parameters: one transaction.
  SqlResult<SqlRows> run_script(const std::string& statements);

  /// Connects unless there is a connection.
  SqlResult<void> connect();
  void disconnect() { connection_.reset(); }

  /// Whether another program, a pooler, stands between us and the server. Once connected.
  bool is_pooled() const { return is_pooled_; }

  /// Waits until the server says something by itself, or `wake` is readable. False: the connection
  /// is lost. `heard` tells whether there was a notification.
  bool wait_for_notification(int wake, std::chrono::milliseconds limit, bool& heard);

  const PostgresPlace& place() const { return place_; }

 private:
  struct Finish {
    void operator()(pg_conn* connection) const;
  };
  using Clock = std::chrono::steady_clock;

  SqlResult<void> ready();
  SqlResult<SqlRows> finish();
  SqlResult<void> judge_server();
  bool take_notifications();
  bool wait_for_socket(bool is_writing, Clock::time_point deadline) const;
  SqlError lose(std::string text);
  bool has_become_read_only() const;
  void leave_read_only_server();

  PostgresPlace place_;
  std::chrono::milliseconds patience_;
  std::unique_ptr<bool> was_warned_ = std::make_unique<bool>(false);  // The connection knows where.
  std::unique_ptr<pg_conn, Finish> connection_;
  bool is_pooled_ = false;
  bool has_logged_read_only_ = false;  // Since the last connection to a writable server.
};

}  // namespace adapters
