#include <fmt/format.h>

#include <filesystem>

#include "base/cli/client/client_loop.h"
#include "base/cli/command.h"
#include "containers/adapters/docker/docker_engine.h"
#include "containers/adapters/network/host_check.h"
#include "containers/adapters/network/probes/prober.h"
#include "containers/adapters/raft/raft_directory.h"
#include "containers/cli/daemon/node_config.h"
#include "containers/cli/daemon/peer_address.h"
#include "main/doctor/checks.h"
#include "main/doctor/drive_checks.h"
#include "main/doctor/machine.h"

namespace app::doctor {
namespace {

ports::Task<int> check_docker(ports::asio::any_io_executor executor, std::string socket,
                              bool is_needed, Findings& findings) {
  adapters::DockerEngine docker(std::move(executor), std::move(socket));
  const auto engine = co_await docker.facts();
  findings.push_back(judge_docker(engine, is_needed));
  if (engine) findings.push_back(judge_cgroups(*engine, inspect_cgroups()));
  co_return kDone;
}

void check_node_ports(const NodeConfig& config, bool is_needed, Findings& findings) {
  findings.push_back(
      judge_port("api port", inspect_port(config.api_listen), "api.listen", !is_needed));
  const auto host = peer_listen_address(config.address);
  if (!host) {
    findings.push_back({"peer port", Status::fail, host.error().context, "correct node.address"});
    return;
  }
  findings.push_back(judge_port("peer port", inspect_port({*host, config.address.port}),
                                "node.address", !is_needed));
}

Finding check_data_dir(const std::string& path) {
  const DirectoryFacts facts = inspect_directory(path);
  const auto usable = adapters::check_raft_file_system(facts.existing);
  if (usable) return judge_directory("node data", facts, "node.data_dir");
  return {"node data", Status::fail, usable.error().context, "change node.data_dir"};
}

}  // namespace

Findings check_container_node(const std::string& config_file, bool is_wanted) {
  std::error_code unknown;
  const bool is_configured = std::filesystem::exists(config_file, unknown) || unknown;
  const auto config =
      is_configured ? read_node_config(config_file) : parse_node_config("node: {name: new}", "");
  const char* check = "container configuration";
  if (!config) return {{check, Status::fail, config.error().context, "correct " + config_file}};

  Findings findings{
      {check, Status::ok,
       is_configured ? config_file : config_file + " does not exist; `clouduler init` writes it"}};
  for (const std::string& mistake : config->mistakes) {
    findings.push_back({check, Status::warn, mistake, "correct " + config_file});
  }
  if (is_configured && config->loopback == LoopbackAccess::open) {
    findings.push_back({"local access", Status::warn, kOpenLoopbackRisk,
                        fmt::format("{} in {}", kOpenLoopbackRemedy, config_file)});
  }
  run_client([&](const ports::asio::any_io_executor& executor) {
    return check_docker(executor, config->docker_socket, is_wanted || is_configured, findings);
  });
  check_node_ports(*config, is_wanted || is_configured, findings);
  findings.push_back(judge_cluster_network(adapters::network::find_missing_support()));
  if (!is_configured) return findings;
  for (const auto& result : adapters::network::run_probes())
    findings.push_back(judge_probe(result));
  findings.push_back(unless_hung("node data", config->data_dir,
                                 [path = config->data_dir] { return check_data_dir(path); }));
  check_node_drives(*config, findings);
  return findings;
}

}  // namespace app::doctor
