#include "containers/model/volume_jobs/destinations.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

#include "containers/model/compose/paths.h"
#include "containers/model/drives/mounts.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

constexpr std::string_view kDriveScheme = "drive:";
/// Leaves room for the suffix of a retired copy in a file name of 255 bytes.
constexpr std::size_t kMaxStorageNameBytes = 220;

bool is_docker_name_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
         c == '.' || c == '-';
}

/// The volume's name and its other addresses that lead to storage.
std::vector<Storage> known_storages(const State& state, const VolumeKey& key) {
  std::vector<Storage> storages;
  if (auto storage = parse_storage(key.name)) storages.push_back(std::move(*storage));
  for (const auto& [address, name] : state.volumes.aliases) {
    if (name != key.name) continue;
    if (auto storage = parse_storage(address)) storages.push_back(std::move(*storage));
  }
  return storages;
}

/// `drive` is empty for a Docker volume.
Storage storage_on(const State& state, const VolumeKey& key, const std::string& drive) {
  const VolumeRow& row = state.volumes.rows.at(key);
  if (row.storage.drive == drive) return row.storage;
  for (Storage& known : known_storages(state, key)) {
    if (known.drive == drive) return std::move(known);
  }
  std::string path = row.storage.path;
  const std::string stack = row.stack.empty() ? "volume" : row.stack;
  if (drive.empty()) {
    std::ranges::replace_if(
        path, [](char c) { return !is_docker_name_character(c); }, '_');
    if (!path.starts_with(stack + "_")) path = stack + "_" + path;
  } else if (row.storage.drive.empty() && path.starts_with(stack + "_")) {
    path[stack.size()] = '/';  // STACK/KEY, as on the default drive.
  } else if (row.storage.drive.empty()) {
    path = stack + "/" + path;
  }
  return {drive, path};
}

bool node_has_drive(const State& state, const std::string& node, const std::string& drive) {
  const auto member = state.nodes.find(member_named(state, node));
  return member != state.nodes.end() && member->second.facts.drives.contains(drive);
}

core::Result<std::vector<VolumeTransfer>> transfers_to_drive(const State& state,
                                                             const VolumeKey& key,
                                                             const std::string& to) {
  TRY(Storage storage, parse_storage(to));
  if (!is_on_any_node(state, storage.drive)) {
    return core::fail(core::Errc::not_found, fmt::format("no node has drive '{}'", storage.drive),
                      "see `clouduler drive ls`");
  }
  if (storage.path.empty()) storage = storage_on(state, key, storage.drive);
  const bool is_replicated = state.drive_ids.contains(storage.drive);
  if (is_replicated || node_has_drive(state, key.node, storage.drive)) {
    return std::vector<VolumeTransfer>{{key, is_replicated ? "" : key.node, storage}};
  }
  std::vector<VolumeTransfer> transfers;
  for (const std::string& node : nodes_by_load(state)) {
    if (node_has_drive(state, node, storage.drive)) transfers.push_back({key, node, storage});
  }
  return transfers;
}

}  // namespace

Words nodes_by_load(const State& state) {
  std::map<core::NodeId, std::size_t> counts;
  for (const auto& [key, row] : state.instances) counts[row.node] += 1;
  std::multimap<std::size_t, std::string> ordered;
  for (const auto& [id, node] : state.nodes) ordered.emplace(counts[id], node.name);
  Words names;
  for (const auto& [count, name] : ordered) names.push_back(name);
  return names;
}

core::Result<Storage> parse_storage(const std::string& address) {
  if (!address.starts_with(kDriveScheme)) {
    const bool is_valid = address.size() > 1 && address.size() <= kMaxStorageNameBytes &&
                          std::ranges::all_of(address, is_docker_name_character) &&
                          address.find_first_not_of("_.-") == 0;
    if (is_valid) return Storage{"", address};
    return core::fail(core::Errc::invalid,
                      fmt::format("volume name '{:.250}' must be drive:DRIVE/PATH, or 2 to {} "
                                  "letters, digits, '_', '.' and '-' that begin with a letter or "
                                  "digit",
                                  address, kMaxStorageNameBytes));
  }
  const std::size_t slash = std::min(address.find('/'), address.size());
  const std::string drive = address.substr(kDriveScheme.size(), slash - kDriveScheme.size());
  const auto path = compose::normalised(address.substr(slash));
  const bool is_valid = path && !drive.empty() && path->find('\0') == std::string::npos &&
                        !("/" + *path).starts_with("/.clouduler") &&
                        path->size() - (path->rfind('/') + 1) <= kMaxStorageNameBytes;
  if (is_valid) return Storage{drive, *path};
  return core::fail(core::Errc::invalid,
                    fmt::format("'{:.250}' must be drive:DRIVE or drive:DRIVE/PATH, where PATH has "
                                "no '..', does not begin with '.clouduler', and ends in a name of "
                                "at most {} bytes",
                                address, kMaxStorageNameBytes));
}

VolumeTransfer transfer_to_node(const State& state, const VolumeKey& key, const std::string& node) {
  const std::string& drive = state.volumes.rows.at(key).storage.drive;
  const bool keeps_drive =
      !key.node.empty() && key.node != node && node_has_drive(state, node, drive);
  return {key, node, storage_on(state, key, keeps_drive ? drive : "")};
}

core::Result<std::vector<VolumeTransfer>> candidate_transfers(const State& state,
                                                              const VolumeKey& key,
                                                              const std::string& to) {
  if (to.starts_with(kDriveScheme)) return transfers_to_drive(state, key, to);
  std::vector<VolumeTransfer> transfers;
  for (const std::string& node : nodes_by_load(state)) {
    const bool is_active =
        state.nodes.at(member_named(state, node)).availability == Availability::active;
    if (to.empty() ? node != key.node && is_active : node == to) {
      transfers.push_back(transfer_to_node(state, key, node));
    }
  }
  if (!transfers.empty()) return transfers;
  if (to.empty()) return core::fail(core::Errc::conflict, "the cluster has no other active node");
  return core::fail(core::Errc::not_found, fmt::format("node '{:.250}' does not exist", to),
                    "the destination must be NODE or drive:DRIVE");
}

}  // namespace container
