#include "containers/cli/daemon/daemon_modules.h"

#include <filesystem>
#include <memory>
#include <string>
#include <utility>

#include "base/adapters/files/whole_file.h"
#include "base/adapters/tls/certificate_names.h"
#include "containers/adapters/ceph/setup/local_ceph_host.h"
#include "containers/adapters/docker/exec/docker_exec.h"
#include "containers/adapters/docker/images/docker_archives.h"
#include "containers/adapters/docker/images/docker_images.h"
#include "containers/adapters/docker/images/owned_images_file.h"
#include "containers/adapters/docker/stats/docker_stats.h"
#include "containers/adapters/network/probes/linux_network_probe.h"
#include "containers/cli/daemon/peer_address.h"
#include "containers/cli/daemon/storage_drive.h"

namespace app {
namespace {

bool is_name_of_node(const NodeConfig& config, const std::string& name) {
  for (const std::string& own : {config.name, config.address.host, config.api_listen.host}) {
    if (core::equal_without_case(name, own)) return true;
  }
  if (config.api_certificate.empty()) return false;
  const auto pem = adapters::read_file(config.api_certificate);
  return pem && *pem && adapters::certificate_has_name(**pem, name);
}

drivers::ImagePorts docker_image_ports(adapters::DockerEngine& docker,
                                       const std::string& data_dir) {
  const auto images = std::make_shared<adapters::DockerImages>(docker.api());
  return {.images = images,
          .archives = std::make_shared<adapters::DockerArchives>(docker.api(), data_dir),
          .record = std::make_shared<adapters::OwnedImagesFile>(data_dir),
          .registries = images};
}

std::unique_ptr<ports::CephHost> local_ceph_host(const NodeConfig& config, NodeDrives& drives) {
  const auto add_drive = [&config, &drives]() -> core::Result<void> {
    TRY_VOID(record_storage_drive(config.data_dir));
    drives.add(container::kCephDrive, storage_drive_config());
    return {};
  };
  const auto own = config.drives.find(container::kCephDrive);
  const DriveConfig drive = own == config.drives.end() ? storage_drive_config() : own->second;
  return std::make_unique<adapters::LocalCephHost>(adapters::LocalCephHost::Options{
      .address = peer_listen_address(config.address).value_or(config.address.host),
      .obstacle = storage_drive_conflict(config),
      .has_drive = has_storage_drive(config.data_dir),
      .drive_path = drive.path,
      .client = drive.ceph.value_or(adapters::CephOptions()).client,
      .add_drive = add_drive});
}

}  // namespace

DaemonModules::DaemonModules(const NodeConfig& config, adapters::DockerEngine& docker,
                             NodeDrives& drives, adapters::LocalVolumeCopies& copies,
                             drivers::ContainerNode& node,
                             drivers::HealthModule::LocalProblems own_problems)
    : context_(node.module_context()),
      exec_(context_, std::make_unique<adapters::DockerExec>(docker.api(), context_.timers),
            [&config](const std::string& name) { return is_name_of_node(config, name); }),
      logs_(context_, node.reconciler().exit_logs()),
      stats_(context_, std::make_unique<adapters::DockerStats>(docker.api()),
             node.reconciler().exit_logs()),
      images_(context_, docker_image_ports(docker, config.data_dir), config.image_cleanup),
      volumes_(context_,
               {node.node_ports().volumes, node.node_ports().data, node.node_ports().copies},
               [&node] { node.reconciler().volumes().refresh_soon(); }),
      drives_(context_, node.drives()),
      run_(context_),
      volume_jobs_(context_, *node.node_ports().data, *node.node_ports().copies),
      network_(context_, node.network(), std::make_unique<adapters::LinuxNetworkProbe>()),
      storage_(context_, local_ceph_host(config, drives),
               [&drives] {
                 return drives.files().statuses()[container::kCephDrive].state ==
                        container::DriveState::hung;
               }),
      backup_ports_(context_.logic, context_.timers, copies,
                    std::filesystem::absolute(config.data_dir) / "restic-cache"),
      backup_commands_(docker.api(), context_.timers),
      volume_backups_({volume_jobs_.context(), backup_ports_, backup_ports_, backup_commands_,
                       node.node_ports().guard}),
      health_(context_, node.node_ports().worker,
              [this, own = std::move(own_problems)] {
                cluster::Problems found = own();
                for (drivers::Module* module : set().all()) append(found, module->find_problems());
                return found;
              }),
      notifications_(context_, webhook_client_, health_.problems()),
      address_program_(config.address_command),
      https_(context_, node.node_ports().worker, node.network(),
             {certificate_codec_, lego_, proxy_,
              config.address_command.empty() ? nullptr : &address_program_}) {
  node.images().set_source(
      [this](std::string image, bool always) { return images_.pull(std::move(image), always); });
  docker.cluster_login = [this](const std::string& registry) {
    return images_.logins().credentials(registry);
  };
}

}  // namespace app
