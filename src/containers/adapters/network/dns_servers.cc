#include "containers/adapters/network/dns_servers.h"

#include <fmt/format.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "base/adapters/files/file.h"
#include "base/core/encoding/number.h"
#include "containers/adapters/network/host_check.h"

namespace adapters::network {
namespace {

using container::NameView;

// Below the kernel's default range of ephemeral ports.
constexpr std::uint16_t kFirstDnsPort = 28053;
constexpr std::uint16_t kLastDnsPort = 32767;
constexpr std::string_view kFolderPrefix = "dns-";

std::string dns_folder_of(std::uint16_t port) {
  return fmt::format("{}/{}{}", kRunDirectory, kFolderPrefix, port);
}

/// Compares the command line, because the process ID may have been reused.
bool is_server(pid_t process, std::uint16_t port) {
  return process > 0 &&
         read_text_file(fmt::format("/proc/{}/cmdline", process))
                 .find("--pid-file=" + dns_folder_of(port) + "/pid") != std::string::npos;
}

pid_t process_of(std::uint16_t port) {
  const Words words = split_words(read_text_file(dns_folder_of(port) + "/pid"), "\n");
  return words.empty() ? 0 : core::parse_number<pid_t>(words.front()).value_or(0);
}

void stop_server(pid_t process, std::uint16_t port) {
  if (is_server(process, port)) ::kill(process, SIGKILL);
  std::error_code ignored;
  std::filesystem::remove_all(dns_folder_of(port), ignored);
}

Words dnsmasq_command(const NameView& view, std::uint16_t port) {
  const std::string folder = dns_folder_of(port);
  Words command{"dnsmasq",
                "--conf-file=/dev/null",
                "--pid-file=" + folder + "/pid",
                "--log-facility=" + folder + "/log",
                "--user=nobody",
                fmt::format("--port={}", port),
                "--listen-address=" + container::ipv4_text(container::kUplinkHost),
                "--bind-interfaces",
                "--no-hosts",
                "--addn-hosts=" + folder + "/hosts",
                "--servers-file=" + folder + "/servers",
                "--local-ttl=1",
                "--dns-forward-max=1024"};
  if (!view.next.empty()) {
    // A cache here would delay the next view's changes.
    command.insert(command.end(), {"--no-resolv", "--cache-size=0"});
    return command;
  }
  if (!view.forwards || !view.upstream.empty()) command.emplace_back("--no-resolv");
  if (!view.forwards) command.emplace_back("--local=/#/");
  for (const std::string& server : view.upstream) command.push_back("--server=" + server);
  return command;
}

}  // namespace

core::Result<void> DnsServers::write(const Files& files, Server& server) {
  const std::string folder = dns_folder_of(server.port);
  (void)!::truncate((folder + "/log").c_str(), 0);  // Every reload adds to the log.
  TRY_VOID(replace_text_file(folder + "/hosts", files.hosts));
  TRY_VOID(replace_text_file(folder + "/servers", files.servers));
  server.files = files;
  return {};
}

void DnsServers::adopt() {
  if (std::exchange(has_adopted_, true)) return;
  for (const std::string& name : list_directory(kRunDirectory).value_or(Words())) {
    if (!name.starts_with(kFolderPrefix)) continue;
    const auto port = core::parse_number<std::uint16_t>(name.substr(kFolderPrefix.size()));
    if (!port) continue;
    const Server server{.port = *port, .process = process_of(*port)};
    const std::string key = read_text_file(dns_folder_of(*port) + "/view");
    if (!servers_.emplace(key, server).second) stop_server(server.process, server.port);
  }
}

core::Result<void> DnsServers::start(const NameView& view, const Files& files, Server& server) {
  if (server.port != 0) stop_server(server.process, server.port);
  server = {};
  const auto is_free = [this](std::uint16_t port) {
    return std::ranges::none_of(servers_,
                                [port](const auto& one) { return one.second.port == port; }) &&
           !is_port_in_use(port, true) && !is_port_in_use(port, false);
  };
  std::uint16_t port = kFirstDnsPort;
  while (port < kLastDnsPort && !is_free(port)) ++port;
  const std::string folder = dns_folder_of(port);
  if (const int error = make_directories(folder); error != 0)
    return disk_failure("cannot create", folder, error);
  server.port = port;
  // dnsmasq rereads its files as an unprivileged user.
  for (const std::string& path : {std::string(kRunDirectory), folder}) ::chmod(path.c_str(), 0755);
  TRY_VOID(replace_text_file(folder + "/view", view.key));
  TRY_VOID(write(files, server));
  TRY_VOID(run_tool(dnsmasq_command(view, port)));
  server.process = process_of(port);
  return {};
}

core::Result<DnsServers::Ports> DnsServers::provide(const std::vector<NameView>& views) {
  adopt();
  Ports ports;
  for (const NameView& view : views) {
    Server& server = servers_[view.key];
    const Files files{hosts_file(view),
                      servers_file(view, view.next.empty() ? 0 : ports.at(view.next))};
    if (!is_server(server.process, server.port)) TRY_VOID(start(view, files, server));
    if (server.files != files) {
      TRY_VOID(write(files, server));
      ::kill(server.process, SIGHUP);
    }
    ports.emplace(view.key, server.port);
  }
  return ports;
}

void DnsServers::keep_only(const std::vector<NameView>& views) {
  adopt();
  std::erase_if(servers_, [&views](const auto& entry) {
    const bool is_used = std::ranges::count(views, entry.first, &NameView::key) > 0;
    if (!is_used) stop_server(entry.second.process, entry.second.port);
    return !is_used;
  });
}

bool DnsServers::has_lost_one() const {
  return std::ranges::any_of(servers_, [](const auto& entry) {
    return !is_server(entry.second.process, entry.second.port);
  });
}

}  // namespace adapters::network
