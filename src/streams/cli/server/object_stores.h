#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/core/result.h"
#include "base/ports/timers.h"
#include "streams/ports/object_store.h"

namespace app {

bool is_s3(const std::string& place);
bool is_postgres(const std::string& place);
bool is_rados(const std::string& place);
/// Whether `place` is none of these.
bool is_path(const std::string& place);

/// Whether there are credentials for the bucket that `flag` names; asks nobody, writes nothing.
/// Nothing to do for a directory.
core::Result<void> check_credentials(const std::string& flag, const std::string& place);

/// The object store at `place`, a directory or an s3://, postgres:// or rados:// URL. The timers
/// must outlive it. An error says what is wrong; of a bucket nothing is asked yet.
core::Result<std::unique_ptr<ports::ObjectStore>> open_objects(
    const std::string& place, ports::Timers& timers,
    std::optional<std::size_t> bucket_connections = std::nullopt);

/// The same for who only reads: makes and removes nothing.
core::Result<std::unique_ptr<ports::ObjectStore>> open_objects_as_found(const std::string& place,
                                                                        ports::Timers& timers);

/// As open_objects_as_found, but a directory or a table that does not exist is an empty store.
core::Result<std::unique_ptr<ports::ObjectStore>> open_objects_or_empty(const std::string& place,
                                                                        ports::Timers& timers);

/// Before a node rests on a bucket: proves that it keeps what it must, removes what dead uploads
/// left, and logs what an operator should know of it. Nothing to do for a directory.
ports::Task<core::Result<void>> prove_objects(std::string place, ports::Timers& timers);

/// The time of the server that holds a bucket or a directory. None: it is unknown. A directory's
/// time is known only if `may_write` allows a temporary file.
ports::Task<core::Result<std::optional<core::WallMs>>> read_store_clock(std::string place,
                                                                        bool may_write,
                                                                        ports::Timers& timers);

}  // namespace app
