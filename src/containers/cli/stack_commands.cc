#include <fmt/format.h>

#include <chrono>
#include <optional>
#include <set>
#include <utility>

#include "base/cli/client/admin_table.h"
#include "base/cli/client/client_flags.h"
#include "base/cli/client/client_loop.h"
#include "base/cli/tell.h"
#include "containers/cli/commands.h"
#include "containers/cli/compose_folder.h"
#include "containers/cli/deploy_progress.h"
#include "containers/cli/images/deploy_images.h"
#include "containers/cli/port_cells.h"
#include "containers/cli/releases/deploy_binds.h"
#include "containers/cli/releases/dry_run_text.h"
#include "containers/cli/releases/release_wait.h"
#include "containers/cli/releases/volume_choices.h"
#include "containers/model/api/cluster.h"
#include "containers/model/api/operations.h"
#include "containers/model/api/stacks.h"
#include "containers/model/state/features.h"
#include "containers/service/api/deploy_request.h"

namespace app {
namespace {

using Clock = std::chrono::steady_clock;

// How long one request waits for images. The first is short so that progress is printed early. The
// later ones are long because each request also queries the registry.
constexpr const char* kFirstPullWait = "1s";
constexpr const char* kPullWait = "30s";

std::string stack_target(const std::string& name) {
  return "/v1/stacks/" + escaped(name);
}

void say(const std::string& text) {
  tell("{}", text);
}

struct DeployWish {
  AdminOptions wish;
  std::string name;
  api::Deploy body;
  std::set<std::string> told;  // What was said against the file before it was sent.
  WaitOptions wait;
  std::optional<DeployImages> images;
  DeployBinds binds;
};

/// Sends the stack, and repeats the request while nodes are pulling its images.
ports::Task<core::Result<Reply<api::DeployResult>>> submit(AdminClient& client,
                                                           DeployWish deploying,
                                                           Clock::time_point deadline) {
  const auto say_once = [&deploying](const std::string& line) {
    if (deploying.told.insert(line).second) say(line + "\n");
  };
  for (deploying.body.pull_wait = kFirstPullWait;; deploying.body.pull_wait = kPullWait) {
    CO_TRY(auto answer,
           co_await client.put<api::DeployResult>(stack_target(deploying.name), deploying.body));
    for (const std::string& warning : answer.warnings) say_once(warning);
    if (answer.pulling.empty()) co_return answer;
    for (const api::Pull& pull : answer.pulling) {
      say_once(fmt::format("node {} is pulling {}", pull.node, pull.image));
    }
    if (Clock::now() >= deadline) {
      co_return core::fail(core::Errc::unavailable,
                           "--timeout expired while images were still being pulled; the stack was "
                           "not changed, so repeat the deploy");
    }
  }
}

AdminTask run_dry_deploy(AdminCall& call, DeployWish deploying) {
  const std::string target = stack_target(deploying.name);
  CO_TRY(const auto answer, co_await call.client.put<api::DeployResult>(target, deploying.body));
  for (const std::string& warning : answer.warnings) {
    if (!deploying.told.contains(warning)) say(warning + "\n");
  }
  deploying.binds.print_choices(answer);
  const int status =
      show_with_survival(call, answer.json, answer.forecast.survival, dry_run_text(answer));
  co_return answer.refusal ? kUsage : status;
}

/// Reports a deploy whose instances are up and whose binds are current.
AdminTask conclude_deploy(AdminCall& call, AwaitedStack stack) {
  print_release_warnings(stack.details.warnings);
  const DeploySummary summary = summarize_deploy(stack);
  say(summary.notes);
  // The nodes have now reported the volumes of the images. Earlier releases lack the route.
  const auto survival =
      co_await call.client.get<api::Survival>(stack_target(stack.summary.name) + "/survival");
  if (!survival) co_return call.show(stack, summary.verdict);
  stack.json["survival"] = survival->json;
  co_return show_with_survival(call, stack.json, *survival, summary.verdict);
}

AdminTask run_deploy(AdminCall& call, DeployWish deploying) {
  CO_TRY(deploying.body,
         co_await provide_images(call.client, *deploying.images, std::move(deploying.body)));
  if (deploying.body.dry_run) co_return co_await run_dry_deploy(call, deploying);
  const Clock::time_point deadline = deploying.wait.deadline();
  CO_TRY(const auto accepted, co_await submit(call.client, deploying, deadline));
  print_volume_changes(accepted.outcomes);
  if (accepted.stopped == true) {
    deploying.binds.print_choices(accepted);
    co_return show_with_survival(call, accepted.json, accepted.forecast.survival,
                                 fmt::format("{0} is deployed and stays stopped; run `clouduler "
                                             "stack start {0}` to start it\n",
                                             deploying.name));
  }
  // A deploy can restart instances and update binds without creating a version.
  const std::uint64_t version = accepted.version.value_or(0);
  InstanceWait wait =
      wait_for_change(deploying.name, accepted.applied_index.value_or(version), deadline);
  wait.version = version;
  wait.timeout_message =
      "--timeout expired before the stack was up; the deploy continues in the background";
  if (!deploying.wait.waits) {
    if (deploying.binds.has_large_source()) {
      CO_TRY_VOID(co_await deploying.binds.await(call, wait, false));
    }
    deploying.binds.print_choices(accepted);
    co_return show_with_survival(call, accepted.json, accepted.forecast.survival,
                                 deploying.name + " is deployed\n");
  }
  const auto up = co_await deploying.binds.await(call, wait, true);
  // The files that a volume has kept may be the reason why an instance fails.
  core::Result<AwaitedStack> stack = up;
  if (!up) stack = co_await call.client.get<api::WholeStack>(stack_target(deploying.name));
  const auto updated =
      deploying.binds.print_results(accepted, stack.value_or(AwaitedStack{}).details);
  CO_TRY_VOID(up);
  CO_TRY_VOID(updated);
  co_return co_await conclude_deploy(call, std::move(*stack));
}

/// The body of the deployment. Complains about what the compose file gets wrong, all of it at once.
core::Result<api::Deploy> read_stack(const ComposeProject& project, std::set<std::string>& told) {
  const auto& parsed = project.parsed;
  for (const auto& message : parsed.messages) {
    // The node decides which network the stack uses, and returns the warnings that apply to it.
    if (message.applies_to != container::compose::AppliesTo::any_network) continue;
    say(project.line_of(message));
    told.insert(text_of(message));
  }
  if (parsed.has_errors()) {
    return core::fail(core::Errc::invalid, project.file + " has errors and cannot be deployed");
  }
  api::Deploy body{.compose = project.text, .merged_by_default = project.is_merged_by_default};
  for (const auto& [path, file] : project.files.uploads())
    body.files[path] = drivers::deploy_file(file);
  for (const std::string& line : project.files.listing()) say("uploading " + line + "\n");
  body.variables.insert(parsed.variables.begin(), parsed.variables.end());
  body.variables.insert(parsed.secret_variables.begin(), parsed.secret_variables.end());
  return body;
}

template <class Response>
ports::Task<int> fetch_into(ports::asio::any_io_executor executor, Endpoints nodes,
                            std::string target, core::Result<Reply<Response>>& response) {
  AdminClient client(http_channel(std::move(executor), std::move(nodes)), kContainerApi.name);
  response = co_await client.get<Response>(target);
  co_return kDone;
}

/// Blocks, because the compose parser calls it.
template <class Response>
core::Result<Reply<Response>> fetch_blocking(const Endpoints& nodes, const std::string& target) {
  core::Result<Reply<Response>> response;
  run_client([&](auto executor) { return fetch_into(executor, nodes, target, response); });
  return response;
}

core::Result<std::uint32_t> read_format_level(const Endpoints& nodes) {
  TRY(const auto cluster, fetch_blocking<api::Cluster>(nodes, "/v1/cluster"));
  return cluster.format_level;
}

/// An earlier release would ignore a streamed source, and start with an empty volume.
core::Result<bool> accepts_large_sources(const Endpoints& nodes) {
  TRY(const std::uint32_t level, read_format_level(nodes));
  return level >= container::feature::kVolumeRows.level;
}

/// Checks the format level here, because a node of an earlier release ignores the field.
core::Result<std::optional<bool>> mode_flag(const Flags& flags, const Endpoints& nodes,
                                            const std::string& name,
                                            const cluster::Feature& feature) {
  if (!flags.is_set(name)) return std::nullopt;
  TRY(const bool is_on, flags.on(name));
  if (!is_on) return false;
  TRY(const std::uint32_t level, read_format_level(nodes));
  const std::string flag = "--" + name;
  TRY_VOID(feature.named(flag).require(level));
  return true;
}

core::Result<DeployedStack> read_deployed_stack(const Endpoints& nodes, const std::string& name) {
  TRY(const auto response, fetch_blocking<api::WholeStack>(nodes, stack_target(name)));
  using Names = std::set<std::string>;
  const api::StackDetails& details = response.details;
  const Names variables(details.variables.begin(), details.variables.end());
  DeployedStack stack;
  stack.source = details.compose;
  stack.has_merged = container::compose::settings_in_use(variables).has_override_files;
  stack.are_files_listed = details.files.has_value();
  stack.files = details.files ? Names(details.files->begin(), details.files->end())
                              : files_named_in(stack.source);
  return stack;
}

core::Result<DeployWish> deploy_wish(const Invocation& invocation, const AdminOptions& api) {
  const Flags& flags = invocation.flags;
  DeployWish deploying;
  deploying.wish = api;
  TRY(deploying.wait, wait_options(flags));
  deploying.name = invocation.arguments.at(0);
  TRY(const bool is_dry_run, flags.on("dry-run"));
  TRY(ComposeOptions options, compose_options(flags));
  TRY(options.allows_outside, flags.on("allow-outside"));
  std::optional<core::Result<DeployedStack>> deployed;
  options.find_deployed = [&]() -> core::Result<const DeployedStack*> {
    if (!deployed) deployed = read_deployed_stack(deploying.wish.nodes, deploying.name);
    if (*deployed) return &**deployed;
    if (deployed->error().code == core::Errc::not_found) return nullptr;
    return std::unexpected(deployed->error());
  };
  std::optional<core::Result<bool>> may_stream;
  options.may_stream = [&] {
    if (!may_stream) may_stream = accepts_large_sources(deploying.wish.nodes);
    return may_stream->value_or(false);
  };
  TRY(const ComposeProject project, load_compose_project(std::move(options), deploying.name));
  if (may_stream && !*may_stream) return std::unexpected(may_stream->error());
  if (deployed && !*deployed && deployed->error().code != core::Errc::not_found) {
    return std::unexpected(deployed->error());  // The parser would report it as an invalid file.
  }
  say(project.notice);
  TRY(deploying.body, read_stack(project, deploying.told));
  api::Deploy& body = deploying.body;
  body.dry_run = is_dry_run;
  body.choices = volume_choices(flags);
  TRY(body.compose_defaults,
      mode_flag(flags, api.nodes, "compose-defaults", container::feature::kComposeParity));
  TRY(body.failover_defaults,
      mode_flag(flags, api.nodes, "failover-defaults", container::feature::kFailoverGroups));
  TRY(body.force, flags.on("force"));
  TRY_VOID(add_project_owner(flags, project.file, body));
  deploying.binds =
      DeployBinds(deploying.name, flags, project.parsed.spec, project.files.streamed());
  deploying.images = DeployImages{.stack = deploying.name,
                                  .project_directory = project.files.directory().string(),
                                  .spec = project.parsed.spec,
                                  .builds = project.parsed.builds,
                                  .flags = flags};
  return deploying;
}

int deploy(const Invocation& invocation) {
  const auto api = admin_options(invocation, kContainerApi);
  return api ? deploy_stack(invocation, *api) : complain(invocation.command, api.error());
}

CommandSpec deploy_command() {
  return {
      .path = "stack deploy",
      .summary = "Deploy or update a stack from a compose file",
      .arguments = {"NAME"},
      .flags = deploy_flags(),
      .examples =
          "  # Deploy compose.yaml as the stack named shop\n"
          "  clouduler stack deploy -c compose.yaml shop\n"
          "  # Deploy without waiting for the containers\n"
          "  clouduler stack deploy -c compose.yaml shop --detach\n",
      .run = deploy,
      .details =
          "The command prints its progress and exits with status 0 once every container has run "
          "for 5 seconds. To check a file without deploying it, run `clouduler stack check`."};
}

CommandSpec stack_ls_command() {
  return {.path = "stack ls",
          .summary = "List stacks and how many of their instances are up",
          .arguments = {},
          .flags = api_flags(),
          .examples =
              "  # List all stacks\n"
              "  clouduler stack ls\n",
          .run = shows(kContainerApi, "/v1/stacks", stack_table)};
}

AdminTask list_stack_instances(AdminCall& call) {
  const std::string target = stack_target(call.arguments.at(0));
  CO_TRY(auto stack, co_await call.client.get<api::WholeStack>(target));
  std::vector<api::Instance>& instances = stack.details.runs.instances;
  if (!call.json && lacks_host_ports(instances)) {
    // Earlier releases lack the route.
    const auto ports = co_await call.client.get<api::StackPorts>(target + "/ports");
    if (ports) add_assigned_ports(ports->assigned, instances);
  }
  co_return call.show(stack, instance_table(stack.details.runs));
}

CommandSpec ps_command() {
  return {.path = "stack ps",
          .summary = "List a stack's instances with their node, state and any problem",
          .arguments = {"NAME"},
          .flags = api_flags(),
          .examples =
              "  # Show where the instances of the stack named shop run\n"
              "  clouduler stack ps shop\n",
          .run = calls(kContainerApi, list_stack_instances)};
}

std::string stack_text(const Reply<api::WholeStack>& stack) {
  return admin_table(core::json_of<api::StackSummary>(stack.summary)) + "\n" +
         table_of(with_short_verdicts(stack.json["services"]),
                  {"name", "image", "mode", "replicas", "verdict"}) +
         "\n" + instance_table(stack.details.runs);
}

CommandSpec stack_inspect_command() {
  return {.path = "stack inspect",
          .summary = "Show a stack's version, verdict, services and instances",
          .arguments = {"NAME"},
          .flags = api_flags(),
          .examples = "  # Show the stack named shop\n  clouduler stack inspect shop\n",
          .run = shows_member(kContainerApi, "/v1/stacks", stack_text)};
}

AdminTask remove_stack(AdminCall& call) {
  CO_TRY(const WaitOptions options, wait_options(call.flags));
  const std::string& name = call.arguments.at(0);
  CO_TRY(const auto answer, co_await call.client.remove<api::StackRemoved>(stack_target(name)));
  say(warnings_text(answer.warnings));
  if (options.waits) {
    InstanceWait wait{
        .stack = name,
        .deadline = options.deadline(),
        .timeout_message =
            "the stack is removed, but --timeout expired before its containers stopped",
        .is_removed = true};
    CO_TRY_VOID(co_await await_stopped(call.client, std::move(wait)));
  } else if (answer.stopping > 0) {
    tell("containers still stopping: {} (--wait returns when they have stopped)\n",
         answer.stopping);
  }
  co_return call.show(answer, name + " is removed\n");
}

CommandSpec stack_rm_command() {
  return {.path = "stack rm",
          .summary = "Stop and remove a stack, but keep its data",
          .arguments = {"NAME"},
          .flags = api_flags(
              with_waiting(kWaitsOnRequest, "the stack's containers have stopped",
                           {{"timeout", "DURATION", "5m", "Maximum time that --wait waits"}})),
          .examples =
              "  # Remove the stack named shop and wait for its containers to stop\n"
              "  clouduler stack rm shop --wait\n",
          .run = calls(kContainerApi, remove_stack)};
}

}  // namespace

std::vector<FlagSpec> deploy_flags() {
  std::vector<FlagSpec> flags = compose_flags();
  flags.push_back(allow_outside_flag());
  flags.push_back(update_owners_flag());
  flags.push_back({"compose-defaults", "", "",
                   "Give a stack from an earlier release the docker compose defaults that new "
                   "stacks have; later deploys keep them"});
  flags.push_back({"failover-defaults", "", "",
                   "Give a stack from an earlier release the groups, stable host names and other "
                   "failover defaults that new stacks have; later deploys keep them"});
  flags.push_back(force_flag());
  for (FlagSpec& flag : image_flags()) flags.push_back(std::move(flag));
  flags.push_back(dry_run_flag("Show the effect on services and volumes, and change nothing"));
  flags.push_back(timeout_flag("10m", "Maximum time to wait until all instances are up"));
  return with_volume_choices(
      api_flags(with_waiting(kWaitsUnlessDetached, "the instances are up", std::move(flags))));
}

int deploy_stack(const Invocation& invocation, const AdminOptions& api) {
  const auto deploying = deploy_wish(invocation, api);
  if (!deploying) return complain(invocation.command, deploying.error());
  return run_admin(invocation, deploying->wish,
                   [&](AdminCall& call) { return run_deploy(call, *deploying); });
}

std::string stack_table(const Reply<api::StackList>& list) {
  ApiJson rows = list.json["stacks"];
  for (std::size_t i = 0; i < rows.size(); ++i) {
    if (const auto& verdict = list.stacks[i].summary.verdict)
      rows[i]["state"] = verdict->state.text;
  }
  return table_of(rows, {"name", "service_count", "instance_count", "up", "deployed_at", "stopped",
                         "compose_defaults", "failover_defaults", "state"});
}

std::vector<CommandSpec> stack_commands() {
  return {deploy_command(), stack_ls_command(), ps_command(), stack_inspect_command(),
          stack_rm_command()};
}

}  // namespace app
