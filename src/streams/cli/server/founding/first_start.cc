#include "streams/cli/server/founding/first_start.h"

#include <fmt/format.h>

#include <utility>

#include "base/adapters/clock/asio_timers.h"
#include "base/adapters/files/whole_file.h"
#include "base/cli/client/client_loop.h"
#include "base/core/marker.h"
#include "streams/cli/server/format1_start.h"
#include "streams/cli/server/log_location.h"
#include "streams/cli/server/object_stores.h"
#include "streams/node/founding/cluster_search.h"

namespace app {
namespace {

/// A local WAL directory belongs to one cluster. Opening it reports any other problem.
core::Result<void> check_local_wal_is_unclaimed(const WalUrl& wal) {
  if (wal.kind != WalKind::local) return {};
  const auto bytes = adapters::read_file(wal.path + "/marker");
  if (!bytes || !*bytes) return {};
  const auto marker = core::decode_marker(**bytes);
  if (!marker) return {};
  return core::fail(
      core::Errc::conflict,
      fmt::format("refusing to create a new cluster: the command log is empty, but {}/marker shows "
                  "that this directory contains the write-ahead logs of cluster {}. If the command "
                  "log was lost, rebuild it with `clouduler admin recover`. For a new cluster, "
                  "move that directory away, or set --wal to an empty one",
                  wal.path, core::text_of(marker->cluster)));
}

ports::Task<core::Result<void>> search_existing_stores(const ServeOptions& options) {
  std::vector<std::string> places(1, options.storage_path);
  if (options.wal.kind == WalKind::chain && options.wal.path != options.storage_path) {
    places.push_back(options.wal.path);
  }
  adapters::AsioTimers timers;
  std::vector<std::unique_ptr<ports::ObjectStore>> opened;
  drivers::MarkerStores stores;
  for (const std::string& place : places) {
    CO_TRY(auto store, open_objects_or_empty(place, timers));
    stores.push_back(opened.emplace_back(std::move(store)).get());
  }
  auto checked = co_await drivers::check_may_found(stores, options.cluster_id, options.founding);
  if (checked || checked.error().code == core::Errc::conflict) co_return checked;
  // The probe distinguishes a wrong bucket or key from an outage.
  for (const std::string& place : places) {
    const auto proved = co_await prove_objects(place, timers);
    if (proved) continue;
    checked = proved;
    break;
  }
  if (checked.error().code == core::Errc::unavailable) checked.error().code = core::Errc::unknown;
  co_return checked;
}

ports::Task<int> check_first_start(const ServeOptions& options, core::Result<void>& checked) {
  checked = co_await search_existing_stores(options);
  if (checked) checked = check_local_wal_is_unclaimed(options.wal);
  co_return 0;
}

}  // namespace

core::Result<void> check_may_create_log(const ServeOptions& options) {
  if (options.meta.in_memory) return {};
  const auto exists = has_command_log(options.meta);
  if (!exists && options.meta.postgres) return std::unexpected(exists.error());
  if (exists.value_or(true)) return {};  // Opening the file explains why its path is unusable.
  // An interrupted conversion refuses a missing file with its own remedy.
  if (!options.meta.postgres && has_unfinished_conversion(options)) return {};
  core::Result<void> checked;
  run_client([&](const auto&) { return check_first_start(options, checked); });
  // The stored cluster may be one that another node has just created in this database.
  if (!checked && has_command_log(options.meta).value_or(false)) return {};
  return checked;
}

}  // namespace app
