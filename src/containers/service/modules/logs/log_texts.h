#pragma once

#include <cstdint>
#include <string>

#include "containers/service/modules/logs/log_messages.h"
#include "containers/service/modules/module.h"
#include "containers/service/runtime/exit_logs.h"

namespace drivers {

/// The last lines of a local container, byte for byte.
ports::Task<core::Result<std::string>> read_log_text(ports::ContainerLogs& reader, std::string id,
                                                     std::uint32_t lines);

/// Reads the last lines of one container of an instance, on any node. Use it on the logic thread.
class LogTexts {
 public:
  using Text = ports::Task<core::Result<std::string>>;

  LogTexts(ModuleContext context, ExitLogs& exit_logs);
  LogTexts(const LogTexts&) = delete;
  LogTexts& operator=(const LogTexts&) = delete;

  /// The log of the newest container on the node of the instance, which must exist. `exited`
  /// selects the last container that has exited, even if a restart has removed it.
  Text current(container::InstanceKey instance, std::uint32_t lines, bool exited);

  /// The log of the last container that has ended on any node.
  Text previous(container::InstanceKey instance, std::uint32_t lines);

 private:
  Text local_current(LogTextRequest request);
  ports::Task<core::Result<PreviousLog>> local_previous(PreviousLogRequest request);

  const ModuleContext context_;
  ExitLogs& exit_logs_;
};

}  // namespace drivers
