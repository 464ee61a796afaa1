#pragma once

#include <nlohmann/json.hpp>

#include "containers/model/backup/backup.h"

namespace container {

// The cluster network's part of a backup. Earlier releases skip all of its files and keys.

/// Adds the settings, the shared networks and each stack's use of them. `backup` has the stacks.
void add_networks_to_backup(const State& state, Backup& backup);

/// The `network` object of settings.json. `PUT /v1/settings/network` accepts the same object.
nlohmann::ordered_json network_settings_object(const NetworkSettings& settings);

/// Adds networks.json and each stack's network.json, where there is something to record.
void write_network_files(const Backup& backup, core::FileTree& files);

/// Reads those files and the `network` object of `settings`. `backup` has the stacks. corrupt:
/// names the file and the value.
core::Result<void> read_network_files(const core::FileTree& files,
                                      const nlohmann::ordered_json& settings, Backup& backup);

}  // namespace container
