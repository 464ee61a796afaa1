#include "streams/adapters/s3/credentials/blocking_io.h"

#include <fmt/format.h>

#include <cstring>
#include <thread>

#include "base/adapters/files/file_start.h"
#include "base/adapters/process/process.h"

namespace adapters::s3 {

using core::Errc;
using core::fail;

core::Result<CurlResponse> send_credential_request(CurlRequest request, int attempts,
                                                   const std::atomic<bool>& cancel) {
  constexpr std::chrono::milliseconds kPauseBetweenAttempts{200};
  request.max_response_bytes = kMaxCredentialBytes;
  request.cancel = &cancel;
  for (int attempt = 1;; ++attempt) {
    TRY(CurlResponse response, send_blocking(request));
    const bool is_complete = response.problem.empty();
    const bool is_last = attempt >= attempts || cancel;
    if (is_complete && (is_last || (response.status != 429 && response.status < 500)))
      return response;
    if (is_last) return fail(Errc::unavailable, response.brief_problem);
    std::this_thread::sleep_for(kPauseBetweenAttempts);
  }
}

core::Result<std::string> run_credential_program(const std::vector<std::string>& command,
                                                 std::chrono::milliseconds timeout,
                                                 const std::atomic<bool>& cancel) {
  using End = ProgramResult::End;
  auto result = run_program(command, {.timeout = timeout,
                                      .cancel = &cancel,
                                      .error_line = ErrorLine::none,
                                      .max_output_bytes = kMaxCredentialBytes});
  // The command may contain a secret, even in its first word, so no error quotes it.
  if (!result) {
    return fail(Errc::unavailable,
                fmt::format("cannot run the program: {}", std::strerror(result.error().status)));
  }
  if (result->succeeded()) return std::move(result->output);
  if (result->end == End::output_limit) {
    return fail(Errc::unavailable,
                fmt::format("the program wrote more than {} bytes", kMaxCredentialBytes));
  }
  if (result->end == End::status_lost) {
    return fail(Errc::unavailable, "cannot read the exit status of the program");
  }
  if (result->end == End::timeout) {
    return fail(Errc::unavailable,
                fmt::format("the program did not finish within {} ms", timeout.count()));
  }
  return fail(Errc::unavailable,
              fmt::format("the program ended with {} {}; run it by hand to see its error",
                          result->end == End::exit ? "exit status" : "signal", result->status));
}

std::optional<std::string> read_aws_file(const std::string& path) {
  auto content = read_file_start(path, kMaxAwsFileBytes + 1).value_or(std::nullopt);
  if (content && content->size() > kMaxAwsFileBytes) return {};
  return content;
}

}  // namespace adapters::s3
