#pragma once

#include "containers/adapters/docker/docker_engine.h"
#include "containers/adapters/docker/exec/docker_exec.h"
#include "containers/adapters/https/address_program.h"
#include "containers/adapters/https/lego_client.h"
#include "containers/adapters/https/local_proxy.h"
#include "containers/adapters/https/openssl_codec.h"
#include "containers/adapters/volume_backups/local_volume_backups.h"
#include "containers/adapters/webhooks/curl_webhook_client.h"
#include "containers/cli/daemon/node_drives.h"
#include "containers/service/modules/drives/drives_module.h"
#include "containers/service/modules/exec/exec_module.h"
#include "containers/service/modules/health/health_module.h"
#include "containers/service/modules/https/https_module.h"
#include "containers/service/modules/images/images_module.h"
#include "containers/service/modules/logs/logs_module.h"
#include "containers/service/modules/network/network_module.h"
#include "containers/service/modules/notifications/notifications_module.h"
#include "containers/service/modules/run/run_module.h"
#include "containers/service/modules/stats/stats_module.h"
#include "containers/service/modules/storage/storage_module.h"
#include "containers/service/modules/volume_backups/volume_backups_module.h"
#include "containers/service/modules/volume_jobs/volume_jobs_module.h"
#include "containers/service/modules/volumes/volumes_module.h"
#include "containers/service/node.h"

namespace app {

/// Owns a daemon's modules, and connects them to their adapters. The arguments must outlive it.
class DaemonModules {
 public:
  DaemonModules(const NodeConfig& config, adapters::DockerEngine& docker, NodeDrives& drives,
                adapters::LocalVolumeCopies& copies, drivers::ContainerNode& node,
                drivers::HealthModule::LocalProblems own_problems);

  drivers::ModuleSet set() {
    return {&exec_,           &logs_,   &stats_,         &images_,  &volumes_,
            &drives_,         &run_,    &volume_jobs_,   &network_, &storage_,
            &volume_backups_, &health_, &notifications_, &https_};
  }

 private:
  const drivers::ModuleContext context_;
  drivers::ExecModule exec_;
  drivers::LogsModule logs_;
  drivers::StatsModule stats_;
  drivers::ImagesModule images_;
  drivers::VolumesModule volumes_;
  drivers::DrivesModule drives_;
  drivers::RunModule run_;
  drivers::VolumeJobsModule volume_jobs_;
  drivers::NetworkModule network_;
  drivers::StorageModule storage_;
  adapters::LocalVolumeBackups backup_ports_;
  adapters::DockerExec backup_commands_;
  drivers::VolumeBackupsModule volume_backups_;
  drivers::HealthModule health_;
  adapters::CurlWebhookClient webhook_client_;
  drivers::NotificationsModule notifications_;
  const adapters::OpensslCertificateCodec certificate_codec_;
  adapters::LegoClient lego_;
  adapters::LocalProxy proxy_;
  adapters::AddressProgram address_program_;
  drivers::HttpsModule https_;
};

}  // namespace app
