#include <fmt/format.h>
#include <unistd.h>

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <cstdlib>
#include <filesystem>
#include <thread>

#include "base/adapters/files/file_start.h"
#include "base/adapters/files/whole_file.h"
#include "base/adapters/process/process.h"
#include "base/cli/client/client_flags.h"
#include "base/cli/client/ssh.h"
#include "base/core/encoding/number.h"
#include "base/core/json/json_reader.h"
#include "containers/adapters/identity/node_identity.h"
#include "containers/adapters/users/socket_access.h"
#include "containers/cli/commands.h"
#include "containers/cli/daemon/config_file.h"
#include "containers/cli/daemon/peer_address.h"
#include "containers/cli/exec/local_terminal.h"
#include "containers/cli/remote/remote_commands.h"

namespace app {
namespace {

using TcpSocket = boost::asio::ip::tcp::socket;

constexpr const char* kDaemonUnit = "clouduler-daemon.service";
constexpr core::Time kSystemToolTimeout = std::chrono::minutes(2);  // Docker may start first.
constexpr std::size_t kMaxMachineRequestBytes = 64U << 10;          // A join token is far smaller.
constexpr std::size_t kRelayBytes = 64U << 10;

// ---- dial-stdio ------------------------------------------------------------------------------

/// A user who cannot read the configuration can still connect to the default address.
core::Result<HostPort> local_api_address(const Flags& flags) {
  const bool uses_system = !flags.is_set("config") && ::access(kSystemConfig, F_OK) == 0;
  const std::string file = uses_system ? kSystemConfig : find_config(flags);
  const auto text = adapters::read_file(file).value_or(std::nullopt);
  if (!text) return NodeConfig().api_listen;
  TRY(const NodeConfig config, parse_node_config(*text, file));
  // The daemon always listens on a loopback address too, where it knows the client's user.
  const HostPort& api = config.api_listen;
  return api.is_loopback() && api.host != "localhost" ? api : HostPort{"127.0.0.1", api.port};
}

/// Copies until `from` ends. False: `to` was closed first.
bool relay_bytes(int from, int to) {
  std::array<char, kRelayBytes> buffer{};
  for (;;) {
    const ssize_t count = ::read(from, buffer.data(), buffer.size());
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) return true;
    if (write_blocking(to, {buffer.data(), static_cast<std::size_t>(count)}) != 0) return false;
  }
}

/// Never exits with kUsage, by which the client recognizes a release without this command.
int run_dial(const Invocation& invocation) {
  const auto api = local_api_address(invocation.flags);
  if (!api) return complain(kDialCommand, api.error().context, kFailed);
  boost::asio::io_context loop;
  TcpSocket socket(loop);
  boost::system::error_code error;
  const auto host = boost::asio::ip::make_address(api->host, error);
  if (!error) socket.connect({host, api->port}, error);
  if (!error) socket.set_option(boost::asio::ip::tcp::no_delay(true), error);
  if (error) {
    return complain(kDialCommand,
                    fmt::format("the daemon is not listening on {}: {}; run `systemctl status "
                                "clouduler-daemon` on that machine",
                                api->text(), error.message()),
                    kFailed);
  }
  if (!print(kDialGreeting)) return kFailed;
  // A daemon that refuses a request stops reading, but its response must still be delivered.
  std::thread([daemon = socket.native_handle()] {
    if (relay_bytes(STDIN_FILENO, daemon)) std::_Exit(kDone);
  }).detach();
  relay_bytes(socket.native_handle(), STDOUT_FILENO);
  std::_Exit(kDone);
}

// ---- setup-node ------------------------------------------------------------------------------

core::Result<std::string> run_systemctl(std::vector<std::string> words) {
  words.insert(words.begin(), "systemctl");
  return adapters::program_output(words, adapters::tool_options(kSystemToolTimeout));
}

/// The flags of `init` or `join` for the configuration that the packaged unit uses.
Flags setup_flags(const CommandSpec& command, const MachineRequest& request) {
  std::map<std::string, std::string> given{{"config", kSystemConfig},
                                           {"name", request.name},
                                           {"address", request.address},
                                           {"token", request.token}};
  if (request.name.empty() && ::access(kSystemConfig, F_OK) != 0) {
    given["name"] = request.default_name;
  }
  std::erase_if(given, [](const auto& entry) { return entry.second.empty(); });
  return {command.flags, given, [](const std::string&) { return std::optional<std::string>(); }};
}

/// The configuration that exists, or that `init` and `join` would write.
core::Result<NodeConfig> planned_config(const Flags& flags) {
  TRY(const bool exists, adapters::exists(kSystemConfig));
  if (exists) return read_node_config(kSystemConfig);
  TRY(const std::string text, new_config_text(flags, read_machine_defaults(), kSystemConfig));
  return parse_node_config(text, kSystemConfig);
}

/// Finds a wrong address, and a daemon that runs with another configuration file.
core::Result<void> check_can_listen(const std::string& host, std::uint16_t port) {
  boost::asio::io_context loop;
  TcpSocket socket(loop);
  boost::system::error_code error;
  const boost::asio::ip::tcp::endpoint endpoint(
      boost::asio::ip::make_address(host == "localhost" ? "127.0.0.1" : host, error), port);
  if (!error) socket.open(endpoint.protocol(), error);
  if (!error) socket.set_option(TcpSocket::reuse_address(true), error);
  if (!error) socket.bind(endpoint, error);
  if (!error) return {};
  return core::fail(core::Errc::conflict,
                    fmt::format("the daemon cannot listen on {}: {}", HostPort{host, port}.text(),
                                error.message()),
                    error == boost::asio::error::address_in_use
                        ? "the machine may already run a node with another configuration file"
                        : "pass one of the machine's own addresses with --address");
}

core::Result<void> check_new_node(const Flags& flags, const NodeConfig& config) {
  TRY_VOID(check_flags_match(flags, config, kSystemConfig));
  if (!config.mistakes.empty()) return core::fail(core::Errc::invalid, config.mistakes.front());
  TRY(const std::string host, peer_listen_address(config.address));
  TRY_VOID(check_can_listen(host, config.address.port));
  return check_can_listen(config.api_listen.host, config.api_listen.port);
}

core::Result<MachineReport> inspect_machine(const MachineRequest& request) {
  if (::access("/run/systemd/system", F_OK) != 0 || !run_systemctl({"cat", kDaemonUnit})) {
    return core::fail(core::Errc::conflict,
                      fmt::format("the machine has no systemd unit {}", kDaemonUnit),
                      "install the package, or run `clouduler init` or `clouduler join` there");
  }
  const Flags flags = setup_flags(join_command(), request);
  TRY(const NodeConfig config, planned_config(flags));
  const auto identity = adapters::load_identity(config.data_dir);
  if (!identity && identity.error().code != core::Errc::not_found) {
    return std::unexpected(identity.error());
  }
  if (!identity) TRY_VOID(check_new_node(flags, config));
  const uid_t user =
      core::parse_number<uid_t>(process_variable("SUDO_UID").value_or("")).value_or(0);
  const bool may_use_docker = user == 0 || adapters::may_use_socket(user, config.docker_socket);
  return MachineReport{
      .name = config.name,
      .address = config.address.text(),
      .cluster = identity ? text_of(identity->cluster) : "",
      .is_loopback = config.address.is_loopback(),
      .has_docker = ::access(config.docker_socket.c_str(), F_OK) == 0 ||
                    run_systemctl({"cat", "docker.service"}),
      .has_api_access = config.loopback == LoopbackAccess::open ||
                        (config.loopback == LoopbackAccess::docker_users && may_use_docker)};
}

core::Result<int> set_up_machine() {
  TRY(const std::string input, adapters::read_input_start(kMaxMachineRequestBytes));
  TRY(const auto json, core::read_json<ApiJson>(input));
  TRY(const MachineRequest request, core::read_response<MachineRequest>(json));
  TRY(MachineReport report, inspect_machine(request));
  if (request.action == "init" || request.action == "join") {
    if (!report.cluster.empty()) {
      return core::fail(core::Errc::conflict,
                        "the machine already belongs to cluster " + report.cluster);
    }
    const CommandSpec command = request.action == "init" ? init_command() : join_command();
    if (command.run({{}, setup_flags(command, request), command.path}) != kDone) return kFailed;
    TRY(report, inspect_machine(request));
  } else if (request.action == "start") {
    TRY_VOID(run_systemctl({"enable", "--now", kDaemonUnit}));
  } else if (request.action != "check") {
    return core::fail(core::Errc::invalid, fmt::format("unsupported action '{}'", request.action),
                      "upgrade the package");
  }
  return finish(kSetupCommand, print("\n" + core::json_of(report).dump() + "\n"));
}

/// The request is still unread in stdin, which sudo passes on.
core::Result<int> set_up_machine_with_sudo() {
  std::error_code ignored;
  const std::string program = std::filesystem::read_symlink("/proc/self/exe", ignored);
  const auto allowed = adapters::program_output({"sudo", "-n", program, "--version"},
                                                adapters::tool_options(kSystemToolTimeout));
  if (!allowed) {
    return core::fail(
        core::Errc::conflict,
        fmt::format("setting up a node needs root, and `sudo -n` does not work for this user ({})",
                    allowed.error().context),
        "log in as root, or allow sudo without a password");
  }
  TRY(const pid_t child, adapters::start_program({"sudo", "-n", program, kSetupCommand}, {}));
  return adapters::wait_for_success(child) ? kDone : kFailed;
}

/// Never exits with kUsage, by which the client recognizes a release without this command.
int run_setup(const Invocation& /*invocation*/) {
  const auto status = ::geteuid() == 0 ? set_up_machine() : set_up_machine_with_sudo();
  return status ? *status : complain(kSetupCommand, status.error().context, kFailed);
}

}  // namespace

std::vector<CommandSpec> ssh_helper_commands() {
  return {{.path = kDialCommand,
           .summary = "Connect stdin and stdout to the API of this machine's daemon",
           .arguments = {},
           .flags = {config_flag()},
           .examples = "  # `--api ssh://HOST` runs this command on the host\n"
                       "  clouduler dial-stdio\n",
           .run = run_dial},
          {.path = kSetupCommand,
           .summary = "Carry out one step of setting up this machine, which is read from stdin",
           .arguments = {},
           .flags = {},
           .examples = "  # `node add` and `cluster create` run this command on each machine\n"
                       "  clouduler setup-node\n",
           .run = run_setup}};
}

}  // namespace app
