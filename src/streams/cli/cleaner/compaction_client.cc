#include "streams/cli/cleaner/compaction_client.h"

#include <fmt/format.h>

#include <set>
#include <utility>

namespace app {
namespace {

void add_owner_details(CompactionStatus& status, std::uint64_t node,
                       const admin::OwnerCompaction& details) {
  status.failures[node] = details.failures;
  for (const admin::OwnedPartition& owned : details.partitions) {
    const std::uint64_t index = owned.partition;
    if (index >= status.partitions.size() || status.partitions[index].owner != node) continue;
    status.partitions[index].end_offset = owned.end_offset;
    status.partitions[index].stored_bytes = owned.stored_bytes;
    if (owned.error) status.errors[index] = *owned.error;
  }
}

}  // namespace

ports::Task<core::Result<std::vector<std::string>>> CompactionClient::topics() {
  std::vector<std::string> names;
  for (std::string after;;) {
    const std::string target = "/admin/compaction?start_after=" + escaped(after);
    auto response = co_await client_.get<admin::CompactedTopicPage>(target);
    if (!response && response.error().status == 404)
      co_return client_.unsupported(response.error().problem());
    CO_TRY(const auto page, std::move(response));
    for (const admin::TopicCompaction& row : page.topics) names.push_back(row.topic);
    if (page.next_start_after <= after) co_return names;
    after = page.next_start_after;
  }
}

ports::Task<core::Result<CompactionStatus>> CompactionClient::status(std::string topic) {
  const std::string query = "?topic=" + escaped(topic);
  const std::string target = "/admin/compaction" + query;
  const auto reply = co_await client_.get<admin::TopicCompaction>(target);
  // Either the topic or the route does not exist. The list fails only in the second case.
  if (!reply && reply.error().status == 404) CO_TRY_VOID(co_await topics());
  if (!reply) co_return std::unexpected(reply.error());
  CompactionStatus status{*reply};
  if (status.partitions.empty()) co_return client_.unsupported("the response lists no partitions");
  std::set<std::uint64_t> owners;
  for (const auto& partition : status.partitions) owners.insert(partition.owner);
  for (const std::uint64_t node : owners) {
    const std::string path = fmt::format("/v1/stream/__ds/compaction{}&node={}", query, node);
    const auto details = co_await client_.get<admin::OwnerCompaction>(path);
    if (details) {
      add_owner_details(status, node, *details);
    } else {
      status.warnings.push_back(
          fmt::format("no details from node {}: {}", node, details.error().context));
    }
  }
  co_return status;
}

ports::Task<core::Result<void>> CompactionClient::enable(std::optional<std::string> topic) {
  admin::EnableCompactionRequest request{.topic = topic};
  if (!topic) request.all = true;
  CO_TRY_VOID(co_await client_.post<http::Done>("/admin/compaction/enable", request));
  co_return core::Result<void>{};
}

ports::Task<core::Result<std::uint64_t>> CompactionClient::request(std::string topic) {
  const admin::CompactionRequest body{.topic = topic};
  CO_TRY(const auto reply,
         co_await client_.post<admin::RequestedCompaction>("/admin/compaction/run", body));
  co_return reply.request_index;
}

}  // namespace app
