#pragma once

#include <string>
#include <vector>

#include "base/cli/client/stream_client.h"
#include "base/cli/command.h"

namespace app {

/// Flags that every command which talks to a node has, around its own.
std::vector<FlagSpec> with_endpoint(std::vector<FlagSpec> own);

/// Complains about what became of a stream; returns kFailed.
int complain_about(const std::string& command, const std::string& stream, const core::Error& error);

/// Writes all of it to stdout at once. conflict: nobody reads it any more, which is how a pipeline
/// ends. unavailable: it is not all there, and why.
core::Result<void> print(std::string_view text);

/// What a command ends with after its last print(): kDone, or a complaint and kFailed if not all
/// of it arrived.
int finish(const std::string& command, const core::Result<void>& printed);

}  // namespace app
