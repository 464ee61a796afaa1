#include "containers/model/state/files.h"

#include <algorithm>

namespace container {

std::string text_of(const FileKey& file) {
  return (file.is_secret ? "secret " : "config ") + file.name;
}

FileKey kept_file(const StackSpec& stack, const FileUse& use) {
  return {use.is_secret, use.is_secret ? stack.secrets.at(use.source).external
                                       : stack.configs.at(use.source).external};
}

bool uses(const StackSpec& stack, const ServiceSpec& service, const FileKey& file) {
  return std::any_of(service.files.begin(), service.files.end(),
                     [&](const FileUse& use) { return kept_file(stack, use) == file; });
}

std::vector<std::string> users_of(const State& state, const FileKey& file) {
  std::vector<std::string> users;
  for (const auto& [stack, row] : state.stacks) {
    for (const auto& [name, service] : row.spec.services) {
      if (uses(row.spec, service, file)) users.push_back(stack + "." + name);
    }
  }
  return users;
}

const FileUse* find_missing_file(const State& state, const StackSpec& stack) {
  for (const auto& [name, service] : stack.services) {
    for (const FileUse& use : service.files) {
      const FileKey file = kept_file(stack, use);
      if (!file.name.empty() && !state.files.contains(file)) return &use;
    }
  }
  return nullptr;
}

}  // namespace container
