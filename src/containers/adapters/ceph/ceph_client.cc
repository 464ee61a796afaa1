#include "containers/adapters/ceph/ceph_client.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <sstream>

#include "base/adapters/files/socket.h"
#include "base/adapters/files/whole_file.h"
#include "base/adapters/process/process.h"
#include "base/core/encoding/number.h"
#include "base/core/json/json_reader.h"

namespace adapters {
namespace {

constexpr std::uint32_t kMaxStatusBytes = 1 << 20;
constexpr std::chrono::seconds kAdminSocketTimeout{1};

std::unexpected<core::Error> no_kernel_identity(const std::string& source) {
  return core::fail(core::Errc::not_found,
                    fmt::format("cannot read the kernel client's address from {}; it needs Linux "
                                "5.12 or later and a readable debugfs, or set `ceph.client: fuse`",
                                source));
}

bool has_kernel_client() {
  const std::string types = read_file("/proc/filesystems").value_or(std::nullopt).value_or("");
  // The kernel loads the module at the first mount.
  return types.find("\tceph\n") != std::string::npos ||
         program_output({find_ceph_program("modprobe"), "--dry-run", "ceph"},
                        tool_options(std::chrono::seconds(5)));
}

}  // namespace

bool is_ceph_client_address(std::string_view text) {
  const std::size_t port = text.rfind(":0/");
  if (port == std::string_view::npos) return false;
  const auto nonce = core::parse_number<std::uint32_t>(text.substr(port + 3)).value_or(0);
  const bool is_v6 = text.starts_with('[');
  const int family = is_v6 ? AF_INET6 : AF_INET;
  const std::string host(is_v6 ? text.substr(1, port - 2) : text.substr(0, port));
  in6_addr binary{};
  if (nonce == 0 || ::inet_pton(family, host.c_str(), &binary) != 1) return false;
  if (host == "0.0.0.0" || host == "::") return false;
  std::array<char, INET6_ADDRSTRLEN> printed{};
  ::inet_ntop(family, &binary, printed.data(), printed.size());
  return text ==
         fmt::format("{}{}{}:0/{}", is_v6 ? "[" : "", printed.data(), is_v6 ? "]" : "", nonce);
}

std::string without_address_type(std::string_view address) {
  if (address.starts_with('(')) address.remove_prefix(address.find(')') + 1);
  for (const std::string_view type : {"v1:", "v2:", "any:"}) {
    if (address.starts_with(type)) address.remove_prefix(type.size());
  }
  return std::string(address);
}

core::Result<CephClientStatus> fuse_client_status(const std::string& socket) {
  const auto failure =
      core::fail(core::Errc::unavailable, "ceph-fuse reports no address at " + socket);
  const File link = connect_unix_socket(socket, kAdminSocketTimeout);
  // A request ends with a zero byte, and a response starts with its length.
  constexpr char kRequest[] = R"({"prefix": "status", "format": "json"})";
  std::uint32_t size = 0;
  if (!link || ::send(link.fd(), kRequest, sizeof kRequest, MSG_NOSIGNAL) < 0 ||
      ::recv(link.fd(), &size, sizeof size, MSG_WAITALL) != sizeof size) {
    return failure;
  }
  std::string text(std::min(ntohl(size), kMaxStatusBytes), '\0');
  if (::recv(link.fd(), text.data(), text.size(), MSG_WAITALL) < 0) return failure;
  auto json = core::json_or_null<nlohmann::json>(text);
  if (!json.is_object() || !json["addr_str"].is_string()) return failure;
  CephClientStatus status{without_address_type(json["addr_str"].get<std::string>()),
                          json["blocklisted"] == true};
  if (!is_ceph_client_address(status.address)) return failure;
  return status;
}

core::Result<std::string> kernel_status_file(const std::string& path) {
  std::array<char, 64> cluster{};
  std::array<char, 64> client{};
  if (::getxattr(path.c_str(), "ceph.cluster_fsid", cluster.data(), cluster.size() - 1) <= 0 ||
      ::getxattr(path.c_str(), "ceph.client_id", client.data(), client.size() - 1) <= 0) {
    return no_kernel_identity(path);
  }
  return fmt::format("/sys/kernel/debug/ceph/{}.{}/status", cluster.data(), client.data());
}

core::Result<CephClientStatus> kernel_client_status(const std::string& file) {
  // instance: client.4151 (3)10.0.0.1:0/2861143
  // blocklisted: false
  std::ifstream words(file);
  CephClientStatus status;
  for (std::string word; words >> word;) {
    if (word == "instance:" && words >> word >> word) status.address = without_address_type(word);
    if (word == "blocklisted:" && words >> word) status.is_blocklisted = word == "true";
  }
  if (!is_ceph_client_address(status.address)) return no_kernel_identity(file);
  return status;
}

std::string find_ceph_program(const std::string& name) {
  const char* search = std::getenv("PATH");
  std::istringstream directories(fmt::format("{}:/usr/sbin:/sbin", search ? search : "/usr/bin"));
  for (std::string directory; std::getline(directories, directory, ':');) {
    std::string path = fmt::format("{}/{}", directory, name);
    if (directory.starts_with('/') && ::access(path.c_str(), X_OK) == 0) return path;
  }
  return "";
}

std::vector<std::string> ceph_arguments(const CephOptions& options) {
  // All monitors are contacted at once, so that a dead one causes no delay.
  std::vector<std::string> words{"--conf", options.config, "--id", options.user,
                                 "--mon_client_hunt_parallel=9"};
  if (!options.keyring.empty()) words.push_back("--keyring=" + options.keyring);
  return words;
}

core::Result<std::vector<CephClientKind>> usable_ceph_clients(const CephOptions& options) {
  for (const auto& [key, file] :
       {std::pair{"config", options.config}, {"keyring", options.keyring}}) {
    if (file.empty() || ::access(file.c_str(), R_OK) == 0) continue;
    const int error = errno;
    return core::fail(core::Errc::unavailable,
                      fmt::format("cannot read {}: {}", file, std::strerror(error)),
                      fmt::format("copy it from the Ceph cluster, or correct ceph.{}", key));
  }
  if (find_ceph_program("ceph").empty()) {
    return core::fail(core::Errc::unavailable, "the program ceph is missing",
                      "install ceph-common");
  }
  std::vector<CephClientKind> kinds;
  if (options.client != CephClientKind::fuse && !find_ceph_program("mount.ceph").empty() &&
      has_kernel_client()) {
    kinds.push_back(CephClientKind::kernel);
  }
  if (options.client != CephClientKind::kernel && !find_ceph_program("ceph-fuse").empty() &&
      ::access("/dev/fuse", F_OK) == 0) {
    kinds.push_back(CephClientKind::fuse);
  }
  if (!kinds.empty()) return kinds;
  if (options.client == CephClientKind::kernel) {
    return core::fail(core::Errc::unavailable,
                      "the kernel module ceph or the program mount.ceph is missing",
                      "install both, or set `ceph.client: fuse`");
  }
  return core::fail(core::Errc::unavailable, "the program ceph-fuse or /dev/fuse is missing",
                    "install ceph-fuse and load the kernel module fuse");
}

}  // namespace adapters
