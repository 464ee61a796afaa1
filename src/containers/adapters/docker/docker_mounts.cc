#include "containers/adapters/docker/docker_mounts.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "base/core/path.h"
#include "containers/adapters/docker/docker_response.h"

namespace adapters {
namespace {

core::Result<ContainerMounts> parse_container_mounts(const std::string& body) {
  try {
    TRY(const nlohmann::json containers, read_docker_response(body));
    ContainerMounts mounts;
    for (const nlohmann::json& one : containers) {
      const nlohmann::json names = one.value("Names", nlohmann::json());
      const nlohmann::json labels = one.value("Labels", nlohmann::json());
      const std::string state = one.value("State", "");
      container::StorageUser user{
          .name = names.empty() ? one.value("Id", "") : names.front().get<std::string>().substr(1),
          .cluster = labels.is_null() ? "" : labels.value(container::kClusterLabel, ""),
          .is_running = state == "running" || state == "paused" || state == "restarting"};
      for (const nlohmann::json& mount : one.value("Mounts", nlohmann::json())) {
        user.is_writer = mount.value("RW", true);
        mounts.push_back({mount.value("Name", ""), mount.value("Source", ""), user});
      }
    }
    return mounts;
  } catch (const std::exception& error) {
    return core::fail(core::Errc::corrupt,
                      fmt::format("malformed response from Docker: {}", error.what()));
  }
}

}  // namespace

ports::Task<core::Result<ContainerMounts>> list_container_mounts(DockerApi& api) {
  CO_TRY(const std::string body, co_await api.get("/containers/json?all=1"));
  co_return parse_container_mounts(body);
}

std::vector<container::StorageUser> users_among(const ContainerMounts& mounts,
                                                const std::string& volume,
                                                const std::string& directory) {
  std::vector<container::StorageUser> users;
  for (const ContainerMount& mount : mounts) {
    const bool is_bound = !directory.empty() && core::is_within(mount.source, directory);
    if (!is_bound && (volume.empty() || mount.volume != volume)) continue;
    if (users.empty() || users.back().name != mount.user.name) users.push_back(mount.user);
    users.back().is_writer = users.back().is_writer || mount.user.is_writer;
  }
  return users;
}

}  // namespace adapters
