#include "containers/cli/daemon/machine_state.h"

#include "base/adapters/process/process.h"

namespace app {

bool is_machine_going_off() {
  const auto state = adapters::run_program({"systemctl", "is-system-running"},
                                           {.timeout = std::chrono::seconds(15)});
  return state && state->output.starts_with("stopping\n");
}

}  // namespace app
