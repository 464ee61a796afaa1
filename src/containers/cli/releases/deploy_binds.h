#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/cli/client/admin_call.h"
#include "containers/cli/await_instances.h"
#include "containers/cli/compose/project_files.h"
#include "containers/model/api/deploys.h"

namespace app {

FlagSpec update_owners_flag();

/// Adds the owner of the compose file to a deploy request, unless update_owners_flag() is set.
core::Result<void> add_project_owner(const Flags& flags, const std::string& compose_file,
                                     api::Deploy& request);

/// What `stack deploy` does for the writable relative binds of its stack.
class DeployBinds {
 public:
  DeployBinds() = default;
  DeployBinds(const std::string& stack, const Flags& flags, const container::StackSpec& spec,
              std::map<std::string, StreamedSource> streamed);

  bool has_large_source() const { return !streamed_.empty(); }

  /// Like await_up(), but it also sends large sources to the copies that wait for them. The time of
  /// a transfer does not count against the deadline. Without `until_up`, it returns once no
  /// instance can need a transfer any more.
  ports::Task<core::Result<AwaitedStack>> await(AdminCall& call, InstanceWait wait,
                                                bool until_up) const;

  /// Prints the command that replaces data that the deploy has kept, or may keep.
  void print_choices(const api::DeployResult& response) const;

  /// Prints the result for each volume that was to follow its source, and print_choices() for those
  /// that have not. Fails if an update has failed.
  core::Result<void> print_results(const api::DeployResult& accepted,
                                   const api::StackDetails& stack) const;

 private:
  std::optional<api::Bind> find_waiting_copy(const api::StackDetails& stack) const;
  bool may_need_transfer(const api::StackDetails& stack) const;
  ports::Task<core::Result<void>> send(AdminCall& call, api::Bind copy) const;
  void print_command(const char* condition, const std::string& source) const;

  std::string command_;  // This deploy, with the flags that select its files and its cluster.
  std::map<std::string, StreamedSource> streamed_;
  std::set<std::string> services_;  // Those that mount a large source.
};

}  // namespace app
