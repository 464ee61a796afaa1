#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "containers/service/api/api_call.h"
#include "containers/service/modules/logs/cluster_log.h"
#include "containers/service/modules/logs/log_request.h"
#include "containers/service/modules/logs/log_sessions.h"
#include "containers/service/modules/logs/log_texts.h"

namespace drivers {

/// The log routes of stacks, services and instances.
///
///     client <── ClusterLog <── NodeRequest::logs ── LogSessions <── ContainerTap <── Docker
///                (API node)                          (each node)     (each container) or ExitLogs
class LogsModule final : public Module {
 public:
  LogsModule(ModuleContext context, ExitLogs& exit_logs);

  /// Runs on the connection's thread.
  ports::Task<void> serve(ApiCall& call, LogScope scope);
  ports::Task<void> run() override { return sessions_.run(); }

 private:
  // On the connection's thread.
  ports::Task<void> stream(ports::HttpExchange& exchange, LogRequest request);
  ports::Task<bool> send_lines(ports::HttpExchange& exchange, std::shared_ptr<ClusterLog> log);

  // On the logic thread.
  ports::Task<core::Result<std::shared_ptr<ClusterLog>>> open(LogRequest request);
  ports::Task<void> close(std::shared_ptr<ClusterLog> log);
  ports::Task<core::Result<std::string>> read_text(LogRequest request);

  ModuleContext context_;
  LogTexts texts_;
  LogSessions sessions_;
  std::size_t clients_ = 0;
};

inline ports::Task<void> serve_logs(ApiCall& call, LogScope scope) {
  return call.options.modules.logs->serve(call, scope);
}

}  // namespace drivers
