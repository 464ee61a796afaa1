#include <fmt/format.h>

#include <set>
#include <sstream>

#include "base/cli/client/client_loop.h"
#include "base/cli/printable.h"
#include "base/cli/tell.h"
#include "base/cli/terminal.h"
#include "base/cli/wait_flags.h"
#include "containers/cli/commands.h"
#include "containers/cli/storage/storage_text.h"

namespace app {
namespace {

constexpr std::chrono::seconds kStoragePollInterval(2);

core::Result<api::NodeDevice> disk_argument(const std::string& word) {
  const std::size_t equals = word.find('=');
  if (equals == 0 || equals == std::string::npos) {
    return core::fail(core::Errc::invalid,
                      fmt::format("'{}' must be NODE=DEVICE, such as a=/dev/sdb", word));
  }
  return api::NodeDevice{.node = word.substr(0, equals), .device = word.substr(equals + 1)};
}

core::Result<ApiJson> storage_request(const AdminCall& call, const std::string& change,
                                      const api::StorageConsent& consent) {
  if (change == "init" || change == "add") {
    api::NewStorageDisks request{.disks = {}, .consent = consent};
    for (const std::string& word : call.arguments) {
      TRY(request.disks.emplace_back(), disk_argument(word));
    }
    return core::json_of(request);
  }
  const std::string word = call.arguments.empty() ? "" : call.arguments.front();
  if (change == "remove") {
    const std::size_t equals = word.find('=');
    if (equals + 1 == word.size()) {
      return core::fail(core::Errc::invalid, fmt::format("'{}' must be NODE or NODE=DISK", word));
    }
    api::StorageRemoval request{.node = word.substr(0, equals), .consent = consent};
    if (equals != std::string::npos) request.disk = word.substr(equals + 1);
    return core::json_of(request);
  }
  if (change == "replace" || change == "wipe") {
    TRY(const api::NodeDevice disk, disk_argument(word));
    return change == "wipe"
               ? core::json_of(api::StorageWipe{disk, call.flags.text("destroy-all-data"), consent})
               : core::json_of(api::StorageReplacement{disk, call.flags.text("old"), consent});
  }
  return word.empty() ? core::json_of(api::PlainStorageChange{consent})
                      : core::json_of(api::StorageRestart{word, consent});
}

/// A failed check has one problem per line, and an error message has only one line.
std::unexpected<core::Error> list_problems(const core::Error& error) {
  if (one_line(error.context) == error.context) return std::unexpected(error);
  tell("{}\n", printable(error.context));
  return core::fail(error, "nothing was changed, because of the problems above");
}

AdminTask follow_storage_work(AdminCall& call, WaitOptions wait) {
  const auto deadline = wait.deadline();
  std::set<std::string> shown;
  for (;;) {
    const auto storage = co_await get_storage(call.client);
    if (!storage && !may_pass(storage.error())) co_return std::unexpected(storage.error());
    if (storage && (!storage->status || storage->status->pending.empty())) {
      co_return call.show(*storage, storage_status_text(*storage));
    }
    std::istringstream lines(storage ? storage_work_text(*storage->status)
                                     : storage.error().context);
    for (std::string line; std::getline(lines, line);) {
      if (shown.insert(line).second) tell("{}\n", line);
    }
    if (std::chrono::steady_clock::now() >= deadline) {
      co_return core::fail(core::Errc::unavailable, "the work has not finished within --timeout",
                           "it continues, and `clouduler storage status` shows what it waits for");
    }
    co_await pause_for(kStoragePollInterval);
  }
}

AdminTask show_storage_status(AdminCall& call) {
  CO_TRY(const auto storage, co_await get_storage(call.client));
  co_return call.show(storage, storage_status_text(storage));
}

/// These changes are done when the node responds.
bool is_immediate_change(const std::string& change) {
  return change == "wipe" || change == "protect";
}

std::string no_change_text(const std::string& change) {
  if (change == "remove") return "the removal is already under way\n";
  if (change == "protect") return "nothing was changed, because no node reports an open drive\n";
  return "nothing was changed, because the storage already uses the named devices\n";
}

AdminTask run_storage_change(AdminCall& call, std::string change) {
  CO_TRY(const WaitOptions wait,
         is_immediate_change(change) ? WaitOptions() : wait_options(call.flags));
  CO_TRY(const bool is_dry, call.flags.on("dry-run"));
  CO_TRY(const bool is_confirmed, call.flags.consent("yes"));
  CO_TRY(ApiJson request, storage_request(call, change, {.dry_run = true}));
  const std::string target = "/v1/storage/" + change;
  const auto planned = co_await call.client.post<api::StoragePlan>(target, request);
  if (!planned) co_return list_problems(planned.error());
  std::string plan;
  for (const std::string& line : planned->plan) plan += "  " + printable_line(line) + "\n";
  const std::string text = (plan.empty() ? no_change_text(change) : "Clouduler will:\n" + plan) +
                           warnings_text(planned->warnings);
  if (is_dry) co_return call.show(*planned, text);
  tell("{}", text);
  if (!plan.empty()) {
    const auto agrees = is_confirmed ? core::Result<bool>(true) : ask_consent("Continue?");
    if (!agrees) {
      co_return core::fail(core::Errc::invalid, "stdin is not a terminal, so nothing was changed",
                           "pass --yes to confirm the plan");
    }
    if (!*agrees) co_return core::fail(core::Errc::conflict, "cancelled; nothing was changed");
    CO_TRY(request, storage_request(call, change, {.plan = planned->plan}));
    const auto applied = co_await call.client.post<api::StoragePlan>(target, request);
    if (!applied) co_return list_problems(applied.error());
  }
  if (is_immediate_change(change))
    co_return call.show(*planned, std::string(plan.empty() ? "" : "done\n"));
  if (wait.waits) co_return co_await follow_storage_work(call, wait);
  co_return call.show(*planned,
                      std::string("the work continues; see `clouduler storage status`\n"));
}

/// Completes a command that changes the storage.
CommandSpec storage_change(CommandSpec spec, const char* timeout = "") {
  const std::string change = spec.path.substr(spec.path.find(' ') + 1);
  spec.flags.push_back(without_variable(yes_flag("Do not ask for confirmation")));
  spec.flags.push_back(dry_run_flag("Only run the checks and show the plan"));
  if (!is_immediate_change(change)) {
    spec.flags.push_back(without_variable(
        timeout_flag(timeout, "Longest time to wait; the work continues after it")));
    spec.flags = with_waiting(kWaits, "the work is done", std::move(spec.flags));
  }
  spec.flags = api_flags(std::move(spec.flags));
  spec.run =
      calls(kContainerApi, [change](AdminCall& call) { return run_storage_change(call, change); });
  return spec;
}

CommandSpec storage_init_command() {
  return {.path = "storage init",
          .summary = "Set up replicated storage on a spare disk of each of at least three nodes",
          .arguments = {"NODE=DEVICE..."},
          .flags = {},
          .examples =
              "  # Use the second disk of the nodes a, b and c\n"
              "  clouduler storage init a=/dev/sdb b=/dev/sdb c=/dev/sdb\n",
          .run = {},
          .details =
              "Sets up the distribution's Ceph with three copies, and adds the drive `ceph` as the "
              "default for new stacks. A device must be blank and unused. For a trial, use a file "
              "from `fallocate -l 10G /srv/disk`. The work continues if this command is "
              "interrupted, and running it again shows the progress."};
}

CommandSpec storage_add_command() {
  return {.path = "storage add",
          .summary = "Add disks to the storage, on its hosts or on other nodes",
          .arguments = {"NODE=DEVICE..."},
          .flags = {},
          .examples =
              "  # Add a fourth host\n"
              "  clouduler storage add d=/dev/sdb\n",
          .run = {},
          .details = "Ceph then moves data to the new disks in the background."};
}

CommandSpec storage_remove_command() {
  return {.path = "storage remove",
          .summary = "Remove a disk, or a node with all its disks, from the storage",
          .arguments = {"NODE[=DISK]"},
          .flags = {},
          .examples =
              "  # Remove a machine that has failed for good\n"
              "  clouduler storage remove c\n"
              "  # Remove one disk, by its device or its OSD\n"
              "  clouduler storage remove a=osd.3\n",
          .run = {},
          .details =
              "Refuses unless all data has two current copies on other disks. A disk that works is "
              "emptied first if three hosts remain. The device keeps its data until `clouduler "
              "storage wipe`. Name a dead disk by its OSD."};
}

CommandSpec storage_replace_command() {
  return {.path = "storage replace",
          .summary = "Replace a disk of the storage with a blank device on the same node",
          .arguments = {"NODE=DEVICE"},
          .flags = {without_variable({"old", "DISK", "",
                                      "Device or OSD to replace; by default the node's only disk, "
                                      "or the only one that is down"})},
          .examples =
              "  # Replace the failed disk of node b with /dev/sdc\n"
              "  clouduler storage replace b=/dev/sdc\n",
          .run = {},
          .details = "The rebuild may continue after the command; see `clouduler storage status`."};
}

CommandSpec storage_restart_command() {
  return {.path = "storage restart",
          .summary = "Restart Ceph's daemons one at a time, on one node or on all",
          .arguments = {"NODE?"},
          .flags = {},
          .examples =
              "  # Run the new version after an upgrade of Ceph's packages\n"
              "  clouduler storage restart\n",
          .run = {},
          .details = "Each restart waits until all data has two current copies on other hosts."};
}

CommandSpec storage_forget_command() {
  return {
      .path = "storage forget",
      .summary = "Stop managing the storage, and leave Ceph and its data as they are",
      .arguments = {},
      .flags = {},
      .examples =
          "  # Give up a setup that cannot finish\n"
          "  clouduler storage forget\n",
      .run = {},
      .details = "`clouduler storage init` with the same devices takes the storage over again."};
}

CommandSpec storage_wipe_command() {
  return {.path = "storage wipe",
          .summary = "Erase a disk that has left the storage, so that it can be used again",
          .arguments = {"NODE=DEVICE"},
          .flags = {without_variable(
              {"destroy-all-data", "FSID", "",
               "Erase the disk even if the Ceph cluster with this fsid still needs it"})},
          .examples =
              "  # Erase a disk after `clouduler storage remove`\n"
              "  clouduler storage wipe a=/dev/sdc\n",
          .run = {},
          .details =
              "Refuses a device that is in use, lacks the storage's label or holds other data. "
              "DEVICE can also be the UUID of the disk's OSD. On a block device only the labels "
              "are overwritten, which is not a secure erasure."};
}

CommandSpec storage_protect_command() {
  return {.path = "storage protect",
          .summary = "Keep the nodes' local users out of the volumes on the storage",
          .arguments = {},
          .flags = {},
          .examples =
              "  # Close the drive of a storage that release 0.4 has set up\n"
              "  clouduler storage protect\n",
          .run = {},
          .details =
              "Gives /mnt/clouduler the mode 0710 on every node. No owner or mode inside a volume "
              "changes, and containers keep running."};
}

}  // namespace

std::vector<CommandSpec> storage_commands() {
  return {storage_change(storage_init_command(), "10m"),
          {.path = "storage status",
           .summary = "Show whether the storage survives another failure, and its disks",
           .arguments = {},
           .flags = api_flags(),
           .examples = "  # Follow a rebuild\n"
                       "  clouduler storage status\n",
           .run = calls(kContainerApi, show_storage_status)},
          storage_change(storage_add_command(), "10m"),
          storage_change(storage_remove_command(), "24h"),
          storage_change(storage_replace_command(), "24h"),
          storage_change(storage_restart_command(), "1h"),
          storage_change(storage_forget_command(), "1m"),
          storage_change(storage_wipe_command()),
          storage_change(storage_protect_command())};
}

}  // namespace app
