#include "tests/containers/support/docker_host.h"

#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <functional>
#include <iostream>
#include <utility>

#include "base/core/check.h"
#include "tests/base/support/source_dir.h"

namespace tests {
namespace {

const std::string kScript = source_dir() + "/tests/containers/support/docker_host.sh";
// Beside other work on one slow disk dockerd takes a minute to start.
constexpr auto kPatience = std::chrono::seconds(120);

pid_t spawn(std::vector<std::string> words, const std::string& output) {
  std::vector<char*> arguments;
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  const pid_t pid = ::fork();
  CHECK(pid >= 0);
  if (pid > 0) return pid;
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::freopen(output.c_str(), "a", stdout) == nullptr) ::_exit(126);
  ::dup2(1, 2);
  ::execvp(arguments[0], arguments.data());
  ::_exit(127);
}

int run_to_end(std::vector<std::string> words, const std::string& output) {
  int status = 0;
  CHECK(::waitpid(spawn(std::move(words), output), &status, 0) > 0);
  return status;
}

void wait_for(const std::function<bool()>& done) {
  const auto deadline = std::chrono::steady_clock::now() + kPatience;
  while (!done()) {
    CHECK(std::chrono::steady_clock::now() < deadline);
    ::poll(nullptr, 0, 20);
  }
}

pid_t child_of(pid_t pid) {
  const std::string text = std::to_string(pid);
  std::ifstream children("/proc/" + text + "/task/" + text + "/children");
  pid_t child = -1;
  children >> child;
  return child;
}

}  // namespace

DockerHost::DockerHost(bool has_docker) {
  if (const char* reason = std::getenv("CLOUDULER_NO_TEST_HOSTS"); reason && *reason != '\0') {
    // A constructor cannot use GTEST_SKIP. ctest runs each test in its own process, and counts it
    // as skipped if it prints this marker.
    std::cerr << "[  SKIPPED ] no test hosts, because " << reason << '\n';
    std::_Exit(EXIT_FAILURE);
  }
  CHECK(::geteuid() == 0 && "a host with a dockerd of its own needs root");
  std::string pattern = (std::filesystem::temp_directory_path() / "clouduler-host-XXXXXX").string();
  CHECK(::mkdtemp(pattern.data()) != nullptr);
  directory_ = pattern;
  name_ = std::filesystem::path(directory_).filename();
  std::vector<std::string> boot{kScript, "boot", name_, directory_};
  if (has_docker) {
    for (const char* word : {kScript.c_str(), "dockerd", name_.c_str(), directory_.c_str()}) {
      boot.emplace_back(word);
    }
  }
  boot_ = spawn(std::move(boot), path("log"));
  wait_for([&] {
    if (::waitpid(boot_, nullptr, WNOHANG) != 0) {
      std::cerr << std::ifstream(path("log")).rdbuf();
      CHECK(false && "the test host exited while booting; its log is above");
    }
    return std::filesystem::exists(path("booted"));
  });
  first_ = child_of(boot_);
  if (!has_docker) return;
  const std::string docker = "unix://" + socket();
  wait_for([&] { return run_to_end({"docker", "-H", docker, "version"}, "/dev/null") == 0; });
  CHECK(run_to_end({kScript, "image", name_, directory_}, path("log")) == 0);
}

DockerHost::~DockerHost() {
  ::kill(first_, SIGKILL);
  ::waitpid(boot_, nullptr, 0);
  wait_for([&] { return run_to_end({kScript, "clear", name_}, "/dev/null") == 0; });
  std::error_code ignored;
  std::filesystem::remove_all(directory_, ignored);
}

DockerHost& DockerHost::shared() {
  static DockerHost host;
  return host;
}

DockerHost& DockerHost::shared_bare() {
  static DockerHost host(false);
  return host;
}

std::vector<std::string> DockerHost::entry() const {
  return {kScript, "enter", name_, std::to_string(first_)};
}

pid_t DockerHost::start(std::vector<std::string> words) const {
  const std::vector<std::string> enter = entry();
  words.insert(words.begin(), enter.begin(), enter.end());
  return spawn(std::move(words), path("log"));
}

int DockerHost::run(std::vector<std::string> words) const {
  int status = 0;
  CHECK(::waitpid(start(std::move(words)), &status, 0) > 0);
  return status;
}

void DockerHost::signal_dockerd(int number) const {
  const std::string send = "kill -" + std::to_string(number) + " $(cat /run/docker.pid)";
  CHECK(run({"sh", "-c", send}) == 0);
}

void DockerHost::hang() {
  signal_dockerd(SIGSTOP);
  // Its threads stop one after the other, and one that still runs may answer.
  const std::string all_stand =
      "[ \"$(awk '/^State:/ {print $2}' /proc/$(cat /run/docker.pid)/task/*/status | sort -u)\" "
      "= T ]";
  wait_for([&] { return run({"sh", "-c", all_stand}) == 0; });
}

void DockerHost::resume() {
  signal_dockerd(SIGCONT);
}

}  // namespace tests
