#include "streams/cli/admin/problem_list.h"

#include <fmt/format.h>

#include "base/cli/client/admin_call.h"
#include "base/cli/client/client_flags.h"
#include "base/http/problem_list.h"
#include "streams/cli/admin/cluster_status.h"
#include "streams/cli/stream_commands.h"
#include "streams/model/health/problem_kinds.h"

namespace app {
namespace {

constexpr std::size_t kMaxListedTextBytes = 300;

AdminTask report_problems(AdminCall& call) {
  const auto status =
      co_await stream_cluster_status(call.executor, call.nodes, cluster::Severity::unknown);
  cluster::Problems problems;
  if (status) {
    problems = problems_of(status->condition);
  } else {
    add(problems, stream::problem::kClusterUnreachable, "",
        "the status of the stream nodes is unavailable: " + status.error().context);
    // A node that refuses this request may well serve its clients.
    const bool has_response =
        status.error().status != 0 || status.error().code == core::Errc::conflict;
    if (has_response) {
      problems.back().severity = cluster::Severity::unknown;
      problems.back().remedy = "check the URLs, the access token and the nodes' release";
    }
  }
  co_return finish(call.command, print(problem_list_line(problems)));
}

}  // namespace

std::string problem_list_line(const cluster::Problems& problems) {
  http::ProblemList list;
  for (const cluster::Problem& one : problems) {
    list.problems.push_back({.kind = one.kind,
                             .severity = name_of(one.severity),
                             .subject = one.subject,
                             .text = one.text.substr(0, kMaxListedTextBytes),
                             .remedy = one.remedy.substr(0, kMaxListedTextBytes)});
  }
  for (std::size_t kept = problems.size();; --kept) {
    std::string line =
        core::json_of(list).dump(-1, ' ', true, ApiJson::error_handler_t::replace) + "\n";
    if (line.size() < http::kMaxProblemListBytes) return line;
    list.problems.resize(kept);
    // The summary has the severity of the worst problem that it replaces.
    list.problems.back() = {
        .kind = "more-problems",
        .severity = name_of(problems[kept - 1].severity),
        .text = fmt::format("{} more problems are not listed", problems.size() - kept + 1),
        .remedy = std::string("run `clouduler status` with the --admin-endpoint of every node")};
  }
}

CommandSpec admin_report_problems_command() {
  return {
      .path = "admin report-problems",
      .summary = "Print the problems of all stream nodes for a container's health check",
      .arguments = {},
      .flags = admin_flags(),
      .examples =
          "  # Merge the problems of two nodes\n"
          "  clouduler admin report-problems --admin-endpoint https://a:9090,https://b:9090\n",
      .run = calls(kStreamAdmin, report_problems),
      .details =
          "The command asks every endpoint, and prints one line of JSON of less than 4 KiB. The "
          "exit status is 0 even if there are problems or no node responds. To read the "
          "problems yourself, use `clouduler status`."};
}

}  // namespace app
