#include "containers/adapters/docker/images/docker_images.h"

#include <fmt/format.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <sstream>
#include <utility>

#include "base/adapters/files/file.h"
#include "base/core/json/json_reader.h"
#include "containers/adapters/docker/docker_json.h"
#include "containers/adapters/docker/docker_request.h"
#include "containers/adapters/docker/registry_login.h"
#include "containers/ports/container_engine.h"

namespace adapters {

using core::Result;
using ports::Task;

namespace {

constexpr core::Time kLoginTimeout = std::chrono::seconds(40);
constexpr core::Time kImageRemovalTimeout = std::chrono::minutes(5);

/// The objects of a list in a response, each of which must have a string in `key`.
Result<nlohmann::json> parse_image_list(const std::string& body, const char* key) {
  nlohmann::json list = core::json_or_null<nlohmann::json>(body);
  bool is_valid = list.is_array();
  for (const nlohmann::json& item : list) {
    is_valid = is_valid && item.contains(key) && item[key].is_string();
  }
  if (is_valid) return list;
  return core::fail(core::Errc::corrupt, "Docker returned a malformed list");
}

std::vector<std::string> references_of(const nlohmann::json& image) {
  std::vector<std::string> references;
  for (const char* key : {"RepoTags", "RepoDigests"}) {
    if (!image.contains(key)) continue;
    for (const nlohmann::json& reference : image[key]) {
      if (reference.is_string() && !reference.get<std::string>().starts_with("<none>")) {
        references.push_back(reference.get<std::string>());
      }
    }
  }
  return references;
}

Result<ports::DiskSpace> disk_space_of(const std::string& path) {
  struct statvfs disk {};
  if (::statvfs(path.c_str(), &disk) != 0) {
    return disk_failure("cannot inspect Docker's directory", path);
  }
  return ports::DiskSpace{
      .total_bytes = (disk.f_blocks - disk.f_bfree + disk.f_bavail) * disk.f_frsize,
      .free_bytes = disk.f_bavail * disk.f_frsize,
      .total_inodes = disk.f_files,
      .free_inodes = disk.f_favail};
}

/// The top-level `root` of containerd's configuration, or its default.
std::string read_containerd_root(const std::string& config_path) {
  std::ifstream config(config_path);
  for (std::string line; std::getline(config, line);) {
    std::istringstream words(line);
    std::string key;
    std::getline(words >> std::ws, key, '=');
    if (key.starts_with('[')) break;
    char quote = 0;
    std::string root;
    const bool is_root = key.substr(0, key.find_first_of(" \t")) == "root";
    if (is_root && words >> quote && std::getline(words, root, quote)) return root;
  }
  return "/var/lib/containerd";
}

}  // namespace

std::string find_image_directory(const std::string& info, const std::string& system_root) {
  const nlohmann::json json = core::json_or_null<nlohmann::json>(info);
  const nlohmann::json marker = {"driver-type", "io.containerd.snapshotter.v1"};
  const auto status = json.find("DriverStatus");
  const bool uses_containerd =
      status != json.end() && std::find(status->begin(), status->end(), marker) != status->end();
  // Docker's API does not report containerd's directory. Without the system's containerd, dockerd
  // starts its own below the data root.
  std::error_code ignored;
  if (uses_containerd &&
      std::filesystem::exists(system_root + "/run/containerd/containerd.sock", ignored)) {
    std::string root =
        system_root + read_containerd_root(system_root + "/etc/containerd/config.toml");
    if (std::filesystem::is_directory(root, ignored)) return root;
  }
  return text_in(info, "DockerRootDir");
}

Task<Result<std::optional<std::string>>> DockerImages::find(std::string name) {
  const auto body = co_await api_.get("/images/" + docker::encoded(name) + "/json");
  std::optional<std::string> id;
  if (body) id = text_in(*body, "Id");
  if (!body && body.error().code != core::Errc::not_found) co_return std::unexpected(body.error());
  co_return id;
}

Task<Result<DockerImages::References>> DockerImages::list() {
  CO_TRY(const std::string body, co_await api_.get("/images/json?all=1&digests=1"));
  CO_TRY(const nlohmann::json listed, parse_image_list(body, "Id"));
  References images;
  for (const nlohmann::json& image : listed) {
    images[image["Id"].get<std::string>()] = references_of(image);
  }
  co_return images;
}

Task<Result<std::set<std::string>>> DockerImages::in_use() {
  CO_TRY(const std::string body, co_await api_.get("/containers/json?all=1"));
  CO_TRY(const nlohmann::json listed, parse_image_list(body, "ImageID"));
  std::set<std::string> ids;
  for (const nlohmann::json& one : listed) ids.insert(one["ImageID"].get<std::string>());
  co_return ids;
}

Task<Result<void>> DockerImages::tag(std::string id, std::string name) {
  const std::size_t colon = name.rfind(':');
  const std::string target =
      fmt::format("/images/{}/tag?repo={}&tag={}", docker::encoded(id),
                  docker::encoded(name.substr(0, colon)), docker::encoded(name.substr(colon + 1)));
  return api_.tell(core::HttpMethod::post, target, std::string(), 201, ports::kChangeLimit);
}

Task<Result<void>> DockerImages::remove(std::string reference) {
  return api_.tell(core::HttpMethod::remove, "/images/" + docker::encoded(reference), std::string(),
                   404, kImageRemovalTimeout);
}

Task<Result<ports::DockerDisks>> DockerImages::disks() {
  CO_TRY(const std::string body, co_await api_.get("/info"));
  auto work = [body]() -> Result<ports::DockerDisks> {
    ports::DockerDisks found;
    TRY(found.data_root, disk_space_of(text_in(body, "DockerRootDir")));
    TRY(found.images, disk_space_of(find_image_directory(body, "")));
    return found;
  };
  co_return co_await disk_.run(std::move(work));
}

Task<Result<void>> DockerImages::verify(ports::RegistryCredentials credentials) {
  return api_.tell(core::HttpMethod::post, "/auth", auth_json(credentials), 200, kLoginTimeout);
}

}  // namespace adapters
