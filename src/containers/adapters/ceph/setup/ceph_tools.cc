#include "containers/adapters/ceph/setup/ceph_tools.h"

#include <fmt/format.h>

#include "base/adapters/process/process.h"
#include "containers/adapters/ceph/ceph_client.h"

namespace adapters {
namespace {

thread_local const std::atomic<bool>* ceph_cancel_flag = nullptr;

core::Result<std::string> run_ceph_program(std::vector<std::string> command, RunOptions options) {
  if (CephToolCancellation::is_requested())
    return core::fail(core::Errc::unavailable, "the step was cancelled");
  options.cancel = ceph_cancel_flag;
  const std::string shown = fmt::to_string(fmt::join(command, " "));
  if (std::string path = find_ceph_program(command[0]); !path.empty()) command[0] = std::move(path);
  TRY(ProgramResult result, run_program(command, options));
  if (result.succeeded()) return std::move(result.output);
  if (result.end == ProgramResult::End::timeout) {
    return core::fail(core::Errc::unknown, fmt::format("`{}` timed out", shown));
  }
  return core::fail(core::Errc::unknown, fmt::format("`{}` failed: {}", shown, result.error_line));
}

}  // namespace

CephToolCancellation::CephToolCancellation(const std::atomic<bool>& flag) {
  ceph_cancel_flag = &flag;
}

CephToolCancellation::~CephToolCancellation() {
  ceph_cancel_flag = nullptr;
}

bool CephToolCancellation::is_requested() {
  return ceph_cancel_flag != nullptr && *ceph_cancel_flag;
}

core::Result<std::string> run_ceph_tool(std::vector<std::string> command, std::string input,
                                        core::Time timeout) {
  return run_ceph_program(std::move(command), tool_options(timeout, std::move(input)));
}

core::Result<void> run_ceph_formatter(std::vector<std::string> command) {
  RunOptions options = tool_options(kCephToolTimeout);
  options.runs_while_busy = true;
  TRY_VOID(run_ceph_program(std::move(command), options));
  return {};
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
