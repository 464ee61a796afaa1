#include "containers/adapters/ceph/setup/ceph_tools.h"

#include <fmt/format.h>

#include "base/adapters/process/process.h"
#include "containers/adapters/ceph/ceph_client.h"

namespace adapters {

core::Result<std::string> run_ceph_tool(std::vector<std::string> command, std::string input,
                                        core::Time timeout) {
  const std::string shown = fmt::to_string(fmt::join(command, " "));
  if (std::string path = find_ceph_program(command[0]); !path.empty()) command[0] = std::move(path);
  TRY(ProgramResult result, run_program(command, tool_options(timeout, std::move(input))));
  if (result.succeeded()) return std::move(result.output);
  if (result.end == ProgramResult::End::timeout) {
    return core::fail(core::Errc::unknown, fmt::format("`{}` timed out", shown));
  }
  return core::fail(core::Errc::unknown, fmt::format("`{}` failed: {}", shown, result.error_line));
}

core::Result<std::string> ceph_admin(std::vector<std::string> words, std::string input,
                                     core::Time timeout) {
  words.insert(words.begin(), "ceph");
  return run_ceph_tool(std::move(words), std::move(input), timeout);
}

core::Result<void> ceph_admin_each(const std::vector<std::vector<std::string>>& commands) {
  for (const auto& words : commands) TRY_VOID(ceph_admin(words));
  return {};
}

}  // namespace adapters
