#pragma once

#include <memory>
#include <string>
#include <vector>

#include "containers/cli/volumes/job_client.h"
#include "containers/ports/volume_copies.h"

namespace app {

/// `volume move`, `volume jobs` and `volume cancel`.
std::vector<CommandSpec> volume_move_commands();

/// `volume export` and `volume import`.
std::vector<CommandSpec> volume_archive_commands();

/// Begins the import job that `request` describes, sends it the archive, and returns the finished
/// job. A signal or an error on this side cancels the job.
JobTask import_archive(AdminCall& call, api::NewVolumeJob request,
                       std::shared_ptr<ports::ArchiveReader> archive);

/// Moves the volumes that keep instances on the node, one job at a time. Fails if a copy fails, or
/// after the other moves if no node can take a volume.
ports::Task<core::Result<void>> move_volumes_away(AdminCall& call, std::string node);

}  // namespace app
