#include "base/cli/terminal.h"

#include <fmt/format.h>
#include <termios.h>
#include <unistd.h>

#include <iostream>
#include <utility>

#include "base/adapters/files/file_start.h"
#include "base/cli/tell.h"

namespace app {
namespace {

core::Result<std::string> ask(const std::string& question) {
  if (::isatty(STDIN_FILENO) == 0) {
    return core::fail(core::Errc::invalid,
                      "cannot prompt for input because stdin is not a terminal: " + question);
  }
  tell("{}", question);
  std::string line;
  std::getline(std::cin, line);
  return line;
}

}  // namespace

core::Result<std::string> read_text(const std::string& path) {
  constexpr std::size_t kMaxBytes = 16 << 20;  // More than any key, token, config or secret.
  std::optional<std::string> text;
  if (path == "-") {
    TRY(text, adapters::read_input_start(kMaxBytes + 1));
  } else {
    TRY(text, adapters::read_file_start(path, kMaxBytes + 1));
  }
  if (!text) return core::fail(core::Errc::invalid, path + ": no such file");
  if (text->size() > kMaxBytes) {
    return core::fail(core::Errc::invalid,
                      fmt::format("{} is larger than {} MiB; check that it is the intended file",
                                  path == "-" ? "standard input" : path, kMaxBytes >> 20));
  }
  return std::move(*text);
}

core::Result<std::string> ask_secret(const std::string& question) {
  termios shown{};
  const bool is_terminal = ::tcgetattr(STDIN_FILENO, &shown) == 0;
  termios hidden = shown;
  hidden.c_lflag &= ~static_cast<tcflag_t>(ECHO);
  if (is_terminal) ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &hidden);
  auto answer = ask(question);
  if (is_terminal) {
    ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &shown);
    tell("\n");
  }
  return answer;
}

core::Result<bool> ask_consent(const std::string& question) {
  TRY(const std::string answer, ask(question + " [y/N] "));
  return answer == "y" || answer == "Y" || answer == "yes";
}

}  // namespace app
