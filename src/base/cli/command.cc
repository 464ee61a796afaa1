#include "base/cli/command.h"

#include <random>

#include "base/cli/tell.h"

namespace app {

std::string one_line(std::string text) {
  while (text.ends_with('\n')) text.pop_back();
  for (char& c : text) {
    if (c == '\n' || c == '\r') c = ' ';
  }
  return text;
}

int complain(const std::string& command, const std::string& line, int status) {
  tell("clouduler {}: {}\n", command, one_line(line));
  return status;
}

int complain(const std::string& command, const core::Error& error) {
  return complain(command, error.context, error.code == core::Errc::invalid ? kUsage : kFailed);
}

std::uint64_t system_random_number() {
  std::random_device device;
  return (std::uint64_t{device()} << 32) | device();
}

}  // namespace app
