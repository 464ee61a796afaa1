#include "base/cli/client/client_flags.h"

#include <cerrno>
#include <cstdio>
#include <cstring>

namespace app {

std::vector<FlagSpec> with_endpoint(std::vector<FlagSpec> own) {
  std::vector<FlagSpec> flags{
      {"endpoint", "URL", "http://127.0.0.1:4437",
       "URL of a stream node, or a comma-separated list of URLs to try in order"},
  };
  flags.insert(flags.end(), own.begin(), own.end());
  return with_connection(std::move(flags));
}

int complain_about(const std::string& command, const std::string& stream,
                   const core::Error& error) {
  return complain(command, stream + ": " + error.context, kFailed);
}

core::Result<void> print(std::string_view text) {
  errno = 0;
  if (std::fwrite(text.data(), 1, text.size(), stdout) == text.size() && std::fflush(stdout) == 0) {
    return {};
  }
  const int error = errno;
  if (error == EPIPE) return core::fail(core::Errc::conflict, "stdout was closed by its reader");
  return core::fail(core::Errc::unavailable,
                    std::string("cannot write to stdout: ") + std::strerror(error));
}

int finish(const std::string& command, const core::Result<void>& printed) {
  if (printed || printed.error().code == core::Errc::conflict) return kDone;
  return complain(command, printed.error().context, kFailed);
}

}  // namespace app
