#include "containers/adapters/docker/docker_json.h"

#include <fmt/format.h>
#include <simdjson.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/core/json/json_reader.h"
#include "containers/adapters/docker/docker_response.h"
#include "containers/adapters/docker/options_json.h"

namespace adapters {

using Json = nlohmann::json;
using ports::ContainerConfig;
using ports::ContainerSeen;

namespace {

std::int64_t nanoseconds(core::Time time) {
  return std::chrono::duration_cast<std::chrono::nanoseconds>(time).count();
}

Json mount_of(const ContainerConfig::Mount& mount) {
  using Kind = ContainerConfig::Mount::Kind;
  Json json{{"Target", mount.target}, {"ReadOnly", mount.read_only}};
  switch (mount.kind) {
    case Kind::bind:
      // Unlike `Binds`, this refuses a source that is not there instead of making it.
      json["Type"] = "bind";
      json["Source"] = mount.source;
      if (!mount.propagation.empty()) json["BindOptions"]["Propagation"] = mount.propagation;
      break;
    case Kind::volume:
      json["Type"] = "volume";
      if (!mount.source.empty()) json["Source"] = mount.source;
      if (mount.is_uncopied) json["VolumeOptions"] = {{"NoCopy", true}};
      if (!mount.subpath.empty()) json["VolumeOptions"]["Subpath"] = mount.subpath;
      break;
    case Kind::tmpfs:
      json["Type"] = "tmpfs";
      if (mount.tmpfs_bytes != 0) json["TmpfsOptions"] = {{"SizeBytes", mount.tmpfs_bytes}};
      break;
  }
  return json;
}

/// `Mounts` takes only a size and a mode for a tmpfs, whereas `Tmpfs` takes any option.
void add_mount_json(const ContainerConfig::Mount& mount, Json& host) {
  if (mount.tmpfs_options.empty()) {
    host["Mounts"].push_back(mount_of(mount));
    return;
  }
  std::string options = mount.tmpfs_options;
  if (mount.tmpfs_bytes != 0) options += fmt::format(",size={}", mount.tmpfs_bytes);
  host["Tmpfs"][mount.target] = mount.read_only ? options + ",ro" : options;
}

std::string port_name(const ContainerConfig::Port& port) {
  return fmt::format("{}/{}", port.container_port, port.protocol);
}

Json host_config_of(const ContainerConfig& config) {
  Json host{{"RestartPolicy", {{"Name", "no"}}},  // What ended is the daemon's matter.
            {"Mounts", Json::array()},
            {"PortBindings", Json::object()},
            {"ExtraHosts", config.extra_hosts},
            {"CapAdd", config.cap_add},
            {"CapDrop", config.cap_drop},
            {"Sysctls", config.sysctls},
            {"Init", config.has_init},
            {"ReadonlyRootfs", config.is_read_only},
            {"Privileged", config.is_privileged},
            {"NanoCpus", config.nano_cpus},
            {"Memory", config.memory_bytes},
            {"CgroupParent", config.cgroup_parent}};
  for (const auto& mount : config.mounts) add_mount_json(mount, host);
  for (const auto& port : config.ports) {
    host["PortBindings"][port_name(port)].push_back(
        {{"HostIp", port.host_ip},
         {"HostPort", port.host_port == 0 ? std::string() : std::to_string(port.host_port)}});
  }
  if (config.pids != 0) host["PidsLimit"] = config.pids;
  if (!config.log_driver.empty() || !config.log_options.empty()) {
    host["LogConfig"] = {{"Type", config.log_driver}, {"Config", config.log_options}};
  }
  if (!config.network_mode.empty()) {
    host["NetworkMode"] = config.network_mode;
  } else if (!config.networks.empty()) {
    host["NetworkMode"] = config.networks.begin()->first;
  }
  return host;
}

Json health_of(const ContainerConfig::Health& health) {
  return {{"Test", health.test},
          {"Interval", nanoseconds(health.interval)},
          {"Timeout", nanoseconds(health.timeout)},
          {"StartPeriod", nanoseconds(health.start_period)},
          {"Retries", health.retries}};
}

Json endpoint_of(const ContainerConfig& config, const std::string& network) {
  Json endpoint{{"Aliases", config.networks.at(network)}};
  if (const auto address = config.addresses.find(network); address != config.addresses.end()) {
    endpoint["IPAMConfig"] = {{"IPv4Address", address->second}};
  }
  return endpoint;
}

std::unexpected<core::Error> nonsense(const char* why) {
  return core::fail(core::Errc::corrupt, fmt::format("malformed response from Docker: {}", why));
}

ContainerSeen::State state_named(std::string_view name) {
  using State = ContainerSeen::State;
  if (name == "running") return State::running;
  if (name == "paused") return State::paused;
  if (name == "restarting") return State::restarting;
  if (name == "removing") return State::removing;
  if (name == "exited") return State::exited;
  if (name == "dead") return State::dead;
  return State::created;
}

/// `Up 5 minutes (healthy)`, `Exited (3) 2 hours ago`.
core::Time run_time(std::string_view status, core::Time since_created) {
  constexpr std::string_view kUp = "Up ";
  if (status.starts_with(kUp)) return age_in(status.substr(kUp.size())).first;
  const std::size_t code = status.find(") ");
  if (!status.starts_with("Exited (") || code == std::string_view::npos) return {};
  return std::max(core::Time(0), since_created - age_in(status.substr(code + 2)).second);
}

std::vector<ContainerConfig::Port> published_ports_in(const simdjson::dom::element& container) {
  std::vector<ContainerConfig::Port> ports;
  simdjson::dom::array listed;
  if (container["Ports"].get(listed) != simdjson::SUCCESS) return ports;
  for (const simdjson::dom::element port : listed) {
    std::uint64_t host_port = 0;  // A port that is only exposed has none.
    if (port["PublicPort"].get(host_port) != simdjson::SUCCESS) continue;
    std::string_view address;
    if (port["IP"].get(address) != simdjson::SUCCESS) address = "";
    ports.push_back(
        {.host_ip = std::string(address),
         .host_port = static_cast<std::uint16_t>(host_port),
         .container_port = static_cast<std::uint16_t>(std::uint64_t(port["PrivatePort"])),
         .protocol = std::string(std::string_view(port["Type"]))});
  }
  return ports;
}

ContainerSeen container_of(const simdjson::dom::element& json, core::WallMs now) {
  const auto text = [&json](const char* name) { return std::string_view(json[name]); };
  ContainerSeen seen;
  seen.id = text("Id");
  // Both are null of a container that is just being removed. A name has a slash in front.
  simdjson::dom::array names;
  if (json["Names"].get(names) == simdjson::SUCCESS && names.size() > 0) {
    seen.name = std::string_view(names.at(0)).substr(1);
  }
  simdjson::dom::object labels;
  if (json["Labels"].get(labels) == simdjson::SUCCESS) {
    for (const auto& [key, value] : labels) seen.labels.emplace(key, std::string_view(value));
  }
  simdjson::dom::array mounts;
  if (json["Mounts"].get(mounts) == simdjson::SUCCESS) {
    for (const simdjson::dom::element mount : mounts) {
      std::string_view volume;  // Mounts of other types have no name.
      if (mount["Name"].get(volume) != simdjson::SUCCESS || volume.empty()) continue;
      seen.volumes.emplace(std::string_view(mount["Destination"]), volume);
    }
  }
  std::string_view image_id;
  if (json["ImageID"].get(image_id) == simdjson::SUCCESS) seen.image_id = image_id;
  seen.ports = published_ports_in(json);
  simdjson::dom::object networks;
  if (json["NetworkSettings"]["Networks"].get(networks) == simdjson::SUCCESS) {
    for (const auto& [name, settings] : networks) seen.networks.emplace_back(name);
    std::ranges::sort(seen.networks);
  }
  seen.state = state_named(text("State"));
  seen.health = health_in(text("Status"));
  seen.exit_code = exit_code_in(text("Status"));
  std::int64_t created_s = 0;
  const bool is_dated = json["Created"].get(created_s) == simdjson::SUCCESS;
  const core::Time age = std::chrono::milliseconds(now) - std::chrono::seconds(created_s + 1);
  seen.ran_for = run_time(text("Status"), is_dated ? age : core::Time(0));
  return seen;
}

}  // namespace

std::string create_body(const ContainerConfig& config) {
  Json json{{"Image", config.image},
            {"Labels", config.labels},
            {"User", config.user},
            {"Hostname", config.hostname},
            {"Tty", config.has_tty},
            {"OpenStdin", config.has_stdin},
            {"WorkingDir", config.working_dir},
            {"Env", Json::array()},
            {"ExposedPorts", Json::object()},
            {"HostConfig", host_config_of(config)}};
  if (config.closes_stdin) json["StdinOnce"] = true;
  if (config.command) json["Cmd"] = *config.command;
  if (config.entrypoint) json["Entrypoint"] = *config.entrypoint;
  if (!config.stop_signal.empty()) json["StopSignal"] = config.stop_signal;
  if (config.health) json["Healthcheck"] = health_of(*config.health);
  for (const auto& [name, value] : config.environment) json["Env"].push_back(name + "=" + value);
  for (const auto& port : config.ports) json["ExposedPorts"][port_name(port)] = Json::object();
  for (const auto& port : config.options.exposed) json["ExposedPorts"][port] = Json::object();
  if (config.network_mode.empty() && !config.networks.empty()) {
    const std::string& network = config.networks.begin()->first;
    json["NetworkingConfig"]["EndpointsConfig"][network] = endpoint_of(config, network);
  }
  add_options(config, json);
  return json.dump();
}

std::vector<std::string> create_warnings(const std::string& body) {
  const Json json = core::json_or_null<Json>(body);
  std::vector<std::string> warnings;
  if (!json.contains("Warnings")) return warnings;
  for (const Json& warning : json["Warnings"]) {
    if (warning.is_string()) warnings.push_back(warning.get<std::string>());
  }
  return warnings;
}

std::string connect_body(const std::string& container, const ContainerConfig& config,
                         const std::string& network) {
  return Json{{"Container", container}, {"EndpointConfig", endpoint_of(config, network)}}.dump();
}

std::string network_body(const ports::NetworkConfig& config) {
  Json json{{"Name", config.name},     {"CheckDuplicate", true},
            {"Driver", "bridge"},      {"Internal", config.is_internal},
            {"Labels", config.labels}, {"Options", config.driver_options}};
  if (const auto& addressing = config.addressing; !addressing.subnet.empty()) {
    json["EnableIPv6"] = false;
    json["IPAM"]["Config"].push_back({{"Subnet", addressing.subnet},
                                      {"IPRange", addressing.dynamic_range},
                                      {"Gateway", addressing.gateway},
                                      {"AuxiliaryAddresses", {{"router", addressing.reserved}}}});
  }
  return json.dump();
}

core::Result<std::vector<ContainerSeen>> containers_of(const std::string& body, core::WallMs now) {
  try {
    // Thousands of containers are megabytes, read every few seconds: core::read_json is too slow.
    simdjson::dom::parser parser(core::kMaxJsonBytes);
    const auto error =
        parser.allocate(std::min(body.size(), core::kMaxJsonBytes), core::kMaxJsonDepth);
    if (error != simdjson::SUCCESS) return nonsense(simdjson::error_message(error));
    std::vector<ContainerSeen> all;
    for (const auto one : parser.parse(body).get_array()) all.push_back(container_of(one, now));
    return all;
  } catch (const simdjson::simdjson_error& error) {
    return nonsense(error.what());
  }
}

core::Result<ports::EngineFacts> facts_of(const std::string& body) {
  try {
    TRY(const Json json, read_docker_response(body));
    ports::EngineFacts facts;
    facts.version = json.at("ServerVersion").get<std::string>();
    facts.cpus = json.at("NCPU").get<std::uint64_t>();
    facts.memory_bytes = json.at("MemTotal").get<std::uint64_t>();
    facts.has_systemd_cgroups = json.value("CgroupDriver", "") == "systemd";
    facts.keeps_containers = json.value("LiveRestoreEnabled", false);
    constexpr int kFirstWithSubpaths = 26;
    int major = 0;
    std::from_chars(facts.version.data(), facts.version.data() + facts.version.size(), major);
    facts.has_subpaths = major >= kFirstWithSubpaths;
    return facts;
  } catch (const Json::exception& error) {
    return nonsense(error.what());
  }
}

std::string text_in(const std::string& body, const char* name) {
  const Json json = core::json_or_null<Json>(body);
  if (!json.is_object()) return {};
  const auto found = json.find(name);
  return found != json.end() && found->is_string() ? found->get<std::string>() : std::string();
}

ContainerSeen::Health health_in(std::string_view status) {
  using Health = ContainerSeen::Health;
  if (status.ends_with("(healthy)")) return Health::healthy;
  if (status.ends_with("(unhealthy)")) return Health::unhealthy;
  if (status.ends_with("(health: starting)")) return Health::starting;
  return Health::none;
}

std::int64_t exit_code_in(std::string_view status) {
  constexpr std::string_view kExited = "Exited (";
  std::int64_t code = 0;
  if (status.starts_with(kExited)) {
    status.remove_prefix(kExited.size());
    std::from_chars(status.data(), status.data() + status.size(), code);
  }
  return code;
}

std::pair<core::Time, core::Time> age_in(std::string_view words) {
  using std::chrono::hours;
  constexpr std::pair<std::string_view, core::Time> kUnits[] = {{"second", std::chrono::seconds(1)},
                                                                {"minute", std::chrono::minutes(1)},
                                                                {"hour", hours(1)},
                                                                {"day", hours(24)},
                                                                {"week", hours(24 * 7)},
                                                                {"month", hours(24 * 30)},
                                                                {"year", hours(24 * 365)}};
  std::int64_t count = words.starts_with("Less") ? 0 : 1;
  std::from_chars(words.data(), words.data() + words.size(), count);
  for (const auto& [name, unit] : kUnits) {
    if (words.find(name) == std::string_view::npos) continue;
    // Hours are told rounded.
    const core::Time least = unit * count - (unit == hours(1) ? unit / 2 : core::Time(0));
    return {least, unit * (count + 1)};
  }
  return {core::Time(0), core::Time::max() / 2};
}

std::string digest_in(const std::string& body) {
  const Json json = core::json_or_null<Json>(body);
  const auto descriptor = json.is_object() ? json.find("Descriptor") : json.end();
  return descriptor == json.end() ? std::string() : text_in(descriptor->dump(), "digest");
}

std::string error_in_progress(const std::string& line) {
  // API 1.48 deprecates `error` in favour of `errorDetail`.
  const Json json = core::json_or_null<Json>(line);
  const auto detail = json.is_object() ? json.find("errorDetail") : json.end();
  const std::string message = detail == json.end() ? "" : text_in(detail->dump(), "message");
  return message.empty() ? text_in(line, "error") : message;
}

ImageName split_image(std::string_view image) {
  if (const std::size_t at = image.find('@'); at != std::string_view::npos) {
    // Of name:tag@digest the digest alone counts.
    const ImageName named = split_image(image.substr(0, at));
    return {named.repository, std::string(image.substr(at + 1))};
  }
  const std::size_t colon = image.rfind(':');
  const std::size_t slash = image.rfind('/');
  // A colon before the last slash is that of a registry's port.
  if (colon == std::string_view::npos || (slash != std::string_view::npos && colon < slash)) {
    return {std::string(image), "latest"};
  }
  return {std::string(image.substr(0, colon)), std::string(image.substr(colon + 1))};
}

bool has_unlimited_log(const std::string& inspected) {
  const Json container = core::json_or_null<Json>(inspected);
  const Json::json_pointer type("/HostConfig/LogConfig/Type");
  return container.contains(type) && container.at(type) == "json-file" &&
         !container.contains(Json::json_pointer("/HostConfig/LogConfig/Config/max-size"));
}

}  // namespace adapters
