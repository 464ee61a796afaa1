#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/ports/signal.h"
#include "containers/model/api/network.h"
#include "containers/ports/network_probe.h"
#include "containers/service/api/api_call.h"
#include "containers/service/modules/module.h"
#include "containers/service/modules/network/port_reports.h"
#include "containers/service/network/network_keeper.h"

namespace drivers {

using NetworkProbeRequest =
    NodeQuery<std::vector<container::ProbeResult>, NodeRequest::network_probe>;

/// The routes that ask the nodes whether the network works and whether a stack's ports are open.
class NetworkModule final : public Module {
 public:
  NetworkModule(ModuleContext context, const NetworkKeeper& network,
                std::unique_ptr<ports::NetworkProbe> probe);

  ports::Task<core::Result<api::NetworkCheckList>> checks();
  ports::Task<core::Result<api::StackPorts>> check_ports(std::string stack);

  /// The host_conflict_warnings() of a stack, which need not be deployed.
  ports::Task<container::Words> find_host_conflicts(std::string stack, container::StackSpec spec);

  /// Asks all reachable nodes. `view` must outlive the task.
  ports::Task<PortsReports> ask_for_ports(const container::StatePtr& view, PortsRequest request);

 private:
  ports::Task<core::Result<std::vector<container::ProbeResult>>> on_probe(
      NetworkProbeRequest request);
  ports::Task<void> run_probe();
  ports::Task<core::Result<PortsReport>> on_ports(PortsRequest request);

  ModuleContext context_;
  const NetworkKeeper& network_;
  std::unique_ptr<ports::NetworkProbe> probe_;
  bool is_probing_ = false;  // Requests that arrive meanwhile share the result.
  std::vector<container::ProbeResult> results_;
  ports::Signal probed_;
};

inline ports::Task<core::Result<api::NetworkCheckList>> show_network_checks(ApiCall& call) {
  return call.options.modules.network->checks();
}

inline ports::Task<core::Result<api::StackPorts>> show_stack_ports(ApiCall& call) {
  return call.options.modules.network->check_ports(call.name);
}

}  // namespace drivers
