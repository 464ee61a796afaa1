#include "containers/adapters/docker/docker_volumes.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <utility>

#include "containers/adapters/docker/docker_mounts.h"
#include "containers/adapters/docker/docker_request.h"
#include "containers/adapters/docker/docker_response.h"
#include "containers/ports/container_engine.h"

namespace adapters {
namespace {

using ports::StoredVolume;

std::unexpected<core::Error> malformed_volumes(const nlohmann::json::exception& error) {
  return core::fail(core::Errc::corrupt,
                    fmt::format("malformed response from Docker: {}", error.what()));
}

StoredVolume stored_volume_of(const nlohmann::json& json) {
  StoredVolume volume{.name = json.at("Name").get<std::string>(),
                      .path = json.value("Mountpoint", "")};
  const nlohmann::json labels = json.value("Labels", nlohmann::json());
  if (!labels.is_null()) volume.labels = labels.get<std::map<std::string, std::string>>();
  const nlohmann::json options = json.value("Options", nlohmann::json());
  if (!options.is_null()) volume.driver_options = options.get<std::map<std::string, std::string>>();
  const std::string driver = json.value("Driver", "local");
  volume.is_plain = driver == "local" && options.empty();
  if (!volume.is_plain) volume.driver = driver;
  return volume;
}

core::Result<StoredVolume> parse_stored_volume(const std::string& body) {
  try {
    TRY(const nlohmann::json json, read_docker_response(body));
    return stored_volume_of(json);
  } catch (const nlohmann::json::exception& error) {
    return malformed_volumes(error);
  }
}

core::Result<std::vector<StoredVolume>> parse_stored_volumes(const std::string& body) {
  try {
    std::vector<StoredVolume> volumes;
    TRY(const nlohmann::json listed, read_docker_response(body));
    for (const auto& one : listed.at("Volumes")) volumes.push_back(stored_volume_of(one));
    return volumes;
  } catch (const nlohmann::json::exception& error) {
    return malformed_volumes(error);
  }
}

}  // namespace

ports::Task<core::Result<std::vector<StoredVolume>>> DockerVolumes::list() {
  CO_TRY(const std::string body, co_await api_.get("/volumes"));
  CO_TRY(std::vector<StoredVolume> volumes, parse_stored_volumes(body));
  CO_TRY(const ContainerMounts mounts, co_await list_container_mounts(api_));
  for (StoredVolume& volume : volumes)
    volume.is_mounted = !users_among(mounts, volume.name, volume.path).empty();
  co_return volumes;
}

ports::Task<core::Result<std::optional<StoredVolume>>> DockerVolumes::find(std::string name) {
  const auto body = co_await api_.get("/volumes/" + docker::encoded(name));
  if (!body && body.error().code == core::Errc::not_found) co_return std::nullopt;
  if (!body) co_return std::unexpected(body.error());
  CO_TRY(StoredVolume volume, parse_stored_volume(*body));
  co_return std::optional(std::move(volume));
}

ports::Task<core::Result<StoredVolume>> DockerVolumes::create(
    std::string name, std::map<std::string, std::string> labels) {
  std::string request = nlohmann::json{{"Name", name}, {"Labels", labels}}.dump();
  CO_TRY_VOID(co_await api_.tell(core::HttpMethod::post, "/volumes/create", std::move(request), 201,
                                 ports::kChangeLimit));
  CO_TRY(const std::string body, co_await api_.get("/volumes/" + docker::encoded(name)));
  co_return parse_stored_volume(body);
}

ports::Task<core::Result<void>> DockerVolumes::remove(std::string name) {
  return api_.tell(core::HttpMethod::remove, "/volumes/" + docker::encoded(name), std::string(),
                   404, ports::kChangeLimit);
}

}  // namespace adapters
