// A compose key that is accepted must take effect or produce a warning. compose_effects.json is a
// compose file that uses every key of the parser's tables. Removing any one key from it must change
// the requests to Docker, a value that the cluster itself acts on, or the messages.
// If the file is invalid without the key, another valid value of the key must cause such a change.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <nlohmann/json.hpp>
#include <regex>
#include <set>
#include <sstream>

#include "base/core/encoding/codec.h"
#include "containers/adapters/docker/docker_json.h"
#include "containers/model/compose/compose.h"
#include "containers/service/runtime/container_config.h"
#include "containers/service/runtime/networks/stack_networks.h"
#include "tests/base/support/scratch.h"
#include "tests/base/support/source_dir.h"

namespace app {
namespace {

using container::ServiceSpec;
using container::compose::NearbyFile;
using container::compose::ParsedStack;
using Json = nlohmann::json;
using Names = std::set<std::string>;

/// Keys whose every value is already true of all containers.
const Names kAlwaysSatisfied{
    "attachable",   // Any container can join a bridge network.
    "consistency",  // Mounts on Linux are fully consistent.
};

/// Merge patches for the map around a required key, where appending or adding 2 gives no valid
/// value. A patch changes other keys only if the new value needs that.
constexpr const char* kOtherValues = R"({
  "/services/web/env_file/1/required": {"required": true, "path": "app.env2"},
  "/services/web/volumes/0/type": {"type": "tmpfs"},
  "/services/web/volumes/1/type": {"type": "tmpfs", "volume": null},
  "/services/web/volumes/2/type": {"type": "tmpfs"},
  "/services/web/volumes/3/type": {"type": "tmpfs"},
  "/services/web/volumes/4/type": {"type": "tmpfs"},
  "/services/web/volumes/5/type": {"type": "volume"},
  "/services/web/volumes/6/type": {"type": "tmpfs"},
  "/services/web/configs/0/source": {"source": "file"},
  "/services/store/volumes": {"volumes": ["/srv/other:/store"]},
  "/volumes/drive/driver": {"driver": "local", "driver_opts": null},
  "/configs/kept/external": {"external": false, "file": "app.env"},
  "/secrets/kept/external": {"external": false, "file": "app.env"}
})";

/// Returns `file` with another value for a required key.
Json with_other_value(Json file, const Json::json_pointer& key) {
  const Json patches = Json::parse(kOtherValues);
  Json& value = file.at(key);
  if (patches.contains(key.to_string())) {
    file.at(key.parent_pointer()).merge_patch(patches.at(key.to_string()));
  } else if (value.is_string()) {
    value = value.get<std::string>() + "2";
  } else if (value.is_number()) {
    value = value.get<int>() + 2;
  }
  return file;
}

Json fixture() {
  return Json::parse(
      tests::read_file(tests::source_dir() + "/tests/containers/cli/compose_effects.json"));
}

ParsedStack parse(const Json& file) {
  const auto nearby = [](const std::string& path) -> core::Result<NearbyFile> {
    if (path == "app.env") return NearbyFile{"FROM_FILE=1\n", false};
    if (path.ends_with(".env2")) return NearbyFile{"FROM_FILE=2\n", false};
    return core::fail(core::Errc::not_found, "there is no such file");
  };
  return container::compose::parse_compose(file.dump(1), {{"GIVEN", "1"}, {"GIVEN2", "2"}}, nearby);
}

ports::ContainerConfig config_of(const container::StackSpec& stack, const ServiceSpec& service) {
  drivers::ContainerPlace place;
  place.labels.run.instance = {"shop", service.name, 1};
  for (const container::Mount& mount : service.mounts) {
    place.sources.push_back(mount.source + "/" + mount.path);
  }
  for (const container::FileUse& use : service.files) place.files.push_back(use.source);
  return drivers::container_config(stack, service, place);
}

std::string docker_requests(const container::StackSpec& stack, const ServiceSpec& service) {
  const ports::ContainerConfig config = config_of(stack, service);
  std::string requests = config.name + adapters::create_body(config);
  for (const auto& [network, aliases] : config.networks) {
    requests += adapters::connect_body("id", config, network);
  }
  for (const container::NetworkUse& use : service.networks) {
    const container::NetworkSpec& network = stack.networks.at(use.network);
    if (!network.is_external) requests += adapters::network_body(drivers::network_config(network));
  }
  return requests;
}

template <class... Values>
std::string bytes_of(const Values&... values) {
  return (core::encoded(values) + ...);
}

/// The fields that the scheduler and the nodes act on. Add one only with a test of that behaviour.
/// The memory reservation is left out because it must also reach Docker.
std::string cluster_fields(const ServiceSpec& service) {
  std::string first_start;
  for (const container::Mount& mount : service.mounts)
    first_start += bytes_of(mount.creates_source);
  std::string ingress;  // Docker does not get these ports.
  for (const container::PublishedPort& port : service.ports) {
    if (port.mode == container::PortMode::ingress) ingress += bytes_of(port);
  }
  return bytes_of(first_start, service.depends_on, service.restart, service.stop_grace_ms,
                  service.is_global, service.replicas, service.constraints, service.spread_over,
                  service.most_per_node, service.reservations.nano_cpus, service.reservations.pids,
                  service.may_share_writers, service.pull_policy, service.updates_at_once,
                  service.files, service.service_labels, service.is_dns_round_robin, service.update,
                  service.rollback, service.stop_delay_ms, service.replaces_unhealthy,
                  service.is_job, service.domains) +
         ingress;
}

