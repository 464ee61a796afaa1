#include "containers/cli/daemon/machine_state.h"

#include <array>
#include <cstdio>
#include <string_view>

namespace app {

bool is_machine_going_off() {
  std::FILE* answer = ::popen("timeout 2 systemctl is-system-running 2>/dev/null", "re");
  if (answer == nullptr) return false;
  std::array<char, 64> word{};
  const char* line = std::fgets(word.data(), word.size(), answer);
  ::pclose(answer);
  return line != nullptr && std::string_view(line) == "stopping\n";
}

}  // namespace app
