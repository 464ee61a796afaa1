#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <chrono>

#include "base/adapters/files/worker_pool.h"
#include "streams/adapters/postgres/session.h"
#include "streams/ports/lease.h"

namespace adapters {

/// The lease of a cluster whose log is in PostgreSQL: one row beside it, on the database's clock.
/// It has a connection and a thread of its own, so that no slow append makes it run out.
///
/// The tables must be there: PostgresLog::open makes them.
class PostgresLease final : public ports::Lease {
 public:
  /// `patience` is for one answer; it should be well below the time that leases are taken for.
  explicit PostgresLease(PostgresPlace place,
                         std::chrono::milliseconds patience = std::chrono::seconds(2))
      : session_(std::move(place), patience) {}

  ports::Task<core::Result<core::Life>> acquire(core::Life self, core::Time ttl) override;
  ports::Task<core::Result<void>> release(core::Life self) override;
  ports::Task<core::Result<std::optional<core::Life>>> holder() override;

 private:
  core::Result<SqlRows> run(SqlUse use, const std::string& statement,
                            const std::vector<SqlParameter>& parameters);

  SqlSession session_;
  WorkerPool thread_{1};
};

}  // namespace adapters
