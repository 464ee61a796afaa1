#include "streams/cli/admin/problem_list.h"

#include <fmt/format.h>

#include <chrono>
#include <set>
#include <span>
#include <utility>

#include "base/cli/client/admin_call.h"
#include "base/cli/client/client_loop.h"
#include "base/http/problem_list.h"
#include "base/ports/concurrency.h"
#include "streams/cli/stream_commands.h"
#include "streams/model/health/problem_kinds.h"
#include "streams/protocol/admin/status.h"

namespace app {
namespace {

constexpr std::chrono::seconds kStatusTimeout(5);
constexpr std::size_t kMaxListedTextBytes = 300;

struct CollectedStatus {
  cluster::Problems problems;
  std::set<std::uint64_t> up;
  std::set<std::uint64_t> responded;
  core::Error error{core::Errc::unavailable, "no response within 5 seconds"};
};

ports::Task<void> collect_status(AdminCall& call, HttpUrl url, CollectedStatus& all) {
  Endpoints node = call.nodes;
  node.urls.assign(1, url);
  AdminClient client(http_channel(call.executor, std::move(node)), kStreamAdmin.name);
  const auto ended = co_await ports::first_of(client.get<admin::Status>("/admin/status"),
                                              pause_for(kStatusTimeout));
  const auto* reply = std::get_if<0>(&ended);
  if (reply != nullptr && !*reply && all.error.status == 0) all.error = reply->error();
  if (reply == nullptr || !*reply) co_return;
  const admin::Status& status = **reply;
  all.responded.insert(status.node);
  for (const admin::NodeOverview& other : status.nodes) {
    if (other.state == "up" || other.state == "draining") all.up.insert(other.id);
  }
  for (const http::Problem& one : status.condition.problems) {
    all.problems.push_back({.kind = one.kind,
                            .subject = one.subject,
                            .severity = cluster::severity_named(one.severity.text),
                            .text = one.text,
                            .remedy = one.remedy});
  }
}

ports::Task<void> collect_statuses(AdminCall& call, std::span<const HttpUrl> urls,
                                   CollectedStatus& all) {
  if (urls.empty()) co_return;
  co_await ports::both_of(collect_status(call, urls.front(), all),
                          collect_statuses(call, urls.subspan(1), all));
}

AdminTask report_problems(AdminCall& call) {
  CollectedStatus all;
  co_await collect_statuses(call, call.nodes.urls, all);
  for (const std::uint64_t id : all.up) {
    if (all.responded.contains(id)) continue;
    all.problems.push_back(
        make_problem(stream::problem::kNoResponse, std::to_string(id),
                     fmt::format("node {} did not return the problems that only it can see", id)));
  }
  if (all.responded.empty()) {
    all.problems.push_back(make_problem(stream::problem::kClusterUnreachable, "",
                                        "no stream node returned a status: " + all.error.context));
    // A node that refuses this request may well serve its clients.
    if (all.error.status != 0) all.problems.back().severity = cluster::Severity::unknown;
  }
  co_return finish(call.command, print(problem_list_line(merge_problems(all.problems, {}, 0))));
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
        .remedy = std::string("run `clouduler status` for each stream node")};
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
