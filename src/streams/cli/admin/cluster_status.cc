#include "streams/cli/admin/cluster_status.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <span>
#include <utility>

#include "base/cli/client/client_loop.h"
#include "base/drivers/problem_report.h"
#include "base/ports/concurrency.h"
#include "streams/model/health/problem_kinds.h"
#include "streams/protocol/http/date.h"

namespace app {
namespace {

constexpr std::chrono::seconds kStatusTimeout(5);

using NodeStatus = core::Result<admin::Status>;

ports::Task<void> ask_for_status(ports::asio::any_io_executor executor, Endpoints nodes,
                                 std::size_t index, std::span<NodeStatus> statuses) {
  const HttpUrl url = nodes.urls[index];
  nodes.urls.assign(1, url);
  AdminClient client(http_channel(std::move(executor), std::move(nodes)), kStreamAdmin.name);
  const auto ended = co_await ports::first_of(client.get<admin::Status>("/admin/status"),
                                              pause_for(kStatusTimeout));
  const auto* reply = std::get_if<0>(&ended);
  if (reply == nullptr) {
    statuses[index] =
        core::fail(core::Errc::unavailable, fmt::format("no response from {} within {} seconds",
                                                        url.authority(), kStatusTimeout.count()));
  } else if (*reply || reply->error().status == 0) {
    statuses[index] = *reply;
  } else if (reply->error().status == 404) {
    statuses[index] = core::fail(
        reply->error(), url.authority() +
                            " has no status: it runs a release before 0.5, or is not the admin "
                            "listener of a stream node (a container node needs --api)");
  } else {
    statuses[index] = core::fail(reply->error(), url.authority() + ": " + reply->error().context);
  }
}

ports::Task<void> ask_for_statuses(ports::asio::any_io_executor executor, const Endpoints& nodes,
                                   std::size_t from, std::span<NodeStatus> statuses) {
  if (from == statuses.size()) co_return;
  co_await ports::both_of(ask_for_status(executor, nodes, from, statuses),
                          ask_for_statuses(executor, nodes, from + 1, statuses));
}

/// A node's own problem replaces what others report of it, because only that one has the cause.
/// Each problem gets the earliest start that any node has seen.
cluster::Problems all_problems(const std::vector<NodeStatus>& statuses) {
  cluster::Problems all;
  cluster::Problems of_others;
  std::map<std::string, core::WallMs> starts;
  for (const NodeStatus& status : statuses) {
    for (cluster::Problem& one : problems_of(status->condition)) {
      core::WallMs& start = starts.try_emplace(one.id(), one.since_ms).first->second;
      start = std::min(start, one.since_ms);
      (one.subject == std::to_string(status->node) ? all : of_others).push_back(std::move(one));
    }
  }
  append(all, of_others);
  for (cluster::Problem& one : all) one.since_ms = starts.at(one.id());
  return all;
}

NodeStatus merge_statuses(const std::vector<HttpUrl>& urls, std::vector<NodeStatus> statuses,
                          cluster::Severity if_unlisted) {
  // An error from a node explains more than a failed connection does.
  const auto best = std::ranges::max_element(statuses, {}, [](const NodeStatus& one) {
    return one ? 2 : static_cast<int>(one.error().status != 0);
  });
  NodeStatus merged = *best;
  if (!merged) return merged;
  const auto describe = [&](const NodeStatus& one) {
    return fmt::format("{} is in {} ({})",
                       urls.at(static_cast<std::size_t>(&one - statuses.data())).authority(),
                       one->cluster, one->identity);
  };
  std::vector<std::string> errors;
  for (const NodeStatus& status : statuses) {
    if (!status) errors.push_back(status.error().context);
    if (!status || status->identity == merged->identity) continue;
    return core::fail(core::Errc::conflict,
                      fmt::format("--admin-endpoint lists nodes of two clusters: {}, and {}",
                                  describe(*best), describe(status)));
  }
  std::erase_if(statuses, std::logical_not<>());
  cluster::Problems problems = all_problems(statuses);
  std::set<std::uint64_t> missing;
  for (const NodeStatus& status : statuses) {
    for (const admin::NodeOverview& node : status->nodes) {
      if (node.state == "up" || node.state == "draining") missing.insert(node.id);
    }
  }
  for (const NodeStatus& status : statuses) missing.erase(status->node);
  for (const std::uint64_t id : missing) {
    // A URL that fails does not tell which node it is of.
    add(problems, stream::problem::kNoResponse, std::to_string(id),
        errors.empty()
            ? fmt::format("node {} was not asked for the problems that only it can see", id)
            : fmt::format("the problems that only node {} can see are unknown, and these requests "
                          "failed: {}",
                          id, fmt::join(errors, "; ")));
    if (errors.empty()) problems.back().severity = if_unlisted;
  }
  merged->condition = drivers::condition_of(merge_problems(std::move(problems), {}, 0));
  return merged;
}

}  // namespace

cluster::Problems problems_of(const http::Condition& condition) {
  cluster::Problems problems;
  for (const http::Problem& one : condition.problems) {
    problems.push_back({.kind = one.kind,
                        .subject = one.subject,
                        .severity = cluster::severity_named(one.severity.text),
                        .text = one.text,
                        .remedy = one.remedy,
                        .since_ms = durable::parse_rfc3339(one.since.value_or("")).value_or(0)});
  }
  return problems;
}

ports::Task<NodeStatus> stream_cluster_status(ports::asio::any_io_executor executor,
                                              Endpoints nodes, cluster::Severity if_unlisted) {
  std::vector<NodeStatus> statuses(nodes.urls.size());
  co_await ask_for_statuses(std::move(executor), nodes, 0, statuses);
  co_return merge_statuses(nodes.urls, std::move(statuses), if_unlisted);
}

}  // namespace app
