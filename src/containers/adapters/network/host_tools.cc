#include "containers/adapters/network/host_tools.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>

#include "base/adapters/files/file.h"
#include "base/adapters/files/whole_file.h"
#include "base/adapters/process/process.h"

namespace adapters::network {

core::Result<std::string> run_tool(const Words& command, const std::string& input) {
  return program_output(command, tool_options(kToolTimeout, input));
}

core::Result<void> run_ip(const std::string& lines) {
  if (!lines.empty()) TRY_VOID(run_tool({"ip", "-batch", "-"}, lines));
  return {};
}

bool has_tool(const std::string& name) {
  const char* path = std::getenv("PATH");
  return std::ranges::any_of(split_words(path == nullptr ? "/bin:/usr/bin" : path, ":"),
                             [&](const std::string& folder) {
                               return ::access((folder + "/" + name).c_str(), X_OK) == 0;
                             });
}

Words split_words(std::string_view text, std::string_view separators) {
  Words words;
  for (std::size_t begin = text.find_first_not_of(separators); begin != std::string_view::npos;) {
    const std::size_t end = text.find_first_of(separators, begin);
    words.emplace_back(text.substr(begin, end - begin));
    begin = text.find_first_not_of(separators, end);
  }
  return words;
}

std::string read_text_file(const std::string& path) {
  return read_file(path).value_or(std::nullopt).value_or("");
}

// Unlike replace_file(), this does not sync: the files do not outlive a reboot, and a failed sync
// ends the process.
core::Result<void> replace_text_file(const std::string& path, const std::string& text) {
  const std::string temporary = path + ".new";
  const File file = File::open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC);
  if (!file || ::fchmod(file.fd(), 0644) != 0) return disk_failure("cannot create", temporary);
  if (const int error = write_all_at(file.fd(), text, 0); error != 0) {
    return disk_failure("cannot write", temporary, error);
  }
  if (std::rename(temporary.c_str(), path.c_str()) != 0)
    return disk_failure("cannot replace", path);
  return {};
}

core::Result<void> set_sysctl(const std::string& name, const char* value) {
  const std::string path = "/proc/sys/net/" + name;
  const File file = File::open(path, O_WRONLY | O_CLOEXEC);
  if (!file) return disk_failure("cannot open", path);
  if (const int error = write_all_at(file.fd(), value, 0); error != 0) {
    return disk_failure("cannot write", path, error);
  }
  return {};
}

}  // namespace adapters::network
