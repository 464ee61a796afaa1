#pragma once

#include <memory>
#include <string>
#include <vector>

#include "containers/service/api/api_call.h"
#include "containers/service/modules/exec/exec_host.h"
#include "containers/service/modules/exec/exec_relay.h"
#include "containers/service/modules/exec/exec_request.h"
#include "containers/service/modules/module.h"

namespace drivers {

/// POST /v1/instances/ID/exec: runs a command in an instance's container on any node.
/// POST /v1/instances/ID/attach: connects to the container of a one-off run in the same way.
///
///     client <─ frames ─> ExecRelay <─ long polls ─> ExecHost ─> ExecSession ─> ExecProcess
class ExecModule final : public Module {
 public:
  ExecModule(ModuleContext context, std::unique_ptr<ports::ExecRunner> runner,
             IsOwnName is_own_name);

  /// Both run on the connection's thread.
  ports::Task<void> serve(ports::HttpExchange& exchange, std::string instance);
  ports::Task<void> serve_attach(ports::HttpExchange& exchange, std::string instance);
  ports::Task<void> run() override { return host_.run(); }
  std::vector<Sample> samples() const override;

 private:
  /// Runs `opening` on the logic thread, upgrades the connection and relays the session.
  ports::Task<void> relay(ports::HttpExchange& exchange,
                          ports::Task<core::Result<RemoteExec>> opening);

  /// These run on the logic thread.
  ports::Task<core::Result<RemoteExec>> open(std::string caller, std::string instance,
                                             container::ExecOptions options);
  ports::Task<core::Result<RemoteExec>> attach(std::string caller, std::string instance,
                                               container::TerminalSize size);
  ports::Task<core::Result<RemoteExec>> request_session(container::StatePtr view,
                                                        container::Run run, NodeMessage request);

  const ModuleContext context_;
  const std::unique_ptr<ports::ExecRunner> runner_;
  const IsOwnName is_own_name_;
  ExecHost host_;
};

inline ports::Task<void> serve_exec(ApiCall& call) {
  return call.options.modules.exec->serve(call.exchange, call.name);
}

inline ports::Task<void> serve_attach(ApiCall& call) {
  return call.options.modules.exec->serve_attach(call.exchange, call.name);
}

}  // namespace drivers
