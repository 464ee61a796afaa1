#include "streams/cli/recover/recovery_stores.h"

#include <fmt/format.h>

#include <cstdio>
#include <utility>

#include "base/adapters/files/file.h"
#include "base/cli/command.h"
#include "streams/adapters/files/file_wal_store.h"
#include "streams/adapters/postgres/log/postgres_log.h"
#include "streams/adapters/sqlite/log_file.h"
#include "streams/adapters/sqlite/sqlite_log.h"
#include "streams/cli/server/chain_place.h"
#include "streams/cli/server/object_stores.h"

namespace app {

core::Result<drivers::RecoveryPorts> RecoveryStores::open_for_survey() {
  TRY_VOID(check_credentials("--storage", places_.storage_path));
  TRY_VOID(check_credentials("--wal", places_.wal.path));
  auto inspected = inspect_log(executor_, places_.meta);
  if (inspected) {
    log_ = std::move(inspected->log);
    surveyed_.emplace(std::move(*inspected));
  } else if (!places_.meta.postgres && inspected.error().code == core::Errc::corrupt) {
    log_damage_ = fmt::format("SQLite cannot read {}", places_.meta.path);
    TRY(log_, adapters::SqliteLog::open(executor_, ":memory:"));
  } else {
    return std::unexpected(inspected.error());
  }
  return open_stores(true);
}

core::Result<void> RecoveryStores::end_survey() {
  log_.reset();
  surveyed_.reset();
  if (places_.meta.postgres || lock_) return {};
  TRY(lock_, adapters::DirectoryLock::take(log_directory(places_.meta)));
  return {};
}

core::Result<std::string> RecoveryStores::move_log_aside() {
  TRY_VOID(end_survey());
  const std::string& path = places_.meta.path;
  std::string aside = fmt::format("{}.corrupt-{}", path, timers_.wall_now());
  // The journal goes first, because SQLite would apply it to a new file of the same name.
  for (const char* suffix : {"-wal", ""}) {
    const std::string from = path + suffix;
    if (std::rename(from.c_str(), (aside + suffix).c_str()) != 0 && errno != ENOENT) {
      return adapters::disk_failure("cannot rename", from);
    }
    adapters::sync_directory_or_die(log_directory(places_.meta));
  }
  return aside;
}

core::Result<drivers::RecoveryPorts> RecoveryStores::open_for_writing() {
  TRY_VOID(end_survey());
  if (places_.meta.postgres) {
    TRY(log_, adapters::PostgresLog::open(executor_, *places_.meta.postgres));
  } else {
    // SQLite deletes a journal whose database file is missing.
    TRY(const bool has_file, adapters::exists(places_.meta.path));
    if (!has_file) TRY_VOID(move_log_aside());
    TRY(log_, adapters::SqliteLog::open(executor_, places_.meta.path));
  }
  return open_stores(false);
}

core::Result<drivers::RecoveryPorts> RecoveryStores::open_stores(bool is_survey) {
  wals_.reset();
  wal_objects_.reset();
  store_.reset();
  TRY(store_, is_survey ? open_objects_as_found(places_.storage_path, timers_)
                        : open_objects(places_.storage_path, timers_));
  if (auto opened = open_wals(is_survey); !opened) {
    if (opened.error().code != core::Errc::conflict) {
      opened.error().context += "; check --wal. If that location is lost, create it empty";
    }
    return std::unexpected(std::move(opened).error());
  }
  drivers::RecoveryPorts with{*log_, *store_, *wals_, timers_};
  with.open_wals = [this, is_survey](const std::string& url) {
    return open_chains_of_another(url, places_.wal.path, timers_,
                                  core::Random(system_random_number()), is_survey);
  };
  return with;
}

core::Result<void> RecoveryStores::open_wals(bool is_survey) {
  const std::string& path = places_.wal.path;
  if (places_.wal.kind == WalKind::local) {
    adapters::FileWalOptions options;
    options.is_only_looking = is_survey;
    options.report = [](const std::string&) {};  // The recovery's report names any corruption.
    options.defers_damage = true;
    TRY(wals_, adapters::FileWalStore::open(path, core::Random(system_random_number()),
                                            std::move(options)));
    return {};
  }
  // A missing directory may be a mistyped one, but a new PostgreSQL database just has no table.
  const auto inspect = is_postgres(path) ? open_objects_or_empty : open_objects_as_found;
  TRY(wal_objects_, is_survey ? inspect(path, timers_) : open_objects(path, timers_));
  wals_ =
      shared_wals_in(*wal_objects_, timers_, core::Random(system_random_number()), chain_url(path));
  return {};
}

}  // namespace app
