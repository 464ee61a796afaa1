#include <csignal>

#include "base/cli/argument_secrets.h"
#include "main/command_line.h"

int main(int argc, char** argv) {
  std::signal(SIGPIPE, SIG_IGN);  // A closed connection or pipe is an error of that write.
  std::signal(SIGCHLD, SIG_DFL);  // If inherited as ignored, exit statuses of children are lost.
  const std::vector<std::string> words(argv + 1, argv + argc);
  app::cross_out_secrets(argc, argv);
  return app::run_command_line(words);
}
