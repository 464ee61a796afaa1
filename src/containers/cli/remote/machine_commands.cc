#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/asio/ip/address.hpp>
#include <span>

#include "base/cli/client/client_flags.h"
#include "base/cli/client/client_loop.h"
#include "base/cli/client/contexts.h"
#include "base/cli/client/ssh.h"
#include "base/cli/tell.h"
#include "base/core/json/json_reader.h"
#include "containers/cli/commands.h"
#include "containers/cli/remote/remote_commands.h"
#include "containers/model/state/names.h"

namespace app {
namespace {

using core::Errc;
using core::Result;
using ports::Task;

constexpr core::Time kSetupStepTimeout = std::chrono::minutes(3);  // Above the machine's own.
constexpr auto kMachinePollPause = std::chrono::milliseconds(100);
constexpr const char* kMachineTokenTtl = "10m";

struct NewMachine {
  SshAddress ssh;
  MachineRequest request;
  MachineReport report{};

  Endpoints endpoints() const { return {{api_url_of(ssh)}}; }
  ApiJson json() const {
    return {{"name", report.name}, {"address", report.address}, {"api", ssh.url()}};
  }
};

Result<NewMachine> parse_machine(const std::string& text, std::string name, std::string address) {
  const auto ssh = parse_ssh_address(text);
  if (!ssh) return core::fail(Errc::invalid, fmt::format("{}: {}", text, ssh.error().context));
  boost::system::error_code is_name;
  (void)boost::asio::ip::make_address(ssh->host, is_name);
  const std::string label = ssh->host.substr(0, ssh->host.find('.'));
  const bool names_node = is_name && label != "localhost" && container::is_node_name(label);
  return NewMachine{*ssh,
                    {.name = std::move(name),
                     .default_name = names_node ? label : "",
                     .address = std::move(address)}};
}

std::unexpected<core::Error> refuse_machine(const NewMachine& machine, const std::string& why) {
  return core::fail(Errc::conflict, fmt::format("{}: {}", machine.ssh.url(), why));
}

/// Runs one step on the machine, and updates the report. The join token travels in stdin.
Result<void> run_setup_step(NewMachine& machine, const char* action, std::string token = "") {
  MachineRequest request = machine.request;
  request.action = action;
  request.token = std::move(token);
  const std::string input =
      core::json_of(request).dump(-1, ' ', false, ApiJson::error_handler_t::replace);
  const auto output = run_over_ssh(machine.ssh, kSetupCommand, input, kSetupStepTimeout);
  if (!output) {
    return core::fail(output.error(),
                      fmt::format("{}: {}", machine.ssh.url(), output.error().context));
  }
  // The login shell and `join` print lines of their own.
  const std::size_t start = std::min(output->rfind("\n{"), output->size());
  const std::string line = output->substr(start, output->find('\n', start + 1) - start);
  const auto report = core::read_response<MachineReport>(core::json_or_null<ApiJson>(line));
  if (!report) return refuse_machine(machine, "the remote shell did not run clouduler");
  machine.report = *report;
  return {};
}

Result<void> check_machine(NewMachine& machine, bool has_peers) {
  TRY_VOID(run_setup_step(machine, "check"));
  if (has_peers && machine.report.is_loopback && machine.report.cluster.empty()) {
    return refuse_machine(machine, fmt::format("other nodes cannot reach its address {}; set "
                                               "another one with --address",
                                               machine.report.address));
  }
  if (!machine.report.has_docker) {
    tell("warning: {} has no Docker, so it cannot run containers yet\n", machine.ssh.url());
  }
  return {};
}

Task<Result<void>> join_machine(AdminClient& cluster, NewMachine& machine, std::string role,
                                core::Time timeout) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  const api::JoinTokenRequest request{std::move(role), kMachineTokenTtl};
  auto token = co_await cluster.post<api::NewJoinToken>("/v1/tokens", request);
  // The previous node's arrival can cause an election.
  while (!token && token.error().status == 503 && token.error().code == Errc::unavailable &&
         std::chrono::steady_clock::now() < deadline) {
    co_await pause_for(kMachinePollPause);
    token = co_await cluster.post<api::NewJoinToken>("/v1/tokens", request);
  }
  if (!token) co_return std::unexpected(token.error());
  tell("joining {} as node {} with the address {}\n", machine.ssh.url(), machine.report.name,
       machine.report.address);
  const Result<void> joined = run_setup_step(machine, "join", token->token);
  if (joined) co_return joined;
  (void)co_await cluster.remove<api::RevokedJoinToken>("/v1/tokens/" + escaped(token->id));
  co_return joined;
}

/// Why the node is not ready, in its own view or in the cluster's. Empty: it is ready.
Task<std::string> why_not_ready(StreamClient& node, AdminClient& cluster, std::string name) {
  const auto response = co_await node.call(core::HttpMethod::get, "/ready");
  if (!response) co_return response.error().context;
  if (response->status != 200) {
    const auto own =
        core::read_response<api::Readiness>(core::json_or_null<ApiJson>(response->body));
    co_return own ? own->reason.value_or(describe(*response)) : describe(*response);
  }
  const auto row = co_await cluster.get<api::Node>("/v1/nodes/" + escaped(name));
  if (!row) co_return row.error().context;
  co_return row->reachable && !row->fenced ? "" : "the cluster cannot reach it";
}

Task<Result<void>> start_machine(ports::asio::any_io_executor executor, AdminClient& cluster,
                                 NewMachine& machine, core::Time timeout) {
  CO_TRY_VOID(run_setup_step(machine, "start"));
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  StreamClient node(std::move(executor), machine.endpoints());
  for (;;) {
    const std::string why = co_await why_not_ready(node, cluster, machine.report.name);
    if (why.empty()) co_return Result<void>();
    if (std::chrono::steady_clock::now() >= deadline) {
      co_return refuse_machine(
          machine, fmt::format("--timeout expired before node {} was ready: {}; run `journalctl -u "
                               "clouduler-daemon` there, and check that the other nodes reach {}",
                               machine.report.name, why, machine.report.address));
    }
    co_await pause_for(kMachinePollPause);
  }
}

Result<void> add_to_context(const std::string& name, const NewMachine& machine) {
  return change_contexts([&](SavedContexts& saved) {
    std::vector<std::string> addresses = api_addresses_of(saved, name);
    const std::string url = machine.ssh.url();
    if (!std::ranges::contains(addresses, url)) addresses.push_back(url);
    saved.contexts[name]["api"] = fmt::to_string(fmt::join(addresses, ","));
    return Result<void>();
  });
}

// ---- node add --------------------------------------------------------------------------------

Task<Result<void>> check_addition(AdminClient& client, NewMachine& machine) {
  CO_TRY(const auto cluster, co_await client.get<api::Cluster>("/v1/cluster"));
  CO_TRY(const auto list, co_await client.get<api::NodeList>("/v1/nodes"));
  CO_TRY_VOID(check_machine(machine, true));
  const MachineReport& report = machine.report;
  const bool is_name_taken = std::ranges::contains(list.nodes, report.name, &api::Node::name);
  if (report.cluster == cluster.id && is_name_taken) {
    co_return refuse_machine(
        machine,
        fmt::format("the machine already belongs to this cluster as node {}; if its daemon "
                    "is stopped, run `systemctl enable --now clouduler-daemon` there",
                    report.name));
  }
  if (report.cluster == cluster.id) {
    co_return refuse_machine(
        machine, fmt::format("the machine has the data of node {}, which this cluster has removed; "
                             "to reuse it, see docs/how-to/remote-access.md",
                             report.name));
  }
  if (!report.cluster.empty()) {
    co_return refuse_machine(
        machine, fmt::format("the machine already belongs to cluster {} as node {}; to reuse it, "
                             "see docs/how-to/remote-access.md",
                             report.cluster, report.name));
  }
  if (!is_name_taken) co_return Result<void>();
  co_return refuse_machine(
      machine, fmt::format("the cluster already has a node named {0}; choose another name with "
                           "--name, or run `clouduler node rm {0}` if that node no longer exists",
                           report.name));
}

/// The node has joined by now, so a failure is only a warning.
void extend_selected_context(const AdminCall& call, const NewMachine& machine) {
  const std::string& name = call.flags.context.name;
  const auto addresses = api_addresses_of(load_contexts(process_variable).value_or({}), name);
  const auto is_ssh = [](const std::string& url) { return url.starts_with("ssh://"); };
  if (!std::ranges::any_of(addresses, is_ssh)) return;
  Result<void> added = core::fail(Errc::conflict, "that user needs an access token there");
  if (machine.report.has_api_access || !call.nodes.token.empty()) {
    added = add_to_context(name, machine);
  }
  if (added) return tell("added {} to context {}\n", machine.ssh.url(), name);
  tell("warning: {} was not added to context {}: {}\n", machine.ssh.url(), name,
       added.error().context);
}

AdminTask add_node(AdminCall& call) {
  const std::string& role = call.flags.text("role");
  if (role != "voter" && role != "learner") {
    co_return call.flags.refuse("role", "must be voter or learner");
  }
  CO_TRY(const core::Time timeout, call.flags.seconds("timeout", core::Time(1)));
  CO_TRY(NewMachine machine,
         parse_machine(call.arguments.at(0), call.flags.text("name"), call.flags.text("address")));
  CO_TRY_VOID(co_await check_addition(call.client, machine));
  const Result<void> joined = co_await join_machine(call.client, machine, role, timeout);
  if (!joined && joined.error().code == Errc::unknown) {
    co_return core::fail(Errc::unknown, joined.error().context,
                         "the machine may have joined; repeat the command to find out");
  }
  CO_TRY_VOID(joined);
  extend_selected_context(call, machine);
  const std::string& name = machine.report.name;
  const Result<void> started = co_await start_machine(call.executor, call.client, machine, timeout);
  if (!started) {
    co_return core::fail(
        Errc::conflict, started.error().context,
        fmt::format("the node has joined: start it with `systemctl enable --now clouduler-daemon`, "
                    "or remove it with `clouduler node rm {}`",
                    name));
  }
  ApiJson json = machine.json();
  json["role"] = role;
  co_return call.show(json, fmt::format("node {} is ready as a {}\n", name, role));
}

// ---- cluster create --------------------------------------------------------------------------

Result<std::vector<NewMachine>> parse_machines(const Invocation& invocation) {
  const std::size_t count = invocation.arguments.size();
  std::map<std::string, std::vector<std::string>> values;
  for (const char* flag : {"name", "address"}) {
    values[flag] = invocation.flags.list(flag);
    if (values[flag].empty()) values[flag].resize(count);
    if (values[flag].size() == count) continue;
    return invocation.flags.refuse(flag,
                                   fmt::format("needs {} values, one for each machine", count));
  }
  std::vector<NewMachine> machines;
  for (std::size_t i = 0; i < count; ++i) {
    TRY(NewMachine machine,
        parse_machine(invocation.arguments[i], values["name"][i], values["address"][i]));
    machines.push_back(std::move(machine));
  }
  return machines;
}

/// `is_repeated`: an earlier run has saved the context, so the first machine's cluster is its own.
Result<void> check_founder(const NewMachine& machine, std::span<const NewMachine> all,
                           bool is_repeated) {
  const MachineReport& report = machine.report;
  if (!report.cluster.empty() && (!is_repeated || report.cluster != all[0].report.cluster)) {
    return refuse_machine(
        machine, fmt::format("the machine already belongs to cluster {} as node {}; to extend that "
                             "cluster, use `clouduler node add`",
                             report.cluster, report.name));
  }
  if (!report.has_api_access) {
    return refuse_machine(machine,
                          "this user would need an access token for the node's API; log in as "
                          "root or as a member of the group docker, and check api.loopback");
  }
  for (const NewMachine& other : all) {
    if (&other == &machine) break;
    if (other.report.name != report.name && other.report.address != report.address) continue;
    return refuse_machine(
        machine, fmt::format("its node {} at {} has the name or the address of {}; list each "
                             "machine once, or set --name and --address",
                             report.name, report.address, other.ssh.url()));
  }
  return {};
}

/// Whether the context holds nothing but addresses of these machines, so that it can be replaced.
bool has_only_machines(const SavedContexts& saved, const std::string& name,
                       std::span<const NewMachine> machines) {
  const auto is_listed = [machines](const std::string& url) {
    return std::ranges::contains(machines, url,
                                 [](const NewMachine& one) { return one.ssh.url(); });
  };
  const SavedContext& context = saved.contexts.at(name);
  return context.size() == 1 && context.contains("api") &&
         std::ranges::all_of(api_addresses_of(saved, name), is_listed);
}

/// Checks all machines, and returns the name of the context. The context is saved before the first
/// change, because it tells a repeated run from an attempt to use another cluster's machine.
Result<std::string> prepare_cluster(const Flags& flags, std::span<NewMachine> machines) {
  for (NewMachine& machine : machines) TRY_VOID(check_machine(machine, machines.size() > 1));
  const NewMachine& first = machines[0];
  std::string name = flags.is_set("context-name") ? flags.text("context-name") : first.report.name;
  TRY_VOID(check_context_name(name));
  TRY_VOID(change_contexts([&](SavedContexts& saved) -> Result<void> {
    const bool is_repeated = std::ranges::contains(api_addresses_of(saved, name), first.ssh.url());
    for (const NewMachine& machine : machines) {
      TRY_VOID(check_founder(machine, machines, is_repeated));
    }
    if (!first.report.cluster.empty()) return {};
    if (saved.contexts.contains(name) && !has_only_machines(saved, name, machines)) {
      return core::fail(Errc::conflict, fmt::format("context {} already exists", name),
                        "remove it, or choose another name with --context-name");
    }
    saved.contexts[name] = {{"api", first.ssh.url()}};
    return {};
  }));
  return name;
}

Task<Result<void>> build_cluster(ports::asio::any_io_executor executor,
                                 std::span<NewMachine> machines, std::string context,
                                 core::Time timeout) {
  NewMachine& first = machines[0];
  AdminClient cluster(http_channel(executor, first.endpoints()), kContainerApi.name);
  if (first.report.cluster.empty()) {
    tell("creating the cluster on {} as node {} with the address {}\n", first.ssh.url(),
         first.report.name, first.report.address);
    CO_TRY_VOID(run_setup_step(first, "init"));
  }
  // After an interruption, the first node may need the other members for a quorum.
  for (NewMachine& machine : machines.subspan(1)) {
    if (!machine.report.cluster.empty()) CO_TRY_VOID(run_setup_step(machine, "start"));
  }
  for (NewMachine& machine : machines) {
    if (machine.report.cluster.empty()) {
      CO_TRY_VOID(co_await join_machine(cluster, machine, "voter", timeout));
    }
    CO_TRY_VOID(add_to_context(context, machine));
    CO_TRY_VOID(co_await start_machine(executor, cluster, machine, timeout));
    tell("node {} is ready\n", machine.report.name);
  }
  co_return change_contexts([&](SavedContexts& saved) {
    saved.current = context;
    return Result<void>();
  });
}

Task<Result<std::string>> create_cluster(ports::asio::any_io_executor executor,
                                         const Invocation& invocation) {
  CO_TRY(const bool is_json, invocation.flags.on("json"));
  CO_TRY(const core::Time timeout, invocation.flags.seconds("timeout", core::Time(1)));
  CO_TRY(std::vector<NewMachine> machines, parse_machines(invocation));
  const Result<std::string> context = prepare_cluster(invocation.flags, machines);
  if (!context) {
    co_return core::fail(context.error(), context.error().context + " (no machine was changed)");
  }
  const Result<void> built = co_await build_cluster(executor, machines, *context, timeout);
  if (!built) {
    co_return core::fail(Errc::conflict, built.error().context, "repeat the command to continue");
  }
  if (const auto other = process_variable(env_name("context")); other && other != *context) {
    tell("warning: CLOUDULER_CONTEXT={} overrides the selection of context {}\n", *other, *context);
  }
  const std::string& id = machines[0].report.cluster;
  ApiJson json{{"cluster", id}, {"context", *context}, {"nodes", ApiJson::array()}};
  std::vector<std::string> urls;
  for (const NewMachine& machine : machines) {
    json["nodes"].push_back(machine.json());
    urls.push_back(machine.ssh.url());
  }
  if (is_json) co_return json.dump(2) + "\n";
  co_return fmt::format(
      "cluster {} is ready\nsaved and selected context {}, so commands go to {}\n", id, *context,
      fmt::join(urls, ","));
}

Task<int> run_cluster_create(ports::asio::any_io_executor executor, const Invocation& invocation) {
  const Result<std::string> text = co_await create_cluster(std::move(executor), invocation);
  if (!text) co_return complain(invocation.command, text.error());
  co_return finish(invocation.command, print(printable(*text)));
}

}  // namespace

