#include "containers/adapters/git/text_patch.h"

#include "containers/adapters/git/git.h"

namespace adapters {

std::string text_patch(const std::string& path, const std::string& before,
                       const std::string& after) {
  start_git();
  git_patch* made = nullptr;
  const int code = git_patch_from_buffers(&made, before.data(), before.size(), path.c_str(),
                                          after.data(), after.size(), path.c_str(), nullptr);
  const GitPtr<git_patch> patch(made);
  git_buf text{};
  if (code < 0 || git_patch_to_buf(&text, patch.get()) < 0) return path + " differs\n";
  std::string shown(text.ptr == nullptr ? "" : text.ptr, text.size);
  git_buf_dispose(&text);
  return shown;
}

}  // namespace adapters
