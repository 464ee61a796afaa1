#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/core/result.h"
#include "base/ports/command_log.h"

namespace SQLite {
class Database;
}

namespace adapters {

// The SQLite file of a command log: its format, its tables and its journal. Functions that take or
// return a connection throw SQLite::Exception.

inline constexpr int kLogApplication = 0x436C4C67;  // "ClLg", in the header of the file.
inline constexpr int kLogFormat = 2;

/// Opens the file exclusively, such that closing it changes neither the file nor its journal.
/// SQLite would otherwise merge the journal into the file.
std::unique_ptr<SQLite::Database> open_unchanged(const std::string& path, int flags);

/// Makes a connection from open_unchanged() merge its journal when it closes.
void allow_checkpoint_on_close(SQLite::Database& database);

/// Creates the tables of the current format. Call it in a transaction.
void create_log_tables(SQLite::Database& database);

/// Stores a snapshot and returns true, unless a newer one is stored. Call it in a transaction.
bool write_log_snapshot(SQLite::Database& database, const ports::LogSnapshot& snapshot);

/// The error message, with its remedy, for a log whose format is not kLogFormat.
std::string unsupported_log_format(const std::string& path, int format);

/// The format of the command log in `path`. None if the file is missing, unreadable, in use, or
/// not a command log; LogTable::open() reports the reason.
std::optional<int> format_of_log_file(const std::string& path);

/// Makes the file and its journal durable. This process must not have the file open, because
/// closing a descriptor releases SQLite's locks.
core::Result<void> sync_log_file(const std::string& path);

/// Makes the file and its journal accessible to their owner only, if this process may do so.
void make_log_file_private(const std::string& path);

}  // namespace adapters
