#include "main/doctor/machine.h"

#include <fmt/format.h>
#include <linux/magic.h>
#include <sys/statfs.h>
#include <sys/timex.h>
#include <unistd.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>

#include "base/adapters/files/file.h"
#include "base/adapters/process/detached.h"
#include "base/core/encoding/number.h"
#include "containers/guard/cgroups.h"

namespace app::doctor {
namespace {

namespace fs = std::filesystem;

constexpr auto kHungAfter = std::chrono::seconds(5);

/// The listening sockets on a port, as /proc/PID/fd names them.
std::set<std::string> sockets_listening_on(std::uint16_t port) {
  std::set<std::string> sockets;
  for (const char* table : {"/proc/net/tcp", "/proc/net/tcp6"}) {
    std::ifstream lines(table);
    for (std::string line; std::getline(lines, line);) {
      std::istringstream words(line);
      const std::vector<std::string> columns{std::istream_iterator<std::string>(words), {}};
      constexpr std::size_t kLocal = 1;
      constexpr std::size_t kState = 3;
      constexpr std::size_t kInode = 9;
      const bool listens = columns.size() > kInode && columns[kState] == "0A";
      if (listens && columns[kLocal].ends_with(fmt::format(":{:04X}", port))) {
        sockets.insert(fmt::format("socket:[{}]", columns[kInode]));
      }
    }
  }
  return sockets;
}

std::vector<std::string> names_in(const std::string& directory) {
  return adapters::list_directory(directory).value_or(std::vector<std::string>());
}

void find_owner(std::uint16_t port, PortFacts& facts) {
  const std::set<std::string> sockets = sockets_listening_on(port);
  for (const std::string& name : names_in("/proc")) {
    const auto pid = core::parse_number<int>(name);
    if (!pid) continue;
    const fs::path process = "/proc/" + name;
    for (const std::string& descriptor : names_in(process / "fd")) {
      std::error_code gone;
      if (!sockets.contains(fs::read_symlink(process / "fd" / descriptor, gone))) continue;
      std::ifstream comm(process / "comm");
      std::getline(comm, facts.owner);
      facts.owner_pid = *pid;
      return;
    }
  }
}

}  // namespace

DirectoryFacts inspect_directory(const std::string& path) {
  std::error_code ignored;
  fs::path existing = (fs::absolute(path, ignored) / "").lexically_normal().parent_path();
  DirectoryFacts facts;
  facts.path = existing.string();
  while (!fs::exists(existing, ignored) && existing.has_relative_path()) {
    existing = existing.parent_path();
  }
  facts.existing = existing.string();
  struct statfs disk {};
  if (!fs::is_directory(existing, ignored)) {
    facts.write_error = ENOTDIR;
  } else if (::access(existing.c_str(), W_OK | X_OK) != 0 ||
             ::statfs(existing.c_str(), &disk) != 0) {
    facts.write_error = errno;
  }
  facts.is_in_memory = disk.f_type == TMPFS_MAGIC || disk.f_type == RAMFS_MAGIC;
  facts.free_bytes = disk.f_bavail * static_cast<std::uint64_t>(disk.f_frsize);
  return facts;
}

PortFacts inspect_port(const HostPort& address) {
  using boost::asio::ip::tcp;
  boost::asio::io_context loop;
  boost::system::error_code error;
  const std::string host = address.host == "localhost" ? "127.0.0.1" : address.host;
  const tcp::endpoint endpoint(boost::asio::ip::make_address(host, error), address.port);
  tcp::acceptor socket(loop);
  if (!error) socket.open(endpoint.protocol(), error);
  if (!error) socket.set_option(tcp::acceptor::reuse_address(true), error);
  if (!error) socket.bind(endpoint, error);
  PortFacts facts{address.text(), error.value(), "", 0};
  if (facts.bind_error == EADDRINUSE) find_owner(address.port, facts);
  return facts;
}

std::optional<bool> is_clock_synchronized() {
  timex clock{};
  if (::adjtimex(&clock) < 0) return std::nullopt;
  // As timedatectl: some NTP clients leave STA_UNSYNC set, but all of them lower the error bound.
  constexpr long kUnsynchronizedErrorUs = 16'000'000;
  return clock.maxerror < kUnsynchronizedErrorUs;
}

CgroupFacts inspect_cgroups() {
  std::error_code ignored;
  return {.can_freeze = guard::Cgroups::open("", false).has_value(),
          .is_v2 = fs::exists("/sys/fs/cgroup/cgroup.controllers", ignored),
          .has_systemd = fs::exists("/run/systemd/system", ignored)};
}

Finding unless_hung(const std::string& check, const std::string& path,
                    std::function<Finding()> run) {
  std::future<Finding> result = adapters::run_detached(std::move(run));
  if (result.wait_for(kHungAfter) == std::future_status::ready) return result.get();
  return {check, Status::fail,
          fmt::format("{} has not responded for {} s", path, kHungAfter.count()),
          "check the mount and the server behind it"};
}

}  // namespace app::doctor
