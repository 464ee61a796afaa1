#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "base/adapters/curl/curl_client.h"
#include "base/core/result.h"

namespace adapters::s3 {

// The blocking calls of the refresh thread. A call that takes `cancel` returns soon after it is
// set.

/// The limit on a response and on the output of a program. Real credentials have a few KiB.
inline constexpr std::size_t kMaxCredentialBytes = 64 << 10;
/// The limit on a shared file or a token file.
inline constexpr std::size_t kMaxAwsFileBytes = 4 << 20;

/// Retries after a missing response, 429 and 5xx. The request's timeout applies to each attempt.
/// Fails with `unavailable` if no complete response arrives.
core::Result<CurlResponse> send_credential_request(CurlRequest request, int attempts,
                                                   const std::atomic<bool>& cancel);

/// Runs a program without a shell and returns its standard output. Its standard error is discarded,
/// because it may contain secrets. The program's process group is killed at a limit.
core::Result<std::string> run_credential_program(const std::vector<std::string>& command,
                                                 std::chrono::milliseconds timeout,
                                                 const std::atomic<bool>& cancel);

/// Returns nothing if the file is missing, unreadable or larger than kMaxAwsFileBytes.
std::optional<std::string> read_aws_file(const std::string& path);

}  // namespace adapters::s3
