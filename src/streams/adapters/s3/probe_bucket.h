#pragma once

#include "streams/adapters/s3/s3_store.h"

namespace adapters {

/// Whether a bucket may hold what a cluster owns: it is there, and it keeps what
/// streams/adapters/store_probe.h asks, for objects sent whole and for those sent in parts. About
/// twenty requests. invalid: it is not so; the line says what failed.
ports::Task<core::Result<void>> probe_bucket(s3::Place place, s3::AwsSettings settings,
                                             ports::Timers& timers, core::Random random);

/// Creates two objects, deletes them with one DeleteObjects request as WAL trimming does, and
/// checks that they are gone.
ports::Task<core::Result<void>> probe_batch_delete(S3Store& store, core::Random& random);

}  // namespace adapters
