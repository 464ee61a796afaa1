#pragma once

#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "containers/model/api/deploys.h"
#include "containers/model/backup/backup.h"

namespace drivers {

/// One item of a backup, as the API request that restores it.
struct RestoreStep {
  enum class Kind { settings, network, file, stack, volumes };

  Kind kind = Kind::settings;
  std::string what;  // `stack shop`
  std::string target;
  nlohmann::ordered_json body{};  // Of settings, a network or a file.
  api::Deploy deploy{};           // Of a stack.
  std::string text{};             // The compose file or config, for showing a diff.
  std::string change{};           // `new`, `changed` or `none`. ClusterRestorer::compare() sets it.
  std::string difference{};       // Lines that describe the change.
  container::Words networks{};    // Of a stack: the cluster networks that it joins.
  bool is_network_off = false;    // Of a network: an earlier step turns the cluster network off.
  std::string floating_ip{};      // Of the network settings. It is reported and never set.
  container::VolumeTable volumes{};  // The rows to restore, or those that a stack uses.
  std::string note{};                // A line about what the operator must do by hand.
  bool keeps_present = false;        // Of a file: the cluster's own may be newer, and stays.
};

/// The steps for a decrypted backup, each after its dependencies. If `stacks` is not empty, only
/// those are included, with the configs, secrets, networks and volumes that they use. not_found:
/// the backup has no such stack.
core::Result<std::vector<RestoreStep>> restore_steps(const container::Backup& backup,
                                                     const std::set<std::string>& stacks);

/// If the response to a deploy shows a stopped stack with missing volumes: the lines that name them
/// and the remedies. Otherwise empty.
container::Words missing_volume_lines(const api::DeployResult& response);

/// The result of the comparison, as text and as JSON.
std::string describe(const std::vector<RestoreStep>& steps);
nlohmann::ordered_json steps_json(const std::vector<RestoreStep>& steps);

bool changes_anything(const std::vector<RestoreStep>& steps);

}  // namespace drivers
