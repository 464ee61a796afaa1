#include "streams/cli/cleaner/compaction_client.h"

#include <fmt/format.h>

#include <set>
#include <utility>

namespace app {
namespace {

TopicCompaction parse_topic_compaction(const ApiJson& reply) {
  TopicCompaction status{.topic = json_field::text(reply, "topic"),
                         .compaction = json_field::text(reply, "compaction"),
                         .min_lag_ms = json_field::number(reply, "min_lag_ms"),
                         .applied_index = json_field::number(reply, "applied_index")};
  for (const ApiJson& row : json_field::list(reply, "partitions")) {
    status.partitions.push_back({.owner = json_field::number(row, "owner"),
                                 .start = json_field::number(row, "start_offset"),
                                 .fork_offset = json_field::number(row, "fork_offset"),
                                 .compacted = json_field::number(row, "compacted_offset"),
                                 .end = json_field::number(row, "end_offset"),
                                 .stored_bytes = json_field::number(row, "stored_bytes"),
                                 .backlog_bytes = json_field::number(row, "backlog_bytes"),
                                 .is_requested = json_field::flag(row, "requested"),
                                 .is_in_transaction = json_field::flag(row, "in_transaction")});
  }
  return status;
}

void add_owner_details(TopicCompaction& status, std::uint64_t node, const ApiJson& reply) {
  status.failures[node] = json_field::number(reply, "failures");
  for (const ApiJson& row : json_field::list(reply, "partitions")) {
    const std::uint64_t index = json_field::number(row, "partition");
    if (index >= status.partitions.size() || status.partitions[index].owner != node) continue;
    CompactedPartition& partition = status.partitions[index];
    partition.end = json_field::number(row, "end_offset");
    partition.stored_bytes = json_field::number(row, "stored_bytes");
    partition.error = json_field::text(row, "error");
  }
}

}  // namespace

ports::Task<core::Result<std::vector<std::string>>> CompactionClient::topics() {
  std::vector<std::string> names;
  for (std::string after;;) {
    const std::string target = "/admin/compaction?start_after=" + escaped(after);
    auto response = co_await client_.get(target);
    if (!response && response.error().status == 404)
      co_return client_.unsupported(response.error().problem());
    CO_TRY(const ApiJson page, std::move(response));
    if (!page.contains("topics")) co_return client_.unsupported("the response lists no topics");
    for (const ApiJson& row : json_field::list(page, "topics")) {
      names.push_back(json_field::text(row, "topic"));
    }
    const std::string next = json_field::text(page, "next_start_after");
    if (next <= after) co_return names;
    after = next;
  }
}

ports::Task<core::Result<TopicCompaction>> CompactionClient::status(std::string topic) {
  const std::string query = "?topic=" + escaped(topic);
  const std::string target = "/admin/compaction" + query;
  const auto reply = co_await client_.get(target);
  // Either the topic or the route does not exist. The list fails only in the second case.
  if (!reply && reply.error().status == 404) CO_TRY_VOID(co_await topics());
  if (!reply) co_return tl::unexpected(reply.error());
  TopicCompaction status = parse_topic_compaction(*reply);
  if (status.partitions.empty()) co_return client_.unsupported("the response lists no partitions");
  std::set<std::uint64_t> owners;
  for (const CompactedPartition& partition : status.partitions) owners.insert(partition.owner);
  for (const std::uint64_t node : owners) {
    const std::string path = fmt::format("/v1/stream/__ds/compaction{}&node={}", query, node);
    const core::Result<ApiJson> details = co_await client_.get(path);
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
  ApiJson body;
  if (topic) body["topic"] = *topic;
  if (!topic) body["all"] = true;
  CO_TRY(const ApiJson reply, co_await client_.post("/admin/compaction/enable", body));
  if (!json_field::flag(reply, "done"))
    co_return client_.unsupported("the response confirms nothing");
  co_return core::Result<void>{};
}

ports::Task<core::Result<std::uint64_t>> CompactionClient::request(std::string topic) {
  const ApiJson body{{"topic", topic}};
  CO_TRY(const ApiJson reply, co_await client_.post("/admin/compaction/run", body));
  const std::uint64_t index = json_field::number(reply, "request_index");
  if (index == 0) co_return client_.unsupported("the response has no request index");
  co_return index;
}

}  // namespace app
