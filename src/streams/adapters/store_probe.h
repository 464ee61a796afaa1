#pragma once

#include <string>

#include "base/core/backoff.h"
#include "base/core/random.h"
#include "base/ports/timers.h"
#include "streams/ports/object_store.h"

namespace adapters {

/// Tries out what ownership rests on, with objects below `folder` that it removes again: of two
/// creations of one name that race, one wins and stays; a later one is refused; and what was just
/// written is read back and listed.
///
/// invalid: the store does not do so; the line says which of these failed. Others: no telling.
ports::Task<core::Result<void>> probe_store(ports::ObjectStore& store, ports::Timers& timers,
                                            core::Random& random, core::BackoffOptions patience,
                                            std::string folder);

}  // namespace adapters
