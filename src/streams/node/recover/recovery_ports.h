#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/ports/command_log.h"
#include "base/ports/timers.h"
#include "streams/ports/object_store.h"
#include "streams/ports/wal.h"

namespace drivers {

/// The dependencies of a recovery. All of them outlive it.
struct RecoveryPorts {
  ports::CommandLog& log;  // Empty or outdated.
  ports::ObjectStore& store;
  ports::WalStore& wals;  // The recovery claims it.
  ports::Timers& timers;
  /// Opens a WAL location that the log names, as NodePorts::open_wals does. May be empty.
  std::function<core::Result<std::shared_ptr<ports::WalStore>>(const std::string& url)> open_wals{};
};

struct RecoveryOptions {
  /// Required if the store has the archives of several clusters and the database names none.
  std::optional<core::ClusterIdentity> cluster{};
  /// Whether to continue although acknowledged records may be lost.
  bool accepts_loss = false;
  /// Whether to start a new generation although the database is current. This stops nodes that
  /// still use another copy of the database.
  bool is_forced = false;
  /// The node whose WALs are in a WAL store that is not shared.
  core::NodeId node{1};
  /// A node of another cluster in the database counts as running if it sends a heartbeat within
  /// this time.
  core::Time heartbeat_wait = std::chrono::seconds(6);
  /// The name of the database, as in stream::FoundingOptions.
  std::string database{};
  /// Receives one line for each step that begins.
  std::function<void(const std::string&)> log_line = [](const std::string&) {};
};

}  // namespace drivers
