#include "streams/cli/server/log_copy.h"

#include <fmt/format.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <system_error>

namespace app {
namespace {

namespace files = std::filesystem;

core::Result<void> copy(const std::string& from, const std::string& to) {
  std::error_code error;
  files::copy_file(from, to, error);
  if (!error) return {};
  return core::fail(
      core::Errc::unavailable,
      fmt::format("cannot copy {} to {}: {}; set TMPDIR to use another temporary directory", from,
                  to, error.message()));
}

}  // namespace

core::Result<LogCopy> LogCopy::make(const std::string& path) {
  std::error_code error;
  if (!files::exists(path, error)) {
    return core::fail(
        core::Errc::invalid,
        fmt::format("command log {} does not exist; check --data-dir or --meta-url", path));
  }
  std::string folder = (files::temp_directory_path(error) / "clouduler-fsck-XXXXXX").string();
  if (error || ::mkdtemp(folder.data()) == nullptr) {
    return core::fail(core::Errc::unavailable,
                      fmt::format("cannot create {}: {}", folder,
                                  error ? error.message() : std::strerror(errno)));
  }
  LogCopy made(std::move(folder));
  TRY_VOID(copy(path, made.path()));
  const std::string ahead = path + "-wal";  // SQLite's own log, with what is newest.
  if (files::exists(ahead, error)) TRY_VOID(copy(ahead, made.path() + "-wal"));
  return made;
}

LogCopy::~LogCopy() {
  std::error_code ignored;
  if (!folder_.empty()) files::remove_all(folder_, ignored);
}

}  // namespace app
