#include <optional>
#include <string>

#include "streams/http/cleaner/compaction_control.h"
#include "streams/http/cleaner/compaction_status.h"
#include "streams/http/routes/admin_sections.h"
#include "streams/node/node.h"

namespace drivers {
namespace {

constexpr std::size_t kMaxCompactionBody = 2'048;  // Fits the longest topic name, escaped.

JsonTask get_compaction(AdminParts& parts, JsonRequest& request) {
  Engine& engine = *parts.node->engine();
  const auto query = http::Query::parse(request.query);
  if (!query) co_return core::fail(core::Errc::invalid, query.error().text);
  const auto topic = query->single("topic");
  if (!topic) co_return core::fail(core::Errc::invalid, topic.error().text);
  if (*topic) co_return co_await topic_compaction_status(engine, **topic);
  const auto page = durable::parse_list(request.query);
  if (!page) co_return core::fail(core::Errc::invalid, page.error().text);
  co_return co_await list_compacted_topics(engine, *page);
}

/// Returns the topic if it is the only field.
std::optional<std::string> topic_in_body(const AdminJson& body) {
  const auto topic = body.find("topic");
  if (body.size() != 1 || topic == body.end() || !topic->is_string()) return std::nullopt;
  return topic->get<std::string>();
}

JsonTask post_enable(AdminParts& parts, JsonRequest& request) {
  Engine& engine = *parts.node->engine();
  const std::optional<std::string> topic = topic_in_body(request.body);
  const AdminJson all{{"all", true}};
  if (!topic && request.body != all) co_return body_must_be(R"({"topic":NAME} or {"all":true})");
  co_return done_json(co_await enable_compaction(engine, topic));
}

JsonTask post_run(AdminParts& parts, JsonRequest& request) {
  Engine& engine = *parts.node->engine();
  const std::optional<std::string> topic = topic_in_body(request.body);
  if (!topic) co_return body_must_be(R"({"topic":NAME})");
  CO_TRY(const std::uint64_t index, co_await request_compaction(engine, *topic));
  AdminJson reply{{"request_index", index}};
  co_return reply;
}

}  // namespace

AdminSection compaction_section() {
  // clang-format off
  return {"Key compaction", {
    {http::kRead, "/admin/compaction", http::kViewer, http::kNoBody, get_compaction,
     "Lists the topics whose `cleanup.policy` includes `compact`, paged like a stream listing. "
     "With `topic`, returns that topic with its `partitions` and `applied_index`.",
     {.query = "{topic?:str, prefix?:str, start_after?:str, limit?:1..10000}",
      .response = R"({available:bool, enabled_for_all:bool, topics:[TopicCompaction],
        next_start_after?:str}|TopicCompaction)"}},
    {http::kPost, "/admin/compaction/enable", http::kOperator, kMaxCompactionBody, post_enable,
     "Enables compaction for topics from before format level 9. They lose their superseded "
     "records permanently.",
     {.request = "{topic:str}|{all:bool}", .response = "{done:bool}"}},
    {http::kPost, "/admin/compaction/run", http::kOperator, kMaxCompactionBody, post_run,
     "Compacts a topic now. The run has finished when `requested` is false at an `applied_index` "
     "of at least `request_index`. Returns 409 for a topic that is `not_enabled`.",
     {.request = "{topic:str}", .response = "{request_index:int}"}},
  }};
  // clang-format on
}

}  // namespace drivers
