#pragma once

#include <memory>
#include <string>

#include "base/core/random.h"
#include "base/core/result.h"
#include "base/ports/timers.h"
#include "streams/adapters/chain/chain_wal.h"
#include "streams/adapters/chain/wal_folders.h"

namespace app {

/// How other nodes find the object chains at `place`, a directory or a URL:
/// what a node's row in the command log says. Without credentials.
std::string chain_url(const std::string& place);

/// The WALs in `objects`, in the format of that kind of store. Both references must outlive them.
std::unique_ptr<adapters::WalFolders> shared_wals_in(ports::ObjectStore& objects,
                                                     ports::Timers& timers, core::Random random,
                                                     std::string url,
                                                     adapters::ChainOptions options = {});

/// Another node's object chains by that URL, to be taken over. Makes no folder and no marker. The
/// timers must outlive it. In PostgreSQL it connects as this node does to `own_place`, if its own
/// are there too, else as libpq's environment says. With `is_read_only`, it also leaves the
/// temporary files of a directory as they are.
///
/// unavailable: it is no chain, or it is not to be reached from here; the line says where it would
/// be.
core::Result<std::shared_ptr<ports::WalStore>> open_chains_of_another(const std::string& url,
                                                                      const std::string& own_place,
                                                                      ports::Timers& timers,
                                                                      core::Random random,
                                                                      bool is_read_only = false);

}  // namespace app
