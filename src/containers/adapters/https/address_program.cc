#include "containers/adapters/https/address_program.h"

#include "base/adapters/process/process.h"

namespace adapters {

ports::Task<core::Result<void>> AddressProgram::run(std::string node, container::NodeFacts facts) {
  RunOptions options{
      .timeout = timeout_,
      .cancel = &is_ending_,
      .variables = {"CLOUDULER_NODE=" + node, "CLOUDULER_NODE_ADDRESS=" + facts.address,
                    "CLOUDULER_NODE_HOSTNAME=" + facts.hostname},
      .error_line = ErrorLine::last};
  return thread_.run([this, options = std::move(options)]() -> core::Result<void> {
    TRY_VOID(program_output(command_, options));
    return {};
  });
}

}  // namespace adapters
