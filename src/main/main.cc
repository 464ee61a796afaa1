#include "base/cli/argument_secrets.h"
#include "main/command_line.h"

int main(int argc, char** argv) {
  const std::vector<std::string> words(argv + 1, argv + argc);
  app::cross_out_secrets(argc, argv);
  return app::run_command_line(words);
}
