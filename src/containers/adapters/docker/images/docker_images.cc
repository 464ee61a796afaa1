#include "containers/adapters/docker/images/docker_images.h"

#include <chrono>
#include <filesystem>
#include <nlohmann/json.hpp>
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

/// Computes the same figure as df, which leaves out the blocks that are reserved for root.
Result<std::uint32_t> used_percent(const std::string& path) {
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(path, error);
  if (error) return disk_failure("cannot inspect Docker's data root", path, error.value());
  const std::uint64_t used = space.capacity - space.free;
  const std::uint64_t total = used + space.available;
  return static_cast<std::uint32_t>(total == 0 ? 0 : ((used * 100) + total - 1) / total);
}

}  // namespace

Task<Result<std::optional<std::string>>> DockerImages::find(std::string name) {
  const auto body = co_await api_.get("/images/" + docker::encoded(name) + "/json");
  std::optional<std::string> id;
  if (body) id = text_in(*body, "Id");
  if (!body && body.error().code != core::Errc::not_found) co_return tl::unexpected(body.error());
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

Task<Result<void>> DockerImages::remove(std::string reference) {
  return api_.tell(core::HttpMethod::remove, "/images/" + docker::encoded(reference) + "?noprune=1",
                   std::string(), 404, kImageRemovalTimeout);
}

Task<Result<std::uint32_t>> DockerImages::disk_percent() {
  CO_TRY(const std::string body, co_await api_.get("/info"));
  auto work = [root = text_in(body, "DockerRootDir")] { return used_percent(root); };
  co_return co_await disk_.run(std::move(work));
}

Task<Result<void>> DockerImages::verify(ports::RegistryCredentials credentials) {
  return api_.tell(core::HttpMethod::post, "/auth", auth_json(credentials), 200, kLoginTimeout);
}

}  // namespace adapters
