#pragma once

#include <functional>
#include <optional>
#include <string>

#include "containers/model/backup/backup_plan.h"
#include "containers/service/node_ports.h"
#include "containers/service/proposer.h"
#include "containers/service/uploads/inline_uploads.h"

namespace drivers {

/// Keeps the cluster's backup up to date while this node leads, and tells the cluster what came of
/// it. Nothing waits for it but itself.
class BackupKeeper {
 public:
  struct Options {
    std::function<std::optional<core::Life>()> life;
    ReadUpload read_upload;
  };

  BackupKeeper(const ContainerNodePorts& ports, ContainerProposer& proposer, Options options);

  /// For ever.
  ports::Task<void> run();

  std::function<void(const std::string&)> log_warning = [](const std::string&) {};

 private:
  bool leads(const container::State& view) const;
  ports::Task<void> look(container::StatePtr view);
  /// The id of the commit that has it all.
  ports::Task<core::Result<std::string>> save(container::StatePtr view);
  ports::Task<void> report(container::StatePtr view, core::Result<std::string> commit);

  const ContainerNodePorts& ports_;
  ContainerProposer& proposer_;
  Options options_;
  container::BackupPace pace_;
};

}  // namespace drivers