/// Everything that a file causes. Of the warnings, only those about `key` itself count.
std::string effects_of(const ParsedStack& parsed, const std::string& key) {
  const container::StackSpec& stack = parsed.spec;
  std::string effects = bytes_of(stack.configs, stack.secrets, parsed.secrets, parsed.builds);
  for (const auto& [name, volume] : stack.volumes) effects += bytes_of(volume.is_external);
  for (const auto& [name, service] : stack.services) {
    effects += docker_requests(stack, service) + cluster_fields(service);
  }
  for (const auto& message : parsed.messages) {
    if (message.path.find("." + key) != std::string::npos) effects += message.path;
  }
  return effects;
}

/// Appends the pointers to all keys of maps at or below `at`.
void collect_keys(const Json& file, const Json::json_pointer& at,
                  std::vector<Json::json_pointer>& keys) {
  const Json& value = file.at(at);
  if (!value.is_structured()) return;
  for (const auto& item : value.items()) {
    if (value.is_object()) keys.push_back(at / item.key());
    collect_keys(file, at / item.key(), keys);
  }
}

std::vector<Json::json_pointer> keys_of(const Json& file) {
  std::vector<Json::json_pointer> keys;
  collect_keys(file, Json::json_pointer(), keys);
  return keys;
}

/// The keys that have a reader, by source file and table. Keys without one produce a message.
std::map<std::string, Names> accepted_keys() {
  const std::regex table_start(R"(^constexpr Key<.*> (k\w+)\[\] = )");
  const std::regex entry(R"re((?:^    |= \{)\{"([\w-]+)",(?! nullptr))re");
  std::map<std::string, Names> tables;
  const std::filesystem::path folder = tests::source_dir() + "/src/containers/model/compose";
  for (const auto& file : std::filesystem::recursive_directory_iterator(folder)) {
    if (file.is_directory()) continue;
    std::istringstream lines(tests::read_file(file.path()));
    std::string table;
    std::smatch match;
    for (std::string line; std::getline(lines, line);) {
      if (line.starts_with("constexpr Key<") && std::regex_search(line, match, table_start)) {
        table = file.path().filename().string() + " " + match.str(1);
      }
      if (table.empty()) continue;
      if (std::regex_search(line, match, entry)) tables[table].insert(match.str(1));
      if (line.starts_with("};") || line.ends_with("}};")) table.clear();
    }
  }
  return tables;
}

TEST(ComposeEffectsTest, TheFixtureUsesEveryAcceptedKey) {
  // The keys at each level of the file, with list indexes and names of services, networks,
  // volumes, configs and secrets left out.
  std::map<std::string, Names> levels;
  const std::regex names(R"(^(/\w+)/\w+|/\d+)");
  for (const auto& key : keys_of(fixture())) {
    levels[std::regex_replace(key.parent_pointer().to_string(), names, "$1/*")].insert(key.back());
  }
  const auto tables = accepted_keys();
  ASSERT_GE(tables.size(), 25u) << "the parser's key tables were not found";
  ASSERT_GE(tables.at("service_keys.cc kServiceKeys").size(), 60u);
  for (const auto& [table, keys] : tables) {
    const Names& wanted = keys;
    const auto has_all = [&](const auto& level) {
      return std::ranges::includes(level.second, wanted);
    };
    EXPECT_TRUE(std::ranges::any_of(levels, has_all))
        << "compose_effects.json lacks a key of " << table << ": " << testing::PrintToString(keys);
  }
}

TEST(ComposeEffectsTest, EveryKeyTakesEffectOrProducesAWarning) {
  const Json file = fixture();
  const ParsedStack whole = parse(file);
  for (const auto& message : whole.messages) {
    ASSERT_EQ(message.severity, container::compose::Severity::warning) << text_of(message);
  }
  for (const auto& key : keys_of(file)) {
    const std::string& name = key.back();
    const bool is_inactive = key.to_string().starts_with("/services/debug") && name != "profiles";
    if (is_inactive || kAlwaysSatisfied.contains(name)) continue;
    Json without = file;
    without.at(key.parent_pointer()).erase(name);
    ParsedStack parsed = parse(without);
    if (parsed.has_errors()) {
      // A required map takes effect through its keys, each of which this loop checks.
      if (file.at(key).is_object() && !file.at(key).empty()) continue;
      parsed = parse(with_other_value(file, key));
      EXPECT_FALSE(parsed.has_errors()) << key.to_string() << " needs an entry in kOtherValues";
    }
    EXPECT_TRUE(effects_of(parsed, name) != effects_of(whole, name))
        << key.to_string() << " has no effect and produces no warning";
  }
}

TEST(ComposeEffectsTest, AMemoryReservationThatDockerWouldRefuseIsNotSent) {
  const auto sent = [](std::uint64_t reservation, std::uint64_t limit) {
    ServiceSpec service;
    service.reservations.memory_bytes = reservation;
    service.limits.memory_bytes = limit;
    container::StackSpec stack;
    stack.services[service.name] = service;
    const Json body = Json::parse(adapters::create_body(config_of(stack, service)));
    return body.at("HostConfig").value("MemoryReservation", std::uint64_t{0});
  };
  constexpr std::uint64_t kMiB = 1 << 20;
  EXPECT_EQ(sent(6 * kMiB, 0), 6 * kMiB);
  EXPECT_EQ(sent(64 * kMiB, 64 * kMiB), 64 * kMiB);
  EXPECT_EQ(sent(6 * kMiB - 1, 0), 0u);
  EXPECT_EQ(sent(64 * kMiB + 1, 64 * kMiB), 0u);
}

}  // namespace
}  // namespace app
