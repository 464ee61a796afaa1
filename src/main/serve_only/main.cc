// `clouduler serve` without the other commands, so that `./dev run` has less to compile.

#include "base/cli/argument_secrets.h"
#include "main/command_line.h"
#include "streams/cli/server/serve.h"

const std::vector<app::GroupSpec>& app::groups() {
  static const std::vector<GroupSpec> none;
  return none;
}

std::vector<app::CommandSpec> app::all_commands() {
  return {serve_command()};
}

int main(int argc, char** argv) {
  std::vector<std::string> words{"serve"};
  words.insert(words.end(), argv + 1, argv + argc);
  app::cross_out_secrets(argc, argv);
  return app::run_command_line(words);
}
