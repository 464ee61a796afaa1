// The files of a backup, from whoever may write to its repository. Whatever they are, reading them
// ends, names what is wrong, and what it lets through is written and read back as it was.

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "base/core/check.h"
#include "containers/model/backup/backup.h"
#include "containers/model/backup/layout.h"
#include "containers/model/compose/paths.h"

namespace {

constexpr char kSeparator = '\x01';  // After each path, and after each file.

std::string_view take(std::string_view& rest) {
  const std::string_view part = rest.substr(0, rest.find(kSeparator));
  rest.remove_prefix(std::min(part.size() + 1, rest.size()));
  return part;
}

core::FileTree files_in(std::string_view bytes) {
  core::FileTree files;
  while (!bytes.empty()) {
    const std::string path(take(bytes));
    files[path] = {.content = std::string(take(bytes)), .is_executable = path.ends_with(".sh")};
  }
  return files;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const core::FileTree files =
      files_in(std::string_view(reinterpret_cast<const char*>(data), size));
  const auto backup = container::read_backup(files);
  if (!backup) {
    CHECK(!backup.error().context.empty());
    return 0;
  }
  for (const auto& [name, stack] : backup->stacks) {
    if (!stack.inputs) continue;
    for (const auto& [path, file] : stack.inputs->files) {
      CHECK(container::compose::normalised(path) == path);
    }
  }
  CHECK(container::read_backup(files_of(*backup)) == *backup);
  (void)open_backup(*backup, container::SecretBox("key"));
  return 0;
}
