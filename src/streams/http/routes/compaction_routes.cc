#include <optional>
#include <utility>
#include <variant>

#include "streams/http/cleaner/compaction_control.h"
#include "streams/http/cleaner/compaction_status.h"
#include "streams/http/routes/admin_sections.h"
#include "streams/node/node.h"

namespace drivers {
namespace {

constexpr std::size_t kMaxCompactionBody = 2'048;  // Fits the longest topic name, escaped.

using TopicsOrTopic = std::variant<admin::CompactedTopicPage, admin::TopicCompaction>;

ports::Task<core::Result<TopicsOrTopic>> get_compaction(AdminParts& parts,
                                                        const JsonRequest& request) {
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

ports::Task<core::Result<void>> post_enable(AdminParts& parts,
                                            admin::EnableCompactionRequest body) {
  if (body.topic ? body.all.has_value() : body.all != true) {
    co_return body_must_be(R"({"topic":NAME} or {"all":true})");
  }
  co_return co_await enable_compaction(*parts.node->engine(), body.topic);
}

ports::Task<core::Result<admin::RequestedCompaction>> post_run(AdminParts& parts,
                                                               admin::CompactionRequest body) {
  CO_TRY(const std::uint64_t index, co_await request_compaction(*parts.node->engine(), body.topic));
  co_return admin::RequestedCompaction{.request_index = index};
}

}  // namespace

AdminSection compaction_section() {
  // clang-format off
  return {"Key compaction", {
    {http::kRead, "/admin/compaction", http::kViewer, http::kNoBody, typed<get_compaction>(),
     "Lists the topics whose `cleanup.policy` includes `compact`, paged like a stream listing. "
     "With `topic`, returns that topic with its `partitions` and `applied_index`.",
     {.query = "{topic?:str, prefix?:str, start_after?:str, limit?:1..10000}"}},
    {http::kPost, "/admin/compaction/enable", http::kOperator, kMaxCompactionBody,
     typed<post_enable>(),
     "Enables compaction for topics from before format level 9. They lose their superseded "
     "records permanently."},
    {http::kPost, "/admin/compaction/run", http::kOperator, kMaxCompactionBody, typed<post_run>(),
     "Compacts a topic now. The run has finished when `requested` is false at an `applied_index` "
     "of at least `request_index`. Returns 409 for a topic that is `not_enabled`."},
  }};
  // clang-format on
}

}  // namespace drivers
