#include "streams/node/topics/topic_appends.h"

#include <fmt/format.h>

#include <utility>

#include "base/core/encoding/number.h"
#include "base/ports/concurrency.h"
#include "streams/model/record/record_batch.h"
#include "streams/model/record/unpack_batch.h"
#include "streams/model/retention/retention_rules.h"
#include "streams/model/topic.h"

namespace drivers {
namespace {

/// `orders` of `orders/3`; a name without a slash is a topic's, too. Empty: neither.
std::string_view topic_in(std::string_view name) {
  const std::size_t slash = name.find('/');
  if (slash == std::string_view::npos) return name;
  const auto index = core::parse_number<std::int32_t>(name.substr(slash + 1));
  const std::string_view topic = name.substr(0, slash);
  return index && stream::partition_name(topic, *index) == name ? topic : "";
}

ports::Task<stream::FramedBatch> compress_framed(stream::FramedBatch batch,
                                                 stream::Compression compression,
                                                 std::optional<std::size_t> max_batch) {
  auto packed = stream::pack_batch(batch.bytes, compression.codec, compression.level);
  if (packed && (!max_batch || packed->size() <= *max_batch)) batch.bytes = std::move(*packed);
  co_return batch;
}

}  // namespace

stream::TopicRules topic_rules_for(const stream::View& view, const std::string& name) {
  if (view.topics.empty()) return {};  // As nearly everywhere.
  const core::StreamId* id = view.names.find(name);
  const stream::StreamRow* row = id == nullptr ? nullptr : view.find(*id);
  if (row == nullptr) return stream::rules_of(stream::settings_of(view, topic_in(name)));
  return stream::rules_of(stream::topic_settings_of(view, *row));
}

std::optional<durable::Refusal> topic_refusal(const stream::TopicRules& rules, std::size_t bytes) {
  if (rules.max_batch && bytes > *rules.max_batch) {
    return durable::Refusal{413, fmt::format("the append makes a batch of {} bytes, but the "
                                             "max.message.bytes of the stream's topic is {}",
                                             bytes, *rules.max_batch)};
  }
  if (!rules.needs_keys) return std::nullopt;
  return durable::Refusal{400,
                          "the stream's topic has cleanup.policy=compact and requires record keys, "
                          "which HTTP appends do not have"};
}

void keep_to_topic(const stream::View& view, const std::string& name, core::WallMs now,
                   stream::FramedBatch& batch, std::string& invalid_body) {
  if (view.topics.empty() || batch.records == 0 || !invalid_body.empty()) return;
  const stream::TopicRules rules = topic_rules_for(view, name);
  if (auto refusal = topic_refusal(rules, batch.bytes.size())) {
    invalid_body = std::move(refusal->text);
  } else if (rules.stamps) {
    stream::set_append_time(batch.bytes, now);
  }
}

ports::Task<stream::FramedBatch> compress_for_topic(
    stream::FramedBatch batch, stream::TopicRules rules,
    std::optional<ports::asio::any_io_executor> workers) {
  // unpack_batch() needs some free space in its buffer.
  constexpr std::size_t kMaxCompressible = stream::kMostUnpacked - (std::size_t{1} << 20);
  const stream::Compression compression = rules.compression.value_or(stream::Compression());
  if (compression.codec == stream::kNoCodec || batch.records == 0 ||
      batch.bytes.size() > kMaxCompressible) {
    co_return batch;
  }
  auto work = compress_framed(std::move(batch), compression, rules.max_batch);
  if (!workers) co_return co_await std::move(work);
  co_return co_await ports::run_on(*workers, std::move(work));
}

}  // namespace drivers
