#include "containers/adapters/network/agent/agent.h"

#include <fcntl.h>
#include <grp.h>
#include <linux/capability.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>
#include <csignal>

#include "base/core/encoding/codec.h"
#include "containers/adapters/network/agent/agent_loop.h"
#include "containers/adapters/network/agent/held_ports.h"
#include "containers/adapters/network/agent/name_server.h"
#include "containers/adapters/network/router_namespace.h"

namespace adapters::network {
namespace {

using LocalSocket = asio::local::stream_protocol;

constexpr rlim_t kAgentDescriptors = 65'536;
constexpr core::Time kRetirementCheck = std::chrono::seconds(1);
// Covers the start of the next agent, which shares the DNS port.
constexpr core::Time kDnsOverlap = std::chrono::seconds(1);

class Agent {
 public:
  Agent(const asio::any_io_executor& executor, std::string path, File control, DnsSockets dns)
      : path_(std::move(path)),
        file_(socket_file()),
        control_(executor, LocalSocket(), control.release()),
        names_(executor, std::move(dns)),
        ports_(executor) {}

  /// Requests come from one daemon, one at a time.
  ports::Task<void> serve_daemon() {
    while (control_.is_open()) {
      auto [error, daemon] = co_await control_.async_accept(kAwait);
      if (error) {
        co_await sleep_for(kAcceptPause);
        continue;
      }
      std::string bytes;
      const auto into = asio::dynamic_buffer(bytes);
      co_await asio::async_read(daemon, into, kAwait);
      retire_if_replaced();
      auto request = core::decoded<AgentRequest>(bytes);
      if (!request || !control_.is_open()) continue;
      if (request->names) names_.serve(std::move(*request->names));
      bytes = core::encoded(AgentResponse{ports_.hold(request->ports)});
      const auto response = asio::buffer(bytes);
      co_await asio::async_write(daemon, response, kAwait);
    }
  }

  /// Notices a removal that no request follows, such as by an earlier release.
  ports::Task<void> watch_socket_file() {
    while (control_.is_open()) {
      co_await sleep_for(kRetirementCheck);
      retire_if_replaced();
    }
  }

 private:
  std::pair<ino_t, std::int64_t> socket_file() const {
    struct stat file {};
    (void)::stat(path_.c_str(), &file);
    return {file.st_ino, file.st_mtim.tv_nsec};
  }

  void retire_if_replaced() {
    if (!control_.is_open() || socket_file() == file_) return;
    control_.close();
    ports_.hold({});
    ports::spawn(control_.get_executor(), stop_names());
  }

  ports::Task<void> stop_names() {
    co_await sleep_for(kDnsOverlap);
    names_.stop();
  }

  const std::string path_;
  const std::pair<ino_t, std::int64_t> file_;
  LocalSocket::acceptor control_;
  NameServer names_;
  HeldPorts ports_;
};

core::Result<File> listen_for_daemon(const std::string& path) {
  const LocalSocket::endpoint endpoint(path);
  File socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  ::umask(0077);
  if (::bind(socket.fd(), endpoint.data(), static_cast<socklen_t>(endpoint.size())) != 0 ||
      ::listen(socket.fd(), SOMAXCONN) != 0) {
    return disk_failure("cannot listen at", path);
  }
  return socket;
}

/// The agent parses packets from containers and from outside, so it keeps only the right to bind
/// ports below 1024.
core::Result<void> drop_privileges() {
  rlimit descriptors{kAgentDescriptors, kAgentDescriptors};
  if (::setrlimit(RLIMIT_NOFILE, &descriptors) != 0 &&
      ::getrlimit(RLIMIT_NOFILE, &descriptors) == 0) {
    descriptors.rlim_cur = descriptors.rlim_max;
    (void)::setrlimit(RLIMIT_NOFILE, &descriptors);
  }
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  std::array<__user_cap_data_struct, 2> kept{};
  kept[0].effective = kept[0].permitted = 1U << CAP_NET_BIND_SERVICE;
  const bool is_done = ::prctl(PR_SET_KEEPCAPS, 1) == 0 && ::setgroups(0, nullptr) == 0 &&
                       ::setgid(kAgentUser) == 0 && ::setuid(kAgentUser) == 0 &&
                       ::syscall(SYS_capset, &header, kept.data()) == 0 &&
                       ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0;
  if (!is_done) return disk_failure("cannot change to the user", std::to_string(kAgentUser));
  return {};
}

void detach_agent() {
  (void)::setsid();
  (void)!::chdir("/");
  (void)::prctl(PR_SET_NAME, "clouduler-net");
  (void)std::signal(SIGPIPE, SIG_IGN);
  const File nothing = File::open("/dev/null", O_RDWR);
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO})
    ::dup2(nothing.fd(), stream);
}

core::Result<DnsSockets> open_router_dns() {
  TRY(const InNamespace inside, enter_router());
  return open_dns_sockets(container::kDnsPort);
}

}  // namespace

core::Result<void> start_agent(const std::string& socket_path) {
  if (socket_path.empty() || socket_path.size() >= sizeof(sockaddr_un::sun_path)) {
    return core::fail(core::Errc::invalid, "the socket path must have 1 to 107 characters");
  }
  TRY(DnsSockets dns, open_router_dns());
  TRY(File control, listen_for_daemon(socket_path));
  TRY_VOID(drop_privileges());
  const pid_t child = ::fork();
  if (child < 0) return disk_failure("cannot start", "the network agent");
  if (child > 0) return {};
  detach_agent();
  (void)::listen(control.fd(), SOMAXCONN);  // SO_PEERCRED now reports this process.
  asio::io_context loop(1);
  Agent agent(loop.get_executor(), socket_path, std::move(control), std::move(dns));
  ports::spawn(loop.get_executor(), agent.serve_daemon());
  ports::spawn(loop.get_executor(), agent.watch_socket_file());
  loop.run();
  ::_exit(0);
}

}  // namespace adapters::network
