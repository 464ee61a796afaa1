#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/adapters/clock/asio_timers.h"
#include "base/adapters/files/directory_lock.h"
#include "streams/cli/server/log_location.h"
#include "streams/cli/server/serve_options.h"
#include "streams/node/recover/recovery_ports.h"

namespace app {

/// Opens the database and the stores for `admin recover`: first for the survey, then for writing.
/// Holds the lock of a single node's data directory in both phases.
class RecoveryStores {
 public:
  RecoveryStores(ports::asio::any_io_executor executor, ServeOptions places)
      : executor_(std::move(executor)), places_(std::move(places)) {}

  /// Creates and changes nothing. An SQLite file that cannot be opened because it is corrupt
  /// appears as an empty database.
  core::Result<drivers::RecoveryPorts> open_for_survey();

  /// Why the SQLite file could not be opened; empty if it could, or if it is missing.
  const std::string& log_damage() const { return log_damage_; }

  /// Closes the ports of the survey, and renames the SQLite file and its journal. Returns the
  /// file's new name.
  core::Result<std::string> move_log_aside();

  /// Closes the ports of the survey, and opens new ones.
  core::Result<drivers::RecoveryPorts> open_for_writing();

  ports::Timers& timers() { return timers_; }

 private:
  core::Result<void> end_survey();
  core::Result<drivers::RecoveryPorts> open_stores(bool is_survey);
  core::Result<void> open_wals(bool is_survey);

  const ports::asio::any_io_executor executor_;
  const ServeOptions places_;
  adapters::AsioTimers timers_;
  std::optional<adapters::DirectoryLock> lock_;
  std::optional<InspectedLog> surveyed_;
  std::string log_damage_;
  std::unique_ptr<ports::CommandLog> log_;
  std::unique_ptr<ports::ObjectStore> store_;
  std::unique_ptr<ports::ObjectStore> wal_objects_;
  std::unique_ptr<ports::WalStore> wals_;
};

}  // namespace app
