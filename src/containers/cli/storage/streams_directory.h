#pragma once

#include <string>

#include "base/core/result.h"
#include "base/core/time.h"
#include "containers/model/stream_stack/stream_stack.h"

namespace app {

/// Reads the project directory of `storage deploy-streams`. A missing directory reads as empty.
core::Result<container::stream_stack::Project> read_streams_directory(const std::string& directory);

/// Creates the files that the directory lacks, and updates .env, client.env, the S3 key and the
/// certificate. Each file is replaced atomically, so the next call completes an interrupted one.
core::Result<void> write_streams_directory(const std::string& directory,
                                           const container::stream_stack::Plan& plan,
                                           const std::string& s3_secret_key, core::WallMs now);

/// The lines of client.env that set the addresses.
std::string stream_endpoint_lines(const container::stream_stack::Plan& plan);

}  // namespace app
