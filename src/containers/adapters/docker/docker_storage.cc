#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "containers/adapters/docker/docker_engine.h"
#include "containers/adapters/docker/docker_json.h"
#include "containers/adapters/docker/docker_request.h"
#include "containers/adapters/docker/docker_response.h"

// DockerEngine's calls for the objects that outlive a container: images, volumes and networks.

namespace adapters {

using core::Errc;
using core::HttpMethod;
using core::Result;
using docker::encoded;
using ports::Task;

namespace {

using Json = nlohmann::json;
using Texts = std::map<std::string, std::string>;

// Between two checks whether another caller has finished creating a network.
constexpr core::Time kTurnPause = std::chrono::milliseconds(10);

/// Docker sends null, or nothing, for an empty list or map.
const Json& member(const Json& json, const char* name) {
  static const Json kNull;
  const auto found = json.find(name);
  return found == json.end() ? kNull : *found;
}

Texts texts_in(const Json& json, const char* name) {
  const Json& texts = member(json, name);
  return texts.is_null() ? Texts() : texts.get<Texts>();
}

template <class T>
Result<T> parse(const std::string& body, T (*read)(const Json&)) {
  try {
    TRY(const Json json, read_docker_response(body));
    return read(json);
  } catch (const Json::exception& error) {
    return core::fail(Errc::corrupt,
                      fmt::format("malformed response from Docker: {}", error.what()));
  }
}

std::map<std::string, Texts> read_volumes(const Json& json) {
  std::map<std::string, Texts> volumes;
  for (const Json& volume : member(json, "Volumes")) {
    volumes[volume.at("Name").get<std::string>()] = texts_in(volume, "Labels");
  }
  return volumes;
}

bool read_is_view(const Json& json) {
  return texts_in(json, "Options")["o"] == "bind";
}

ports::ImageFacts read_image_facts(const Json& json) {
  ports::ImageFacts image{.id = json.at("Id").get<std::string>()};
  const Json& config = member(json, "Config");
  const Json& user = member(config, "User");
  if (user.is_string()) image.user = user.get<std::string>();
  for (const auto& item : member(config, "Volumes").items()) image.volumes.push_back(item.key());
  return image;
}

ports::NetworkConfig read_network(const Json& json) {
  ports::NetworkConfig network{.name = json.at("Name").get<std::string>(),
                               .is_internal = json.value("Internal", false),
                               .labels = texts_in(json, "Labels"),
                               .driver_options = texts_in(json, "Options")};
  for (const Json& pool : member(member(json, "IPAM"), "Config")) {
    std::string subnet = pool.value("Subnet", "");
    if (subnet.find('.') == std::string::npos) continue;
    network.addressing.subnet = std::move(subnet);
    break;
  }
  return network;
}

std::vector<ports::NetworkConfig> read_networks(const Json& json) {
  std::vector<ports::NetworkConfig> networks;
  for (const Json& network : json) networks.push_back(read_network(network));
  return networks;
}

std::string volume_body(const ports::VolumeConfig& config) {
  Json json{{"Name", config.name}, {"Driver", "local"}, {"Labels", config.labels}};
  if (!config.driver.empty()) {
    json["Driver"] = config.driver;
    json["DriverOpts"] = config.driver_options;
  } else if (!config.directory.empty()) {
    json["DriverOpts"] = {{"type", "none"}, {"o", "bind"}, {"device", config.directory}};
  }
  return json.dump();
}

}  // namespace

Task<Result<bool>> DockerEngine::has_volume(std::string name) {
  return api_.exists("/volumes/" + encoded(name));
}

Task<Result<void>> DockerEngine::ensure_volume(ports::VolumeConfig config) {
  std::string body = volume_body(config);
  co_return co_await api_.tell(HttpMethod::post, "/volumes/create", std::move(body), 201,
                               ports::kChangeLimit);
}

Task<Result<void>> DockerEngine::remove_view(std::string name) {
  const std::string target = "/volumes/" + encoded(name);
  const auto body = co_await api_.get(target);
  if (!body && body.error().code == Errc::not_found) co_return Result<void>();
  if (!body) co_return std::unexpected(body.error());
  CO_TRY(const bool is_view, parse(*body, read_is_view));
  if (!is_view) {
    co_return core::fail(Errc::invalid,
                         fmt::format("the volume {} may hold data and was not removed", name));
  }
  co_return co_await api_.tell(HttpMethod::remove, target, std::string(), 404, ports::kChangeLimit);
}

Task<Result<std::map<std::string, Texts>>> DockerEngine::volumes(std::string label,
                                                                 std::string value) {
  CO_TRY(const std::string body,
         co_await api_.get("/volumes?filters=" + docker::filters(label, value)));
  co_return parse(body, read_volumes);
}

Task<Result<ports::ImageFacts>> DockerEngine::inspect_image(std::string image) {
  CO_TRY(const std::string body, co_await api_.get("/images/" + encoded(image) + "/json"));
  co_return parse(body, read_image_facts);
}

Task<Result<ports::NetworkConfig>> DockerEngine::ensure_network(ports::NetworkConfig config) {
  // Two concurrent requests would create two networks of one name, and neither would be usable.
  while (!network_turn_.expired()) co_await clock_.sleep_until(clock_.now() + kTurnPause);
  const auto turn = std::make_shared<bool>();
  network_turn_ = turn;
  CO_TRY_VOID(co_await api_.version());
  // Only this version refuses fixed addresses outside the range. Docker assigns the lowest free
  // address, so the range matters only once it is full.
  if (api_.server().starts_with("Docker/25.0.0 ")) {
    config.addressing.dynamic_range = config.addressing.subnet;
  }
  std::string request = network_body(config);
  CO_TRY_VOID(co_await api_.tell(HttpMethod::post, "/networks/create", std::move(request), 409,
                                 ports::kChangeLimit));
  CO_TRY(const std::string body, co_await api_.get("/networks/" + encoded(config.name)));
  co_return parse(body, read_network);
}

Task<Result<std::vector<ports::NetworkConfig>>> DockerEngine::networks() {
  CO_TRY(const std::string body, co_await api_.get("/networks"));
  co_return parse(body, read_networks);
}

Task<Result<void>> DockerEngine::remove_network(std::string name) {
  // Docker takes a name such as `db` for the start of another network's ID if no network has it.
  const bool looks_like_id = name.find_first_not_of("0123456789abcdef") == std::string::npos;
  if (looks_like_id) {
    CO_TRY(const std::vector<ports::NetworkConfig> all, co_await networks());
    if (std::ranges::count(all, name, &ports::NetworkConfig::name) == 0) co_return Result<void>();
  }
  co_return co_await api_.tell(HttpMethod::remove, "/networks/" + encoded(name), std::string(), 404,
                               ports::kChangeLimit);
}

}  // namespace adapters
