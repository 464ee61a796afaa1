#include "tests/streams/support/s3_server.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <stdexcept>

#include "tests/base/support/source_dir.h"
#include "tests/streams/support/loopback_port.h"

namespace tests {
namespace {

std::string program() {
  const char* given = std::getenv("CLOUDULER_VERSITYGW");
  const std::string path = given != nullptr ? given : source_dir() + "/build/tools/versitygw-1.8.0";
  if (::access(path.c_str(), X_OK) == 0) return path;
  throw std::runtime_error("there is no S3 server " + path +
                           " to test with: run `./dev tools`, or name one in CLOUDULER_VERSITYGW");
}

pid_t start(const std::string& path, const std::string& root, std::uint16_t port) {
  const std::string listen = fmt::format("127.0.0.1:{}", port);
  const pid_t parent = ::getpid();
  const pid_t child = ::fork();
  CHECK(child >= 0);
  if (child > 0) return child;
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent) ::_exit(1);
  const int null = ::open("/dev/null", O_RDWR);
  for (const int fd : {0, 1, 2}) ::dup2(null, fd);
  ::execl(path.c_str(), path.c_str(), "--access", "test", "--secret", "secret", "--port",
          listen.c_str(), "--keep-alive", "--quiet", "posix", root.c_str(), nullptr);
  ::_exit(127);
}

}  // namespace

S3Server::S3Server() {
  constexpr auto kStartTimeout = std::chrono::seconds(30);
  const std::string path = program();
  port_ = free_port();
  process_ = start(path, root_.path(), port_);
  const auto deadline = std::chrono::steady_clock::now() + kStartTimeout;
  while (!is_listening(port_)) {
    if (::waitpid(process_, nullptr, WNOHANG) == process_) {  // Somebody took the port, it may be.
      port_ = free_port();
      process_ = start(path, root_.path(), port_);
    }
    CHECK(std::chrono::steady_clock::now() < deadline);
    (void)::poll(nullptr, 0, 5);
  }
}

S3Server::~S3Server() {
  ::kill(process_, SIGKILL);
  (void)::waitpid(process_, nullptr, 0);
}

adapters::s3::Place S3Server::make_bucket(const std::string& name, std::uint16_t port) const {
  std::filesystem::create_directory(root_.path(name));
  adapters::s3::Place place;
  place.bucket = name;
  place.region = "us-east-1";
  place.endpoint = fmt::format("http://127.0.0.1:{}", port != 0 ? port : port_);
  place.is_path_style = true;
  return place;
}

}  // namespace tests
