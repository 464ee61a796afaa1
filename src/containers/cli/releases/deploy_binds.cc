#include "containers/cli/releases/deploy_binds.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <span>
#include <utility>
#include <vector>

#include "base/adapters/clock/asio_timers.h"
#include "base/cli/shell_quote.h"
#include "base/cli/tell.h"
#include "base/core/encoding/size_unit.h"
#include "containers/adapters/volume_copies/local_volume_copies.h"
#include "containers/cli/compose_folder.h"
#include "containers/cli/volumes/move_commands.h"

namespace app {
namespace {

/// Quotes a word for a POSIX shell, if it needs that.
std::string shell_word(const std::string& word) {
  constexpr const char* kPlain =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./:,=@+";
  if (!word.empty() && word.find_first_not_of(kPlain) == std::string::npos) return word;
  return shell_quoted(word);
}

std::string deploy_command_text(const std::string& stack, const Flags& flags) {
  std::vector<FlagSpec> specs = compose_flags();
  specs.push_back(allow_outside_flag());
  std::string text = "clouduler stack deploy " + stack;
  for (const FlagSpec& spec : api_flags(std::move(specs))) {
    if (!flags.is_typed(spec.name) || spec.name == "json") continue;
    const std::string flag = spec.name == "compose-file" ? " -c" : " --" + spec.name;
    if (spec.value.empty()) {
      if (flags.on(spec.name).value_or(false)) text += flag;
      continue;
    }
    std::vector<std::string> values{flags.text(spec.name)};
    if (spec.repeats) values = flags.list(spec.name);
    for (const std::string& value : values) text += flag + " " + shell_word(value);
  }
  return text;
}

std::span<const api::VolumeOutcome> outcomes_of(const api::DeployResult& result) {
  return result.outcomes ? result.outcomes->volumes : std::span<const api::VolumeOutcome>();
}

}  // namespace

FlagSpec update_owners_flag() {
  return {"update-owners", "", "",
          "Also apply the sources of binds whose only change is that they now belong to the "
          "compose file's owner"};
}

core::Result<void> add_project_owner(const Flags& flags, const std::string& compose_file,
                                     api::Deploy& request) {
  TRY(const bool updates, flags.on("update-owners"));
  struct stat status {};
  if (!updates && compose_file != "-" && ::stat(compose_file.c_str(), &status) == 0) {
    request.project_owner = fmt::format("{}:{}", status.st_uid, status.st_gid);
  }
  return {};
}

DeployBinds::DeployBinds(const std::string& stack, const Flags& flags,
                         const container::StackSpec& spec,
                         std::map<std::string, StreamedSource> streamed)
    : command_(deploy_command_text(stack, flags)), streamed_(std::move(streamed)) {
  for (const auto& [name, service] : spec.services) {
    for (const container::Mount& mount : service.mounts) {
      if (!mount.streamed.empty()) services_.insert(name);
    }
  }
}

std::optional<api::Bind> DeployBinds::find_waiting_copy(const api::StackDetails& stack) const {
  for (const api::Bind& copy : stack.binds) {
    const auto blocks = [&copy](const api::Bind& other) {
      return other.volume == copy.volume && other.job;
    };
    const bool is_due =
        copy.state == "awaiting-data" && copy.placed && streamed_.contains(copy.source);
    if (is_due && std::ranges::none_of(stack.binds, blocks)) return copy;
  }
  return std::nullopt;
}

bool DeployBinds::may_need_transfer(const api::StackDetails& stack) const {
  for (const api::Bind& copy : stack.binds) {
    const bool is_open = copy.state == "updating" || copy.state == "awaiting-data";
    if (is_open && copy.placed && streamed_.contains(copy.source)) return true;
  }
  return std::ranges::any_of(stack.runs.instances, [this](const api::Instance& instance) {
    const bool is_unplaced = instance.desired == "running" && !instance.node;
    return services_.contains(instance.service) && (is_unplaced || instance.outdated);
  });
}

ports::Task<core::Result<void>> DeployBinds::send(AdminCall& call, api::Bind copy) const {
  static adapters::AsioTimers timers;  // The archive's worker may outlive this call.
  const std::string& source = copy.source;
  const StreamedSource& local = streamed_.at(source);
  tell("sending {} ({} {}, {}) to {}\n", source, local.files, local.files == 1 ? "file" : "files",
       core::size_text(local.bytes), copy.location);
  CO_TRY(auto archive, adapters::pack_local_path(call.executor, timers, local.path));
  api::NewVolumeJob request{.kind = "import", .volume = copy.volume};
  if (!copy.node.empty()) request.node = copy.node;
  const auto job = co_await import_archive(call, std::move(request), std::move(archive));
  if (!job) {
    co_return core::fail(core::Errc::conflict,
                         fmt::format("cannot send {}: {}; no container starts without it, so "
                                     "repeat the deploy",
                                     source, job.error().context));
  }
  tell("{}", warnings_text(job->warnings));
  co_return core::Result<void>();
}

ports::Task<core::Result<AwaitedStack>> DeployBinds::await(AdminCall& call, InstanceWait wait,
                                                           bool until_up) const {
  std::optional<AwaitedStack> paused_at;  // If the wait has ended for one of these reasons.
  std::optional<api::Bind> copy;
  wait.inspect = [&](AwaitedStack& stack) -> core::Result<void> {
    copy = find_waiting_copy(stack.details);
    if (!copy && (until_up || may_need_transfer(stack.details))) return {};
    paused_at = std::move(stack);
    return core::fail(core::Errc::conflict, "the wait is paused");
  };
  for (;;) {
    paused_at.reset();
    auto up = co_await await_up(call.client, wait);
    if (!paused_at) co_return up;
    if (!copy) co_return *paused_at;
    const auto began = std::chrono::steady_clock::now();
    CO_TRY_VOID(co_await send(call, *copy));
    wait.deadline += std::chrono::steady_clock::now() - began;
  }
}

void DeployBinds::print_command(const char* condition, const std::string& source) const {
  tell(
      "{}to replace the volume's data with {}, and keep the old data as a retired copy, run:\n"
      "  {} --new-volume {}\n",
      condition, source, command_, shell_word(source));
}

void DeployBinds::print_choices(const api::DeployResult& response) const {
  std::map<std::string, bool> is_kept;  // By source.
  for (const api::VolumeOutcome& outcome : outcomes_of(response)) {
    if (!outcome.source_action || outcome.action == "new") continue;
    bool& kept = is_kept[outcome.source];
    kept = kept || outcome.source_action.value_or("") == "keep";
  }
  for (const auto& [source, kept] : is_kept) {
    print_command(kept ? "" : "a modified volume is not updated; ", source);
  }
}

core::Result<void> DeployBinds::print_results(const api::DeployResult& accepted,
                                              const api::StackDetails& stack) const {
  std::set<std::string> kept;
  std::vector<std::string> errors;
  for (const api::VolumeOutcome& outcome : outcomes_of(accepted)) {
    const std::string& source = outcome.source;
    if (outcome.source_action.value_or("") == "keep") kept.insert(source);
    if (outcome.source_action.value_or("") != "follow") continue;
    const bool is_new = outcome.action == "new";
    for (const api::Bind& copy : stack.binds) {
      if (copy.volume != outcome.name) continue;
      if (!is_new && copy.location != outcome.location) continue;
      const std::string volume = fmt::format("volume {} on {}", copy.volume, copy.location);
      if (copy.state == "modified") {
        tell(
            "warning: {} has changed, but {} keeps its data: the data was modified after its "
            "upload\n",
            source, volume);
        kept.insert(source);
      } else if (copy.state == "outdated") {
        const std::string why = copy.error.value_or("");
        errors.push_back(fmt::format("{} was not updated from {}: {}", volume, source,
                                     why.empty() ? "the stack has changed meanwhile" : why));
      } else if (copy.state != "current") {
        tell("{} is not in use, and will be updated from {} later\n", volume, source);
      } else if (!is_new) {
        tell("{} is updated from {}; its old data is a retired copy\n", volume, source);
      }
    }
  }
  for (const std::string& source : kept) print_command("", source);
  if (errors.empty()) return {};
  return core::fail(core::Errc::conflict,
                    fmt::format("{}; repeat the deploy", fmt::join(errors, "; ")));
}

}  // namespace app
