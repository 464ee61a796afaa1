#include "streams/cli/cleaner/compaction_client.h"

#include <fmt/format.h>

#include <set>
#include <utility>

#include "base/core/json/json_reader.h"
#include "streams/http/cleaner/compaction_handler.h"

namespace app {
namespace {

using ReplyJson = nlohmann::ordered_json;

std::uint64_t number_field(const ReplyJson& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_number_integer() ? found->get<std::uint64_t>() : 0;
}

std::string text_field(const ReplyJson& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->get<std::string>() : "";
}

bool flag_field(const ReplyJson& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && *found == true;
}

ReplyJson list_field(const ReplyJson& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_array() ? *found : ReplyJson::array();
}

std::string topic_body(const std::string& topic) {
  return ReplyJson{{"topic", topic}}.dump(-1, ' ', false, ReplyJson::error_handler_t::replace);
}

tl::unexpected<core::Error> not_a_compaction_api(const std::string& detail) {
  return core::fail(core::Errc::conflict,
                    fmt::format("unexpected response ({}); check that --admin-endpoint is the "
                                "admin listener of a stream node that supports key compaction",
                                detail));
}

core::Result<ReplyJson> compaction_reply(const adapters::HttpAnswer& answer) {
  ReplyJson body = core::json_or_null<ReplyJson>(answer.body);
  if (answer.status == 200 && body.is_object()) return body;
  std::string why = text_field(body, "message");
  const bool is_unknown_route = answer.status == 404 && !why.starts_with("there is no topic");
  if (answer.status == 200 || is_unknown_route) return not_a_compaction_api(describe(answer));
  if (why.empty()) why = describe(answer);
  return core::fail(answer.status >= 500 ? core::Errc::unavailable : core::Errc::conflict, why);
}

core::Result<TopicCompaction> parse_topic_compaction(const ReplyJson& reply) {
  TopicCompaction status{.topic = text_field(reply, "topic"),
                         .compaction = text_field(reply, "compaction"),
                         .min_lag_ms = number_field(reply, "min_lag_ms"),
                         .applied_index = number_field(reply, "applied_index")};
  for (const ReplyJson& row : list_field(reply, "partitions")) {
    status.partitions.push_back({.owner = number_field(row, "owner"),
                                 .start = number_field(row, "start_offset"),
                                 .fork_offset = number_field(row, "fork_offset"),
                                 .compacted = number_field(row, "compacted_offset"),
                                 .end = number_field(row, "end_offset"),
                                 .stored_bytes = number_field(row, "stored_bytes"),
                                 .backlog_bytes = number_field(row, "backlog_bytes"),
                                 .is_requested = flag_field(row, "requested"),
                                 .is_in_transaction = flag_field(row, "in_transaction")});
  }
  if (status.partitions.empty()) return not_a_compaction_api("it lists no partitions");
  return status;
}

void add_owner_details(TopicCompaction& status, std::uint64_t node, const ReplyJson& reply) {
  status.failures[node] = number_field(reply, "failures");
  for (const ReplyJson& row : list_field(reply, "partitions")) {
    const std::uint64_t index = number_field(row, "partition");
    if (index >= status.partitions.size() || status.partitions[index].owner != node) continue;
    CompactedPartition& partition = status.partitions[index];
    partition.end = number_field(row, "end_offset");
    partition.stored_bytes = number_field(row, "stored_bytes");
    partition.error = text_field(row, "error");
  }
}

}  // namespace

ports::Task<core::Result<ReplyJson>> CompactionClient::call(std::string target, std::string body) {
  const core::HttpMethod method = body.empty() ? core::HttpMethod::get : core::HttpMethod::post;
  HeaderList headers;
  if (!body.empty()) headers.emplace_back("Content-Type", "application/json");
  const auto answer =
      co_await client_.call(method, std::move(target), std::move(headers), std::move(body));
  if (!answer) co_return core::fail(core::Errc::unavailable, answer.error().context);
  co_return compaction_reply(*answer);
}

ports::Task<core::Result<std::vector<std::string>>> CompactionClient::topics() {
  std::vector<std::string> names;
  for (std::string after;;) {
    const std::string target = "/admin/compaction?start_after=" + escaped(after);
    CO_TRY(const ReplyJson page, co_await call(target, ""));
    if (!page.contains("topics")) co_return not_a_compaction_api("it lists no topics");
    for (const ReplyJson& row : list_field(page, "topics")) {
      names.push_back(text_field(row, "topic"));
    }
    const std::string next = text_field(page, "next_start_after");
    if (next <= after) co_return names;
    after = next;
  }
}

ports::Task<core::Result<TopicCompaction>> CompactionClient::status(std::string topic) {
  const std::string query = "?topic=" + escaped(topic);
  const std::string target = "/admin/compaction" + query;
  CO_TRY(const ReplyJson reply, co_await call(target, ""));
  CO_TRY(TopicCompaction status, parse_topic_compaction(reply));
  std::set<std::uint64_t> owners;
  for (const CompactedPartition& partition : status.partitions) owners.insert(partition.owner);
  for (const std::uint64_t node : owners) {
    const std::string path =
        fmt::format("{}{}&node={}", drivers::CompactionOwnerHandler::kPath, query, node);
    const core::Result<ReplyJson> details = co_await call(path, "");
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
  const std::string body = topic ? topic_body(*topic) : R"({"all":true})";
  CO_TRY(const ReplyJson reply, co_await call("/admin/compaction/enable", body));
  if (!flag_field(reply, "done")) co_return not_a_compaction_api("it confirms nothing");
  co_return core::Result<void>{};
}

ports::Task<core::Result<std::uint64_t>> CompactionClient::request(std::string topic) {
  const std::string body = topic_body(topic);
  CO_TRY(const ReplyJson reply, co_await call("/admin/compaction/run", body));
  const std::uint64_t index = number_field(reply, "request_index");
  if (index == 0) co_return not_a_compaction_api("it has no request index");
  co_return index;
}

}  // namespace app