std::vector<CommandSpec> machine_commands() {
  const FlagSpec timeout =
      without_variable({"timeout", "DURATION", "2m", "Maximum time to wait until a node is ready"});
  return {
      {.path = "cluster create",
       .summary = "Create a container cluster on machines that you reach through SSH",
       .arguments = {"MACHINE..."},
       .flags = {without_variable({"name", "NAMES", "",
                                   "Node names in the order of the machines, separated by commas "
                                   "(default: as for `node add`)",
                                   true}),
                 without_variable({"address", "ADDRESSES", "",
                                   "Peer addresses in the order of the machines, separated by "
                                   "commas (default: as for `node add`)",
                                   true}),
                 without_variable({"context-name", "NAME", "",
                                   "Name of the context to save (default: the first node's name)"}),
                 timeout,
                 {"json", "", "", "Print the result as JSON, for scripts"}},
       .examples = "  # Create a cluster of three voters\n"
                   "  clouduler cluster create root@a root@b root@c\n"
                   "  # Let the nodes use a private network\n"
                   "  clouduler cluster create root@a root@b --address 10.0.0.1,10.0.0.2\n",
       .run =
           [](const Invocation& invocation) {
             return run_client(
                 [&](auto executor) { return run_cluster_create(executor, invocation); });
           },
       .details = "A MACHINE is [USER@]HOST[:PORT], and must have the package. The command checks "
                  "all machines first, makes each a voter and starts its daemon. It then saves "
                  "and selects a context with their addresses. After a failure, repeat the command "
                  "to continue."},
      {.path = "node add",
       .summary = "Join a machine to the cluster through SSH, and start its daemon",
       .arguments = {"MACHINE"},
       .flags = api_flags(
           {without_variable({"name", "NAME", "",
                              "Name of the node (default: HOST up to its first dot, or the "
                              "machine's host name if HOST is an IP address)"}),
            without_variable({"address", "HOST[:PORT]", "",
                              "Address at which other nodes reach the node (default: the IP "
                              "address of the default route's interface, port 8421)"}),
            without_variable({"role", "ROLE", "voter",
                              "Role of the node: voter, or learner (a worker that does not vote)"}),
            timeout}),
       .examples = "  # Add a worker\n"
                   "  clouduler node add root@d --role learner\n",
       .run = calls(kContainerApi, add_node),
       .details = "MACHINE is [USER@]HOST[:PORT]. It must have the package and belong to no "
                  "cluster. The user must be root or have sudo without a password. If the selected "
                  "context has ssh:// addresses, the machine's address is added to it."}};
}

}  // namespace app
