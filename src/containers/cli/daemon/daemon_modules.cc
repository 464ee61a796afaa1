#include "containers/cli/daemon/daemon_modules.h"

#include <memory>
#include <string>
#include <utility>

#include "base/adapters/tls/certificate_names.h"
#include "containers/adapters/docker/exec/docker_exec.h"
#include "containers/adapters/docker/images/docker_archives.h"
#include "containers/adapters/docker/images/docker_images.h"
#include "containers/adapters/docker/images/owned_images_file.h"
#include "containers/adapters/docker/stats/docker_stats.h"
#include "containers/adapters/network/probes/linux_network_probe.h"

namespace app {
namespace {

bool is_name_of_node(const NodeConfig& config, const std::string& name) {
  for (const std::string& own : {config.name, config.address.host, config.api_listen.host}) {
    if (core::equal_without_case(name, own)) return true;
  }
  return !config.api_certificate.empty() &&
         adapters::certificate_has_name(config.api_certificate, name);
}

drivers::ImagePorts docker_image_ports(adapters::DockerEngine& docker,
                                       const std::string& data_dir) {
  const auto images = std::make_shared<adapters::DockerImages>(docker.api());
  return {.images = images,
          .archives = std::make_shared<adapters::DockerArchives>(docker.api(), data_dir),
          .record = std::make_shared<adapters::OwnedImagesFile>(data_dir),
          .registries = images};
}

}  // namespace

DaemonModules::DaemonModules(const NodeConfig& config, adapters::DockerEngine& docker,
                             drivers::ContainerNode& node)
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
      network_(context_, node.network(), std::make_unique<adapters::LinuxNetworkProbe>()) {
  node.images().set_source(
      [this](std::string image, bool always) { return images_.pull(std::move(image), always); });
  docker.cluster_login = [this](const std::string& registry) {
    return images_.logins().credentials(registry);
  };
}

}  // namespace app
