#include "base/cli/wait_flags.h"

#include <utility>

namespace app {

std::vector<FlagSpec> with_waiting(WaitDefault usual, const std::string& until,
                                   std::vector<FlagSpec> flags) {
  FlagSpec wait{"wait", "", usual.waits ? "true" : "false", "Wait until " + until};
  wait.variable = usual.waits ? "" : usual.variable;
  FlagSpec detach{"detach", "", "", "Return once the cluster accepts the request", false, 'd'};
  detach.old_name = "no-wait";
  detach.variable = usual.waits ? usual.variable : "";
  flags.push_back(std::move(wait));
  flags.push_back(std::move(detach));
  return flags;
}

core::Result<bool> should_wait(const Flags& flags) {
  TRY(const std::string given, flags.either("wait", "detach"));
  if (given.empty()) return parse_switch(flags.text("wait"));
  TRY(const bool is_on, flags.on(given));
  return given == "wait" ? is_on : !is_on;
}

core::Result<WaitOptions> wait_options(const Flags& flags) {
  WaitOptions options;
  TRY(options.waits, should_wait(flags));
  TRY(options.timeout, flags.seconds("timeout", core::Time(0)));
  return options;
}

}  // namespace app
