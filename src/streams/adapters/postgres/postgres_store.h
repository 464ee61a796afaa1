#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "streams/adapters/postgres/place.h"
#include "streams/adapters/postgres/session_pool.h"
#include "streams/ports/object_store.h"

namespace adapters {

struct PostgresStoreOptions {
  // How long a statement may go without an answer before its connection counts as lost.
  std::chrono::milliseconds put_patience = std::chrono::seconds(5);
  std::chrono::milliseconds look_patience = std::chrono::seconds(30);
  std::size_t puts = 4;  // At once, as many as a chain has under way.
  std::size_t looks = 2;
};

/// Small objects in a table of a PostgreSQL database: what write-ahead logs there are made of. The
/// name is the table's key, so of several writers of one name one succeeds, however late a
/// statement arrives. docs/internals/postgres.md has the table.
///
/// With synchronous standbys, success and `conflict` from put_if_absent() mean that they have the
/// object, and list() returns only objects that they have. A takeover relies on the latter: it must
/// not trust a seal that a database failover can remove.
///
/// While PostgreSQL is away everything is `unavailable` or `unknown`, and works again by itself.
class PostgresStore final : public ports::ObjectStore {
 public:
  /// Blocks: connects, and makes the table unless it is there.
  ///
  /// invalid: this server or schema is not to be used. unavailable: it is not there.
  static core::Result<std::unique_ptr<PostgresStore>> open(PostgresPlace place,
                                                           PostgresStoreOptions options = {});
  /// Asks and makes nothing yet.
  static std::unique_ptr<PostgresStore> open_as_found(PostgresPlace place,
                                                      PostgresStoreOptions options = {});

  ports::Task<core::Result<void>> put_if_absent(std::string name,
                                                std::vector<core::Bytes> parts) override;
  ports::Task<core::Result<core::Bytes>> get_range(std::string name, std::uint64_t position,
                                                   std::uint64_t length) override;
  ports::Task<core::Result<ports::ObjectInfo>> head(std::string name) override;
  ports::Task<core::Result<std::vector<ports::ObjectInfo>>> list(std::string prefix) override;
  ports::Task<core::Result<void>> remove(std::string name) override;
  ports::Task<core::Result<void>> remove_all(std::vector<std::string> names) override;

 private:
  PostgresStore(PostgresPlace place, PostgresStoreOptions options);

  const std::string table_;
  const std::string where_;  // For people.
  SessionPool puts_;
  SessionPool looks_;
};

}  // namespace adapters
