#pragma once

#include <cstdint>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "base/cli/command.h"
#include "streams/cli/backup/watchdog.h"
#include "streams/model/repository/backup_loss.h"
#include "streams/model/repository/manifest.h"
#include "streams/node/repository/repository.h"
#include "streams/node/repository/transfer.h"
#include "streams/ports/object_store.h"

namespace app {

// Flags and helpers that all commands on a backup repository share.

/// --from, --json and --timeout, before the command's own flags.
std::vector<FlagSpec> repository_flags(std::vector<FlagSpec> own = {});

FlagSpec rate_limit_flag(std::string fallback);

/// The value of --backup; empty if it is not set.
core::Result<std::string> chosen_backup(const Flags& flags);

/// Empty if the flag is not on the command line.
core::Result<std::string> typed_cluster_identity(const Flags& flags, const std::string& flag);

/// The value of --rate-limit, with progress lines that begin with `verb`.
core::Result<drivers::ObjectTransferOptions> transfer_options(const Flags& flags, std::string verb);

enum class RepositoryAccess : std::uint8_t { read, modify, create };

/// --timeout, for the commands that use run_on_repository.
FlagSpec progress_timeout_flag(std::string fallback = "10m");

/// A running command with its open repository.
struct RepositoryCall {
  std::string command;
  std::string location;
  bool is_json = false;
  core::Time timeout{};
  ports::asio::any_io_executor executor;
  ports::Timers& timers;
  Watchdog& watchdog;
  drivers::BackupRepository& repository;

  /// Returns `options` with the waits of the rate limit excluded from the timeout.
  drivers::ObjectTransferOptions watched(drivers::ObjectTransferOptions options) const;
  /// Ends the timeout, prints the result, and returns the command's exit status.
  int print(const nlohmann::ordered_json& json, const std::string& text) const;
};

/// Does a command's work, and returns the exit status.
using RepositoryWork = std::function<ports::Task<core::Result<int>>(const RepositoryCall&)>;

/// Runs `work` under --timeout on the repository of --from, or of --to for `create`. Reports
/// errors.
int run_on_repository(const std::string& command, const Flags& flags, RepositoryAccess access,
                      const RepositoryWork& work);

nlohmann::ordered_json missing_records_json(const std::vector<stream::MissingRecords>& missing);
/// One line for each range, which begins with `label`.
std::string missing_records_text(const char* label,
                                 const std::vector<stream::MissingRecords>& missing);

nlohmann::ordered_json repository_problems_json(
    const std::vector<stream::RepositoryProblem>& problems);
std::string repository_problems_text(const std::vector<stream::RepositoryProblem>& problems);

nlohmann::ordered_json backup_json(const stream::BackupSummary& backup);

}  // namespace app
