#include <fmt/format.h>
#include <unistd.h>

#include <utility>

#include "base/cli/client/client_flags.h"
#include "base/cli/client/client_loop.h"
#include "containers/adapters/docker/docker_engine.h"
#include "containers/adapters/https/local_proxy.h"
#include "containers/adapters/network/linux_network.h"
#include "containers/cli/commands.h"
#include "containers/cli/daemon/config_file.h"
#include "containers/cli/network_tables.h"
#include "containers/model/reconcile/labels.h"

namespace app {
namespace {

AdminTask show_network_status(AdminCall& call) {
  CO_TRY(auto status, co_await call.client.get<api::NetworkStatus>("/v1/network"));
  const auto list = co_await call.client.get<api::NetworkCheckList>("/v1/network/checks");
  if (list) {
    status.json.update(list->json);
  } else if (list.error().status != 404) {  // A node of an earlier release has no checks.
    status.warnings.push_back("no test packets were sent: " + list.error().context);
    status.json["warnings"] = status.warnings;
  }
  co_return call.show(
      status, network_status_text(status, list ? list->checks : std::vector<api::NetworkCheck>()));
}

CommandSpec network_status_command() {
  return {.path = "network status",
          .summary = "Test each node's names, ports and tunnels, and show the floating IP's holder",
          .arguments = {},
          .flags = api_flags(),
          .examples =
              "  # Find out why a node gets no instances that use the cluster network\n"
              "  clouduler network status\n",
          .run = calls(kContainerApi, show_network_status),
          .details =
              "Each node sends packets through DNS, a virtual IP, up to 8 published TCP ports and "
              "each tunnel. The containers behind those ports see a connection without data. The "
              "exit status is 0 even if a check fails."};
}

CommandSpec network_ls_command() {
  return {.path = "network ls",
          .summary = "List the networks that span the cluster",
          .arguments = {},
          .flags = api_flags(),
          .examples =
              "  # List the networks with their subnets and stacks\n"
              "  clouduler network ls\n",
          .run = shows(kContainerApi, "/v1/networks", networks_text)};
}

CommandSpec network_inspect_command() {
  return {.path = "network inspect",
          .summary = "Show a network's services, virtual IPs and backends",
          .arguments = {"NAME"},
          .flags = api_flags(),
          .examples =
              "  # Show the default network of stack shop\n"
              "  clouduler network inspect shop_default\n",
          .run = shows_member(kContainerApi, "/v1/networks", network_text)};
}

AdminTask create_network(AdminCall& call) {
  CO_TRY(const bool is_internal, call.flags.on("internal"));
  CO_TRY(const std::string path, member_path(call, "/v1/networks"));
  const api::NewNetwork request{.internal = is_internal};
  CO_TRY(const auto network, co_await call.client.put<api::Network>(path, request));
  std::string text = fmt::format("network {} has the subnet {}\n", network.name, network.subnet);
  if (!network.docker_name.empty() && network.docker_name != network.name) {
    text += "Docker knows it as " + network.docker_name + "\n";
  }
  co_return call.show(network, text);
}

CommandSpec network_create_command() {
  return {.path = "network create",
          .summary = "Create a network that several stacks can share",
          .arguments = {"NAME"},
          .flags = api_flags(
              {{"internal", "", "", "Give the containers no outside access through this network"}}),
          .examples =
              "  # Create a network for a proxy and the stacks behind it\n"
              "  clouduler network create edge\n",
          .run = calls(kContainerApi, create_network),
          .details =
              "A compose file uses the network by declaring it with `external: true`. The command "
              "also succeeds if it has already created the same network."};
}

AdminTask remove_network(AdminCall& call) {
  CO_TRY(const std::string path, member_path(call, "/v1/networks"));
  CO_TRY(const auto network, co_await call.client.remove<api::Removed>(path));
  co_return call.show(network, "network " + network.removed + " was removed\n");
}

CommandSpec network_rm_command() {
  return {.path = "network rm",
          .summary = "Remove a network that `network create` created and no stack uses",
          .arguments = {"NAME"},
          .flags = api_flags(),
          .examples =
              "  # Remove the network named edge\n"
              "  clouduler network rm edge\n",
          .run = calls(kContainerApi, remove_network)};
}

/// Removes the unused bridges of all clusters, and reports on standard error those that stay.
ports::Task<int> remove_bridges(ports::asio::any_io_executor executor, std::string socket,
                                container::Words& removed) {
  adapters::DockerEngine docker(std::move(executor), std::move(socket));
  const auto networks = co_await docker.networks();
  if (!networks) {
    co_return complain("network clean",
                       fmt::format("warning: Docker's networks were not checked: {}; start Docker, "
                                   "or name its socket with --config",
                                   networks.error().context),
                       kDone);
  }
  for (const ports::NetworkConfig& network : *networks) {
    if (!container::is_cluster_bridge(network.labels)) continue;
    const auto done = co_await docker.remove_network(network.name);
    if (done) {
      removed.push_back(network.name);
    } else {
      (void)complain(
          "network clean",
          fmt::format("warning: Docker's network {} stays: {}", network.name, done.error().context),
          kDone);
    }
  }
  co_return kDone;
}

/// A host that has left its cluster may no longer have a configuration.
core::Result<std::string> find_docker_socket(const Flags& flags) {
  const auto config = read_node_config(find_config(flags));
  if (config) return config->docker_socket;
  if (flags.is_typed("config")) return std::unexpected(config.error());
  return NodeConfig().docker_socket;
}

int clean_network(const Invocation& invocation) {
  const std::string command = "network clean";
  const auto is_json = invocation.flags.on("json");
  if (!is_json) return complain(command, is_json.error());
  if (::geteuid() != 0) {
    return complain(command, "only root can remove firewall rules and interfaces; use sudo",
                    kFailed);
  }
  const auto socket = find_docker_socket(invocation.flags);
  if (!socket) return complain(command, socket.error());
  const auto removed = adapters::LinuxNetwork::remove_from_host();
  if (!removed && removed.error().code == core::Errc::conflict) {
    return complain(command,
                    fmt::format("a running daemon uses the cluster network on this host; stop the "
                                "daemon first ({})",
                                removed.error().context),
                    kFailed);
  }
  if (!removed) return complain(command, removed.error().context, kFailed);
  if (const auto keys = adapters::LocalProxy::remove_from_host(); !keys) {
    return complain(command, keys.error().context, kFailed);
  }
  container::Words bridges;
  run_client([&](const ports::asio::any_io_executor& executor) {
    return remove_bridges(executor, *socket, bridges);
  });
  if (*is_json) {
    const ApiJson result{{"removed", *removed || !bridges.empty()}, {"docker_networks", bridges}};
    return finish(command, print(result.dump(2) + "\n"));
  }
  std::string text = *removed ? "the cluster network was removed from this host\n" : "";
  for (const std::string& name : bridges)
    text += fmt::format("Docker's network {} was removed\n", name);
  if (text.empty()) text = "nothing to remove: this host has no cluster network\n";
  return finish(command, print(text));
}

CommandSpec network_clean_command() {
  return {
      .path = "network clean",
      .summary = "Remove the cluster network's rules, interfaces and helpers from this host",
      .arguments = {},
      .flags = {{"json", "", "", "Print the result as JSON, for scripts"}, config_flag()},
      .examples =
          "  # Clean up a host that has left the cluster\n"
          "  sudo clouduler network clean\n",
      .run = clean_network,
      .details =
          "Run this as root after stopping the daemon. Containers that still run on the host "
          "lose name resolution and their connections to other nodes. The cluster's state does "
          "not change, and the daemon installs the network again when it starts. The command "
          "also removes the Docker networks of cluster networks that no running container uses."};
}

}  // namespace

std::vector<CommandSpec> network_commands() {
  return {network_status_command(), network_ls_command(), network_inspect_command(),
          network_create_command(), network_rm_command(), network_clean_command()};
}

std::vector<CommandSpec> service_commands() {
  return {{.path = "service ls",
           .summary = "List services with their healthy instances, virtual IPs and ports",
           .arguments = {},
           .flags = api_flags(),
           .examples = "  # List the services of all stacks\n"
                       "  clouduler service ls\n",
           .run = shows(kContainerApi, "/v1/services", services_text)},
          {.path = "service inspect",
           .summary = "Show a service's names, addresses, ports and backends",
           .arguments = {"ID"},
           .flags = api_flags(),
           .examples = "  # Show which instances of service web in stack shop get new connections\n"
                       "  clouduler service inspect shop.web\n",
           .run = shows_member(kContainerApi, "/v1/services", service_text),
           .details = "ID has the form STACK.SERVICE."}};
}

}  // namespace app
