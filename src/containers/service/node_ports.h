#pragma once

#include <boost/asio/any_io_executor.hpp>

#include "base/core/random.h"
#include "base/ports/command_log.h"
#include "base/ports/timers.h"
#include "containers/model/secret/secret_box.h"
#include "containers/ports/backup_remote.h"
#include "containers/ports/consensus.h"
#include "containers/ports/container_engine.h"
#include "containers/ports/drive_mounts.h"
#include "containers/ports/fence_guard.h"
#include "containers/ports/host_files.h"
#include "containers/ports/host_network.h"
#include "containers/ports/memory_files.h"
#include "containers/ports/peers.h"
#include "containers/ports/storage_fence.h"
#include "containers/ports/upload_store.h"
#include "containers/ports/volume_data.h"
#include "containers/ports/volume_store.h"

namespace ports {
class VolumeCopies;
}

namespace drivers {

/// What a container node works on. All of it outlives the node.
struct ContainerNodePorts {
  ports::asio::any_io_executor executor;
  ports::CommandLog& log;
  ports::Consensus& consensus;  // Of the same log.
  ports::Peers& peers;
  ports::ContainerEngine& engine;
  ports::HostFiles& files;
  ports::DriveMounts& mounts;
  ports::MemoryFiles& memory;
  ports::UploadStore& uploads;
  ports::asio::any_io_executor worker;  // For long computations, such as encrypting an upload.
  ports::FenceGuard* guard = nullptr;  // Null: nothing that writes to a replicated drive runs here.
  ports::Timers& timers;               // That go on while the machine is suspended (rule Q06).
  core::Random& random;  // For names and counters that must not be guessed, nor repeated.
  container::SecretBox secrets;
  ports::BackupRemote* backups = nullptr;  // Null: this node backs nothing up.
  ports::StorageFence* storage = nullptr;  // Null: no storage can keep anybody out.
  ports::HostNetwork* network = nullptr;   // Null: this node takes no part in the cluster network.
  ports::VolumeStore* volumes = nullptr;   // Null: named volumes get no labels and no seed.
  ports::VolumeData* data = nullptr;       // Null: the node cannot inspect or replace volumes.
  ports::VolumeCopies* copies = nullptr;   // Null: the node cannot copy, rename or erase volumes.
};

}  // namespace drivers
