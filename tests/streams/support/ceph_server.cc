#include "tests/streams/support/ceph_server.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <stdexcept>

#include "base/adapters/process/process.h"
#include "streams/adapters/rados/rados_store.h"
#include "tests/base/support/place.h"
#include "tests/base/support/source_dir.h"
#include "tests/streams/support/loopback_port.h"

namespace tests {

constexpr auto kCephTimeout = std::chrono::seconds(120);

CephServer::CephServer() {
  const std::string script = source_dir() + "/tests/streams/support/small_ceph.sh";
  const std::string folder = root_.path();
  const std::string log = root_.path("start.log");
  const std::string port = std::to_string(free_port());
  process_ = ::fork();
  CHECK(process_ >= 0);
  if (process_ == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    const int output = ::open(log.c_str(), O_WRONLY | O_CREAT, 0600);
    for (const int fd : {1, 2}) ::dup2(output, fd);
    ::execl(script.c_str(), script.c_str(), folder.c_str(), port.c_str(), nullptr);
    ::_exit(127);
  }
  const auto deadline = std::chrono::steady_clock::now() + kCephTimeout;
  while (::access(root_.path("wal.conf").c_str(), F_OK) != 0) {
    if (::waitpid(process_, nullptr, WNOHANG) != 0 || std::chrono::steady_clock::now() > deadline) {
      throw std::runtime_error("Ceph did not start: " + read_file(log));
    }
    (void)::poll(nullptr, 0, 20);
  }
}

CephServer::~CephServer() {
  ::kill(process_, SIGKILL);
  (void)::waitpid(process_, nullptr, 0);
}

CephServer& CephServer::shared() {
  static CephServer server;
  return server;
}

adapters::RadosUrl CephServer::empty_pool() {
  adapters::RadosUrl url{"wal", "wal", root_.path("wal.conf")};
  RealPlace here;
  adapters::RadosStore store(url);
  const auto objects = here.run(store.list(""));
  if (!objects) throw std::runtime_error(objects.error().context);
  for (const ports::ObjectInfo& object : *objects) CHECK(here.run(store.remove(object.name)));
  return url;
}

std::string CephServer::run(std::vector<std::string> command) const {
  command.insert(command.begin() + 1, "--conf=" + root_.path("admin.conf"));
  const auto output = adapters::program_output(command, adapters::tool_options(kCephTimeout));
  if (!output) throw std::runtime_error(output.error().context);
  return *output;
}

void CephServer::signal_osd(int signal) const {
  const int osd = std::stoi(read_file(root_.path("osd.pid")));
  CHECK(::kill(osd, signal) == 0);
  if (signal != SIGSTOP) return;
  // Each thread runs until it notices the signal.
  for (const auto& thread :
       std::filesystem::directory_iterator(fmt::format("/proc/{}/task", osd))) {
    while (read_file(thread.path() / "stat").find(") T ") == std::string::npos) {
      (void)::poll(nullptr, 0, 1);
    }
  }
}

}  // namespace tests
