#include "main/status_command.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <map>
#include <span>
#include <string>
#include <string_view>

#include "base/cli/client/admin_call.h"
#include "base/cli/client/admin_table.h"
#include "base/cli/printable.h"
#include "base/drivers/problem_report.h"
#include "containers/model/api/status.h"
#include "containers/model/spec/short_list.h"
#include "streams/cli/admin/cluster_status.h"

namespace app {
namespace {

constexpr int kStatusUnknown = 3;
// These keep the status on about one screen.
constexpr std::size_t kMaxProblemsOfKind = 3;
constexpr std::size_t kMaxNamedProblems = 6;
constexpr std::size_t kMaxStatusStacks = 12;
constexpr std::array<std::string_view, 6> kStatesByAttention{"failed",      "degraded", "unknown",
                                                             "progressing", "up",       "stopped"};

/// The convention of Nagios plugins, which most monitoring systems follow.
int monitoring_status(const http::Condition& condition) {
  if (condition.state == "ok") return kDone;
  if (condition.state == "warning") return 1;
  return condition.state == "critical" ? 2 : kStatusUnknown;
}

std::string problem_lines(const http::Problem& problem) {
  std::string text = fmt::format("{:<10}{}", problem.severity, printable_line(problem.text));
  if (problem.since && problem.severity != "notice") {
    text += fmt::format(" (since {}Z)", problem.since->substr(0, problem.since->find('.')));
  }
  if (problem.remedy.empty()) return text + "\n";
  return text + fmt::format("\n{:<10}remedy: {}\n", "", printable_line(problem.remedy));
}

/// Unless `shows_all`, the later problems of a kind are only named, and so are the notices of an
/// unhealthy cluster.
std::string problems_text(const http::Condition& condition, bool shows_all) {
  std::map<std::string, std::size_t> counts;
  std::string text;
  for (const std::string severity : {"critical", "warning", "unknown", "notice"}) {
    const bool is_minor = severity == "notice" && condition.state != "ok";
    std::vector<std::string> named;
    for (const http::Problem& problem : condition.problems) {
      if (name_of(cluster::severity_named(problem.severity.text)) != severity) continue;
      if (shows_all || (!is_minor && ++counts[problem.kind] <= kMaxProblemsOfKind)) {
        text += problem_lines(problem);
      } else {
        named.push_back(printable_line(problem.id));
      }
    }
    if (named.empty()) continue;
    text += fmt::format("{:<10}see --all for {}\n", severity,
                        container::short_list(named, kMaxNamedProblems));
  }
  return text.empty() ? "no problems\n" : text;
}

std::string stacks_text(std::vector<api::StackOverview> stacks, bool shows_all) {
  if (stacks.empty()) return "";
  const auto attention = [](const api::StackOverview& stack) {
    return std::ranges::find(kStatesByAttention, stack.verdict.state.text) -
           kStatesByAttention.begin();
  };
  std::ranges::stable_sort(stacks, {}, attention);
  ApiJson rows = ApiJson::array();
  for (const api::StackOverview& stack : stacks) {
    if (!shows_all && rows.size() == kMaxStatusStacks) break;
    const std::string up = stack.verdict.state == "unknown" ? "?" : std::to_string(stack.up);
    rows.push_back({{"stack", stack.name},
                    {"state", stack.verdict.state.text},
                    {"up", fmt::format("{}/{}", up, stack.instance_count)}});
  }
  const auto rest = std::span(stacks).subspan(rows.size());
  std::vector<std::string> totals;
  for (const std::string_view state : kStatesByAttention) {
    const auto count = std::ranges::count_if(
        rest, [state](const api::StackOverview& one) { return one.verdict.state.text == state; });
    if (count > 0) totals.push_back(fmt::format("{} {}", count, state));
  }
  if (rest.empty()) return "\n" + admin_table(rows);
  return fmt::format("\n{}`clouduler stack ls` lists {} more: {}\n", admin_table(rows), rest.size(),
                     fmt::join(totals, ", "));
}

std::string status_text(const Reply<api::Status>& status, bool shows_all) {
  return fmt::format("container cluster {}: {}, according to node {}\n{}\n\n{}{}\n{}",
                     status.cluster, status.condition.state, status.node, status.resilience.text,
                     admin_table(status.json["nodes"]), stacks_text(status.stacks, shows_all),
                     problems_text(status.condition, shows_all));
}

std::string status_text(const Reply<admin::Status>& status, bool shows_all) {
  return fmt::format("stream cluster {}: {}, according to node {}\n\n{}\n{}", status.cluster,
                     status.condition.state, status.node, admin_table(status.json["nodes"]),
                     problems_text(status.condition, shows_all));
}

template <class Status>
core::Result<int> show_status(const AdminCall& call, const Reply<Status>& status) {
  TRY(const bool shows_all, call.flags.on("all"));
  const bool is_shown = call.show(status, status_text(status, shows_all)) == kDone;
  return is_shown ? monitoring_status(status.condition) : kStatusUnknown;
}

int show_no_status(const AdminCall& call, const std::string& text) {
  constexpr cluster::ProblemKind kNoStatus{
      "no-status", cluster::Severity::unknown,
      "check the node, its release, the URL and the access token"};
  const cluster::Problems problems{make_problem(kNoStatus, "", text)};
  (void)call.show(core::json_of(drivers::condition_of(problems)), "");
  return complain(call.command, text, kStatusUnknown);
}

/// `url_flag` names the flag that the user has set. If it is empty, both defaults are tried.
AdminTask fetch_status(AdminCall& call, std::string url_flag) {
  Endpoints stream_nodes = call.nodes;
  std::string earlier;
  if (url_flag != "admin-endpoint") {
    const auto status = co_await call.client.get<api::Status>("/v1/status");
    if (status) co_return show_status(call, *status);
    if (status.error().status == 404) {
      co_return show_no_status(call,
                               "the node has no status: it runs a release before 0.5, or is not a "
                               "container node (a stream node needs --admin-endpoint)");
    }
    if (!url_flag.empty() || call.client.has_reached_node()) {
      co_return show_no_status(call, status.error().context);
    }
    earlier = status.error().context + "; ";
    CO_TRY(stream_nodes.urls, call.flags.http_urls("admin-endpoint"));
  }
  const auto status =
      co_await stream_cluster_status(call.executor, stream_nodes, cluster::Severity::notice);
  if (!status) co_return show_no_status(call, earlier + status.error().context);
  const Reply<admin::Status> reply{*status, core::json_of(*status)};
  co_return show_status(call, reply);
}

int run_status(const Invocation& invocation) {
  const auto given = invocation.flags.either("api", "admin-endpoint");
  if (!given) return complain(invocation.command, given.error());
  const AdminApi& api = *given == "admin-endpoint" ? kStreamAdmin : kContainerApi;
  return run_admin(invocation, admin_options(invocation, api),
                   [&given](AdminCall& call) { return fetch_status(call, std::string(*given)); });
}

}  // namespace

CommandSpec status_command() {
  return {
      .path = "status",
      .summary = "Show a cluster's nodes, stacks and problems, with a remedy for each problem",
      .arguments = {},
      .flags = admin_flags(
          {api_flags().front(),
           without_variable(
               {"all", "", "", "Show every stack and problem, instead of about one screen"})}),
      .examples =
          "  # Show the cluster of this machine's node\n"
          "  clouduler status\n"
          "  # Check a stream cluster from a monitoring script\n"
          "  clouduler status --admin-endpoint http://127.0.0.1:9090 --json\n",
      .run = run_status,
      .details =
          "The exit status is 0 if nothing is wrong or there are only notices, 1 for a warning, "
          "2 for a critical problem, and 3 if the state is unknown or no node responds. Without "
          "a URL, the command tries this machine's container node and then its stream node. "
          "For a stream cluster, list all nodes in --admin-endpoint, separated by commas."};
}

}  // namespace app
