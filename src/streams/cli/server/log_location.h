#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/adapters/files/directory_lock.h"
#include "base/ports/command_log.h"
#include "streams/cli/server/log_copy.h"
#include "streams/cli/server/serve_options.h"

namespace app {

/// The name by which database markers identify the command log's database. It has no host and no
/// credentials. Stored markers depend on its exact text.
std::string database_name(const ServeOptions& places);

/// The directory of an SQLite command log, whose lock protects the file.
std::string log_directory(const MetaUrl& meta);

/// Whether the command log's tables or its file exist. Creates nothing.
core::Result<bool> has_command_log(const MetaUrl& meta);

struct InspectedLog {
  std::optional<adapters::DirectoryLock> lock;
  std::optional<LogCopy> copy;
  std::unique_ptr<ports::CommandLog> log;
};

/// Opens the command log for reading, and neither creates nor changes a table or a file. A log that
/// does not exist appears empty.
///
/// conflict: a node has the SQLite file open. corrupt: SQLite cannot read the file.
core::Result<InspectedLog> inspect_log(const ports::asio::any_io_executor& executor,
                                       const MetaUrl& meta);

struct WritableLog {
  std::optional<adapters::DirectoryLock> lock;
  std::unique_ptr<ports::CommandLog> log;
};

/// Opens the command log for a command that changes it, and creates the log if it does not exist.
///
/// conflict: a node has the SQLite file open.
core::Result<WritableLog> open_writable_log(const ports::asio::any_io_executor& executor,
                                            const MetaUrl& meta);

}  // namespace app
