#include "containers/adapters/network/agent/agent_link.h"

#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <filesystem>

#include "base/adapters/files/socket.h"
#include "base/core/encoding/codec.h"
#include "base/core/encoding/number.h"
#include "containers/adapters/network/host_tools.h"
#include "containers/adapters/network/router_namespace.h"

namespace adapters::network {
namespace {

// Earlier releases have a folder dns-PORT for each dnsmasq, and remove those that they do not need.
// With this name, the agent therefore stops after a downgrade.
constexpr std::string_view kDnsFolderPrefix = "dns-";
constexpr std::string_view kAgentFolder = "dns-53";
constexpr std::chrono::seconds kAgentTimeout{10};

std::string agent_folder() {
  return fmt::format("{}/{}", kRunDirectory, kAgentFolder);
}

/// An agent is replaced after an upgrade, and when the router's namespace is a new one.
std::string agent_socket_path() {
  struct stat program {};
  (void)::stat("/proc/self/exe", &program);
  return fmt::format("{}/agent-{}-{}-{}", agent_folder(), router_namespace_id(), program.st_ino,
                     program.st_mtim.tv_sec);
}

/// Kills an agent that does not respond, so that the next one can have its ports.
core::Result<std::string> call_agent(const File& socket, std::string_view request) {
  ssize_t size = 0;
  while (!request.empty() && (size >= 0 || errno == EINTR)) {
    size = ::send(socket.fd(), request.data(), request.size(), MSG_NOSIGNAL);
    if (size > 0) request.remove_prefix(static_cast<std::size_t>(size));
  }
  (void)::shutdown(socket.fd(), SHUT_WR);
  std::string response;
  std::array<char, 4096> part{};
  while (size >= 0 || errno == EINTR) {
    size = ::recv(socket.fd(), part.data(), part.size(), 0);
    if (size == 0) return response;
    if (size > 0) response.append(part.data(), static_cast<std::size_t>(size));
  }
  const int error = errno;
  ucred agent{};
  socklen_t length = sizeof agent;
  if (error == EAGAIN && ::getsockopt(socket.fd(), SOL_SOCKET, SO_PEERCRED, &agent, &length) == 0 &&
      agent.uid == kAgentUser && agent.pid > 0) {
    ::kill(agent.pid, SIGKILL);
  }
  return disk_failure("no response from", "the network agent", error);
}

/// An agent checks its socket file on each request, and has freed its ports when it responds.
void retire_agents() {
  for (const std::string& name : list_directory(agent_folder()).value_or(Words())) {
    const std::string path = agent_folder() + "/" + name;
    const File socket = connect_unix_socket(path, kAgentTimeout);
    ::unlink(path.c_str());
    if (socket) (void)call_agent(socket, "");
  }
}

core::Result<File> replace_agent(const std::string& path) {
  retire_agents();
  if (const int error = make_directories(agent_folder()); error != 0) {
    return disk_failure("cannot create", agent_folder(), error);
  }
  // The agent looks at its socket file as an unprivileged user.
  for (const std::string& one : {std::string(kRunDirectory), agent_folder()}) {
    ::chmod(one.c_str(), 0755);
  }
  TRY_VOID(run_tool({"/proc/self/exe", "network-agent", "--socket", path}));
  File socket = connect_unix_socket(path, kAgentTimeout);
  if (!socket) return disk_failure("cannot connect to the network agent at", path);
  return socket;
}

}  // namespace

core::Result<AgentResponse> AgentLink::update(const container::NamePlan& names, bool has_new_names,
                                              const std::vector<std::string>& upstream,
                                              std::vector<HeldPort> ports) {
  bool sends_names = std::exchange(sent_upstream_, std::nullopt) != upstream || has_new_names;
  const std::string path = agent_socket_path();
  File socket = connect_unix_socket(path, kAgentTimeout);
  if (!socket) {
    TRY(socket, replace_agent(path));
    sends_names = true;
  }
  AgentRequest request{.names = std::nullopt, .ports = std::move(ports)};
  if (sends_names) request.names = AgentNames{names, upstream};
  TRY(const std::string bytes, call_agent(socket, core::encoded(request)));
  auto response = core::decoded<AgentResponse>(bytes);
  if (!response) return core::fail(core::Errc::unavailable, "the network agent has exited");
  sent_upstream_ = upstream;
  return response;
}

void stop_name_servers() {
  retire_agents();
  stop_dnsmasq_servers();
}

void stop_dnsmasq_servers() {
  for (const std::string& name : list_directory(kRunDirectory).value_or(Words())) {
    if (!name.starts_with(kDnsFolderPrefix) || name == kAgentFolder) continue;
    const std::string folder = fmt::format("{}/{}", kRunDirectory, name);
    const Words words = split_words(read_text_file(folder + "/pid"), "\n");
    const pid_t process = words.empty() ? 0 : core::parse_number<pid_t>(words.front()).value_or(0);
    // The process ID may have been reused.
    const std::string command = read_text_file(fmt::format("/proc/{}/cmdline", process));
    if (process > 0 && command.find("--pid-file=" + folder + "/pid") != std::string::npos) {
      ::kill(process, SIGKILL);
    }
    std::error_code ignored;
    std::filesystem::remove_all(folder, ignored);
  }
}

}  // namespace adapters::network
