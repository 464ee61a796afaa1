#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "base/cli/client/admin_call.h"
#include "containers/model/backup/backup.h"

namespace app {

/// One thing that a backup has, as the request that makes the cluster have it.
struct RestoreStep {
  std::string what;  // `stack shop`
  std::string target;
  ApiJson body;
  std::string text;             // That people can compare: of a compose file or config; else empty.
  std::string change{};         // `new`, `changed` or `none`: compare() finds out.
  std::string difference{};     // Some lines.
  container::Words networks{};  // Of a stack: the cluster networks that it joins.
  bool is_network_off = false;  // Of a network: an earlier step turns the cluster network off.
  std::string floating_ip{};    // Of the network settings. It is reported and never set.
  std::string note{};           // A line about what the operator must do by hand.
};

/// All of an opened backup, in an order in which each finds what it needs; or, if `stacks` are
/// named, only these, with the configs, secrets and networks that they use. not_found: the backup
/// has no such stack.
core::Result<std::vector<RestoreStep>> restore_steps(const container::Backup& backup,
                                                     const std::set<std::string>& stacks);

/// Asks the cluster what each step would change, and changes nothing. What it would refuse it
/// refuses here.
ports::Task<core::Result<void>> compare(ApiClient& client, std::vector<RestoreStep>& steps);

/// What compare() found, for people, and for scripts.
std::string describe(const std::vector<RestoreStep>& steps);
ApiJson steps_json(const std::vector<RestoreStep>& steps);

bool changes_anything(const std::vector<RestoreStep>& steps);

/// Takes the steps that change something, and says so on stderr. May be done again after it was cut
/// off.
ports::Task<core::Result<void>> take(ApiClient& client, const std::vector<RestoreStep>& steps);

}  // namespace app
