#include "containers/cli/restore.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/cli/client/client_flags.h"
#include "base/cli/tell.h"
#include "base/core/encoding/base64.h"
#include "containers/adapters/git/text_patch.h"
#include "containers/model/compose/compose.h"
#include "containers/model/state/files.h"
#include "containers/service/api/deploy_request.h"

namespace app {
namespace {

using container::FileKey;
using container::StackBackup;
using container::compose::NearbyFile;
using core::Errc;
using core::HttpMethod;

const std::string kSettings = "/v1/settings/";

ApiJson stack_body(const StackBackup& stack) {
  ApiJson files = ApiJson::object();
  for (const auto& [path, file] : stack.inputs->files) {
    files[path] = drivers::file_json({file.content, file.is_executable});
  }
  container::Texts variables = stack.inputs->variables;
  variables.try_emplace(container::compose::kVolumesVariable);  // Not the cluster's default.
  variables.try_emplace(container::compose::kProjectVariable);  // Unset, if it was unset.
  return ApiJson{{"compose", stack.source}, {"variables", variables}, {"files", std::move(files)}};
}

RestoreStep stack_step(const std::string& name, const StackBackup& stack) {
  return {.what = "stack " + name,
          .target = "/v1/stacks/" + escaped(name),
          .body = stack_body(stack),
          .text = stack.source};
}

RestoreStep file_step(const FileKey& file, const std::string& text) {
  std::string coded;
  core::append_base64(text, coded);
  return {.what = text_of(file),
          .target = fmt::format("/v1/{}/{}", file.is_secret ? "secrets" : "configs", file.name),
          .body = {{"base64", std::move(coded)}},
          .text = file.is_secret ? "" : text};
}

/// What the cluster itself must have for the stack.
std::set<FileKey> files_used_by(const StackBackup& stack) {
  const auto read = [&](const std::string& path) -> core::Result<NearbyFile> {
    const auto found = stack.inputs->files.find(path);
    if (found == stack.inputs->files.end()) return core::fail(Errc::not_found, path);
    return NearbyFile{found->second.content, found->second.is_executable};
  };
  const auto parsed =
      container::compose::parse_compose(stack.source, stack.inputs->variables, read);
  std::set<FileKey> used;
  for (const auto& [name, service] : parsed.spec.services) {
    for (const container::FileUse& use : service.files) used.insert(kept_file(parsed.spec, use));
  }
  return used;
}

core::Result<void> check_stacks(const container::Backup& backup,
                                const std::set<std::string>& stacks) {
  for (const std::string& name : stacks) {
    if (!backup.stacks.contains(name)) {
      return core::fail(Errc::not_found, fmt::format("the backup has no stack '{}'", name));
    }
  }
  for (const auto& [name, stack] : backup.stacks) {
    if (stack.inputs || (!stacks.empty() && !stacks.contains(name))) continue;
    return core::fail(
        Errc::invalid,
        fmt::format("cannot restore stack {}: an earlier release deployed it and did not save its "
                    "variables and files. Deploy it manually from stacks/{}/compose.yaml in the "
                    "backup, and select the other stacks with --stack",
                    name, name));
  }
  return {};
}

// ---- what it would change ----------------------------------------------------------------------

ports::Task<core::Result<void>> compare_settings(ApiClient& client, RestoreStep& step) {
  CO_TRY(const ApiJson present, co_await client.get(step.target));
  for (const auto& [name, value] : step.body.items()) {
    const std::string now = present.value(name, "-");
    const auto then = value.get<std::string>();
    if (now != then) step.difference += fmt::format("  {}: {} -> {}\n", name, now, then);
  }
  step.change = step.difference.empty() ? "none" : "changed";
  co_return core::Result<void>();
}

/// The text that the cluster has now; empty: none that is told.
std::string present_text(const ApiJson& answer) {
  if (answer.contains("compose")) return answer["compose"].get<std::string>();
  if (!answer.contains("base64")) return "";
  return core::decode_base64(answer["base64"].get<std::string>()).value_or("");
}

ports::Task<core::Result<void>> compare_one(ApiClient& client, RestoreStep& step) {
  const auto present = co_await client.get(step.target);
  if (!present && present.error().code != Errc::not_found) {
    co_return tl::unexpected(present.error());
  }
  ApiJson question = step.body;
  question["dry_run"] = true;
  CO_TRY(const ApiJson answer,
         co_await client.change(HttpMethod::put, step.target, std::move(question)));
  step.change = answer.value("change", "changed");
  if (step.change != "changed" || step.text.empty()) co_return core::Result<void>();
  step.difference = adapters::text_patch(step.what, present_text(*present), step.text);
  if (step.difference.empty()) step.difference = "  the stack's variables or files differ\n";
  co_return core::Result<void>();
}

core::Error about(const RestoreStep& step, const core::Error& error) {
  return {error.code, step.what + ": " + error.context};
}

}  // namespace

core::Result<std::vector<RestoreStep>> restore_steps(const container::Backup& backup,
                                                     const std::set<std::string>& stacks) {
  TRY_VOID(check_stacks(backup, stacks));
  std::set<FileKey> wanted;
  for (const std::string& name : stacks) wanted.merge(files_used_by(backup.stacks.at(name)));
  const auto is_wanted = [&](const FileKey& file) {
    return stacks.empty() || wanted.contains(file);
  };

  std::vector<RestoreStep> steps;
  if (stacks.empty()) {
    steps.push_back({.what = "settings",
                     .target = kSettings + "failover",
                     .body = backup.failover,
                     .text = {}});
  }
  if (stacks.empty() && !backup.default_drive.empty()) {
    steps.push_back({.what = "settings of volumes",
                     .target = kSettings + "volumes",
                     .body = {{"default_drive", backup.default_drive}},
                     .text = {}});
  }
  for (const bool is_secret : {false, true}) {
    for (const auto& [name, text] : is_secret ? backup.secrets : backup.configs) {
      const FileKey file{is_secret, name};
      if (is_wanted(file)) steps.push_back(file_step(file, text));
    }
  }
  for (const auto& [name, stack] : backup.stacks) {
    if (stacks.empty() || stacks.contains(name)) steps.push_back(stack_step(name, stack));
  }
  return steps;
}

ports::Task<core::Result<void>> compare(ApiClient& client, std::vector<RestoreStep>& steps) {
  for (RestoreStep& step : steps) {
    auto comparing = step.target.starts_with(kSettings) ? compare_settings(client, step)
                                                        : compare_one(client, step);
    const auto compared = co_await std::move(comparing);
    if (!compared) co_return tl::unexpected(about(step, compared.error()));
  }
  co_return core::Result<void>();
}

std::string describe(const std::vector<RestoreStep>& steps) {
  std::string text;
  std::size_t same = 0;
  for (const RestoreStep& step : steps) {
    if (step.change == "none") {
      same += 1;
    } else {
      text += fmt::format("{}: {}\n{}", step.change, step.what, step.difference);
    }
  }
  if (same > 0) text += fmt::format("items that already match the backup: {}\n", same);
  return text;
}

ApiJson steps_json(const std::vector<RestoreStep>& steps) {
  ApiJson list = ApiJson::array();
  for (const RestoreStep& step : steps) {
    list.push_back(
        ApiJson{{"what", step.what}, {"change", step.change}, {"difference", step.difference}});
  }
  return list;
}

bool changes_anything(const std::vector<RestoreStep>& steps) {
  return std::any_of(steps.begin(), steps.end(),
                     [](const RestoreStep& step) { return step.change != "none"; });
}

ports::Task<core::Result<void>> take(ApiClient& client, const std::vector<RestoreStep>& steps) {
  for (const RestoreStep& step : steps) {
    if (step.change == "none") continue;
    const bool makes_file = step.change == "new" && !step.body.contains("compose");
    ApiJson body = step.body;
    const auto done = co_await client.change(makes_file ? HttpMethod::post : HttpMethod::put,
                                             step.target, std::move(body));
    if (!done) co_return tl::unexpected(about(step, done.error()));
    tell("{} is restored\n", step.what);
  }
  co_return core::Result<void>();
}

}  // namespace app
