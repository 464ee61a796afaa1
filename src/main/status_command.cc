#include "main/status_command.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string>

#include "base/cli/client/admin_call.h"
#include "base/cli/client/admin_table.h"
#include "base/cli/printable.h"
#include "containers/model/api/status.h"
#include "streams/protocol/admin/status.h"

namespace app {
namespace {

constexpr int kStatusUnknown = 3;
// These keep the status on about one screen.
constexpr std::size_t kMaxProblemsOfKind = 3;
constexpr std::size_t kMaxStatusStacks = 12;

/// The convention of Nagios plugins, which most monitoring systems follow.
int monitoring_status(const http::Condition& condition) {
  if (condition.state == "ok") return kDone;
  if (condition.state == "warning") return 1;
  return condition.state == "critical" ? 2 : kStatusUnknown;
}

std::string problems_text(const http::Condition& condition) {
  std::map<std::string, std::size_t> counts;
  std::string text;
  for (const http::Problem& problem : condition.problems) {
    if (++counts[problem.kind] > kMaxProblemsOfKind) continue;
    text += fmt::format("{:<10}{}", problem.severity, printable_line(problem.text));
    if (problem.since && problem.severity != "notice") {
      text += fmt::format(" (since {}Z)", problem.since->substr(0, problem.since->find('.')));
    }
    text += fmt::format("\n{:<10}remedy: {}\n", "", printable_line(problem.remedy));
  }
  for (const auto& [kind, count] : counts) {
    if (count <= kMaxProblemsOfKind) continue;
    text += fmt::format("--json lists {} more of the kind {}\n", count - kMaxProblemsOfKind, kind);
  }
  return text.empty() ? "no problems\n" : text;
}

std::string stacks_text(std::vector<api::StackOverview> stacks) {
  if (stacks.empty()) return "";
  std::ranges::stable_sort(stacks, {}, [](const api::StackOverview& stack) {
    return stack.verdict.state == "up" || stack.verdict.state == "stopped";
  });
  ApiJson rows = ApiJson::array();
  for (const api::StackOverview& stack : stacks) {
    if (rows.size() == kMaxStatusStacks) break;
    rows.push_back({{"stack", stack.name},
                    {"state", stack.verdict.state.text},
                    {"up", fmt::format("{}/{}", stack.up, stack.instance_count)}});
  }
  const std::size_t rest = stacks.size() - rows.size();
  return "\n" + admin_table(rows) +
         (rest == 0 ? "" : fmt::format("`clouduler stack ls` lists {} more\n", rest));
}

std::string status_text(const Reply<api::Status>& status) {
  return fmt::format("container cluster {}: {}, according to node {}\n{}\n\n{}{}\n{}",
                     status.cluster, status.condition.state, status.node, status.resilience.text,
                     admin_table(status.json["nodes"]), stacks_text(status.stacks),
                     problems_text(status.condition));
}

std::string status_text(const Reply<admin::Status>& status) {
  return fmt::format("stream cluster {}: {}, according to node {}\n\n{}\n{}", status.cluster,
                     status.condition.state, status.node, admin_table(status.json["nodes"]),
                     problems_text(status.condition));
}

/// `unreached` gets the error instead of stderr if no node responds.
template <class Status>
AdminTask show_status(AdminCall& call, const char* target, std::string& unreached) {
  const auto status = co_await call.client.get<Status>(target);
  if (status) {
    const bool is_shown = call.show(*status, status_text(*status)) == kDone;
    co_return is_shown ? monitoring_status(status->condition) : kStatusUnknown;
  }
  std::string text = status.error().context;
  if (status.error().status == 404) text += "; the node must run release 0.5 or later";
  if (call.client.has_reached_node()) co_return complain(call.command, text, kStatusUnknown);
  unreached += (unreached.empty() ? "" : "; ") + text;
  co_return kStatusUnknown;
}

int run_status(const Invocation& invocation) {
  const auto given = invocation.flags.either("api", "admin-endpoint");
  if (!given) return complain(invocation.command, given.error());
  // Read once, because the access token may come from stdin.
  auto options =
      admin_options(invocation, *given == "admin-endpoint" ? kStreamAdmin : kContainerApi);
  std::string unreached;
  int status = kStatusUnknown;
  if (*given != "admin-endpoint") {
    status = run_admin(invocation, options, [&unreached](AdminCall& call) {
      return show_status<api::Status>(call, "/v1/status", unreached);
    });
    if (unreached.empty()) return status;
  }
  if (given->empty()) {
    options->api = kStreamAdmin;
    options->nodes.urls = invocation.flags.http_urls("admin-endpoint").value();  // The default.
  }
  if (*given != "api") {
    const std::size_t earlier = unreached.size();
    status = run_admin(invocation, options, [&unreached](AdminCall& call) {
      return show_status<admin::Status>(call, "/admin/status", unreached);
    });
    if (unreached.size() == earlier) return status;
  }
  return complain(invocation.command, unreached, kStatusUnknown);
}

}  // namespace

CommandSpec status_command() {
  return {
      .path = "status",
      .summary = "Show a cluster's nodes, stacks and problems, with a remedy for each problem",
      .arguments = {},
      .flags = admin_flags({api_flags().front()}),
      .examples =
          "  # Show the cluster of this machine's node\n"
          "  clouduler status\n"
          "  # Check a stream cluster from a monitoring script\n"
          "  clouduler status --admin-endpoint http://127.0.0.1:9090 --json\n",
      .run = run_status,
      .details =
          "The exit status is 0 if nothing is wrong or there are only notices, 1 for a warning, "
          "2 for a critical problem, and 3 if the state is unknown or no node responds. Without "
          "a URL, the command tries this machine's container node and then its stream node."};
}

}  // namespace app
