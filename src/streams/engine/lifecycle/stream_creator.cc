#include "streams/engine/lifecycle/stream_creator.h"

#include <algorithm>
#include <utility>

#include "streams/engine/lifecycle/wal_opener.h"
#include "streams/engine/read/batch_search.h"
#include "streams/engine/upload/uploader.h"
#include "streams/model/content_type.h"
#include "streams/model/features.h"
#include "streams/model/record/plain_batch.h"
#include "streams/model/retention/retention_rules.h"

namespace drivers {
namespace {

const char kDefaultType[] = "application/octet-stream";

stream::CreateReply create_refusal(stream::CreateStatus status) {
  stream::CreateReply reply;
  reply.status = status;
  return reply;
}

stream::CreateReply invalid_body(const stream::CreateRequest& request) {
  stream::CreateReply reply = create_refusal(stream::CreateStatus::invalid_body);
  reply.reason = request.invalid_body;
  return reply;
}

stream::CreateReply create_reply(const stream::StreamFacts& facts) {
  stream::CreateReply reply;
  reply.content_type = facts.config.content_type;
  reply.next_offset = facts.tail;
  reply.closed = facts.closed;
  return reply;
}

std::unexpected<core::Error> deleted_during_creation() {
  return core::fail(core::Errc::unavailable, "the stream was deleted while it was being created");
}

bool has_lifetime(const stream::StreamConfig& config) {
  return config.ttl_s.has_value() || !config.expires_at.empty();
}

/// Whether the request matches the existing stream. A fork without a content type or a lifetime
/// inherits that of its source.
bool is_same_config(const stream::CreateRequest& request, const stream::StreamRow& row,
                    const stream::View& view) {
  const stream::StreamConfig& asked = request.config;
  const bool is_fork = request.fork.has_value();
  if (is_fork != row.fork.has_value()) return false;
  if (!(is_fork && asked.content_type.empty())) {
    const std::string& type = asked.content_type.empty() ? kDefaultType : asked.content_type;
    if (!stream::is_same_type(type, row.config.content_type)) return false;
  }
  if (!is_fork || has_lifetime(asked)) {
    if (asked.ttl_s != row.config.ttl_s || asked.expires_at != row.config.expires_at) return false;
  }
  if (!request.retention.empty() && request.retention != stream::retention_of(row).own)
    return false;
  if (!is_fork) return true;
  const core::StreamId* source = view.names.find(request.fork->source);
  if (source == nullptr || *source != row.fork->parent) return false;
  if (request.fork->sub_offset != row.fork->sub_offset) return false;
  return !request.fork->offset || *request.fork->offset == row.fork->requested;
}

/// Returns the first `bytes` of the value of the record at `offset`.
core::Result<std::string> value_prefix(const stream::BatchSlice& slice, core::Offset offset,
                                       std::uint64_t bytes) {
  TRY(const stream::PlainBatch batch, stream::PlainBatch::open(slice.batches.view()));
  stream::RecordReader reader = batch.records();
  for (stream::Record record; reader.next(record);) {
    if (record.offset != offset) continue;
    const std::string_view value = record.value.value_or("");
    if (bytes > value.size())
      return core::fail(core::Errc::limit,
                        "the fork sub-offset is beyond the end of the next append");
    return std::string(value.substr(0, bytes));
  }
  if (reader.ok()) return core::fail(core::Errc::limit, "key compaction removed the record");
  return core::fail(core::Errc::corrupt,
                    "the record batch does not contain record " + std::to_string(offset));
}

/// A batch that begins with `prefix` and goes on with the single value of `content`, if any.
core::Result<stream::FramedBatch> with_prefix(const std::string& prefix,
                                              const stream::FramedBatch& content,
                                              core::WallMs at_ms) {
  std::vector<std::string_view> values{prefix};
  if (content.records > 0) {
    TRY(auto reader, stream::RecordReader::open(content.bytes));
    for (stream::Record record; reader.next(record);) values.push_back(record.value.value_or(""));
  }
  return stream::frame_batch(values, at_ms);
}

}  // namespace

ports::Task<core::Result<stream::CreateReply>> StreamCreator::create(
    stream::CreateRequest request) {
  if (context_.is_stopping) co_return shutting_down();
  if (!request.retention.empty()) {
    const auto able = context_.view()->nodes.cluster.require(stream::feature::kStreamRetention);
    if (!able) {
      stream::CreateReply refusal = create_refusal(stream::CreateStatus::needs_upgrade);
      refusal.reason = able.error().context;
      co_return refusal;
    }
  }
  const std::string name = request.name;
  while (creations_.names.contains(name)) co_await creations_.ended.wait();
  creations_.names.insert(name);
  const bool has_content = request.content.records > 0;
  auto reply = co_await create_alone(std::move(request));
  creations_.names.erase(name);
  creations_.ended.notify_all();
  if (!reply) co_return reply;
  // The append of the content has carried the stream's creation into the WAL.
  const bool is_new = reply->status == stream::CreateStatus::created;
  if (reply->status == stream::CreateStatus::existed || (is_new && !has_content)) {
    CO_TRY_VOID(co_await context_.make_durable());
  }
  co_return reply;
}

/// Whether the creation is unfinished unless an append that is under way succeeds.
bool StreamCreator::awaits_its_first(const FoundStream& found) {
  const ActiveStream* stream = context_.active.find(found.id);
  if (!found.row->awaits_content || stream == nullptr) return false;
  const core::Offset first = found.row->fork ? found.row->fork->offset : 0;
  return stream->durable == first && stream->completed() < stream->submitted;
}

ports::Task<core::Result<stream::CreateReply>> StreamCreator::create_alone(
    stream::CreateRequest request) {
  for (;;) {
    // After a takeover, another node may have deleted a stream that this view still has.
    CO_TRY_VOID(co_await queue_.confirm_ownership());
    CO_TRY(const std::optional<FoundStream> found, co_await finder_.look_up(request.name));
    if (found) {
      if (found->row->deleted) co_return create_refusal(stream::CreateStatus::conflict);
      if (awaits_its_first(*found)) {
        CO_TRY_VOID(co_await queue_.settled(found->id));
        continue;
      }
      co_return co_await answer_existing(*found, std::move(request));
    }
    if (!request.invalid_body.empty()) co_return invalid_body(request);
    // Without a time in the command log, the next start would trust any clock (P16).
    if (has_lifetime(request.config) && context_.told_ms() == 0)
      CO_TRY_VOID(co_await record_time(context_));
    stream::CreateStream command;
    command.life = context_.life;
    command.name = request.name;
    command.config = request.config;
    command.retention = request.retention;
    command.at_ms = context_.now().date_ms();
    stream::FramedBatch content = request.content;
    if (request.fork) {
      const auto status = co_await resolve_fork(request, command, content);
      if (!status && status.error().code == core::Errc::not_found) continue;  // Source deleted.
      if (!status) co_return std::unexpected<core::Error>(status.error());
      if (*status != stream::CreateStatus::created) co_return create_refusal(*status);
    } else if (const stream::Route route = stream::route_creation(*context_.view(), context_.life,
                                                                  nullptr, request.is_placed);
               route.kind == stream::RouteKind::elsewhere) {
      co_return core::redirect(route.address);
    }
    if (command.config.content_type.empty()) command.config.content_type = kDefaultType;
    command.awaits_content = content.records > 0;
    command.closed = request.closed && !command.awaits_content;

    const stream::Command proposal = command;
    CO_TRY(const cmdlog::Outcome outcome, co_await context_.ports.proposer.propose(proposal));
    // `redundant`: another request created the same stream first, perhaps on another node.
    if (outcome.verdict == cmdlog::Verdict::exists ||
        outcome.verdict == cmdlog::Verdict::redundant) {
      continue;
    }
    if (outcome.verdict == cmdlog::Verdict::not_found) {
      co_return create_refusal(stream::CreateStatus::source_not_found);
    }
    if (!outcome.holds()) {
      co_return command_rejected(core::Errc::fenced, "create the stream", outcome.verdict);
    }
    const core::StreamId id{outcome.value};
    co_return co_await finish_creation(id, std::move(content), request.closed, request.at_ms);
  }
}

/// Appends the stream's initial content.
ports::Task<core::Result<stream::CreateReply>> StreamCreator::finish_creation(
    core::StreamId id, stream::FramedBatch content, bool closed, core::WallMs at_ms) {
  stream::ViewPtr view = context_.view();
  const stream::StreamRow* row = view->find(id);
  if (row == nullptr) co_return deleted_during_creation();
  const core::PlausibleTime now = context_.now();
  context_.expiry.watch(id, *row, now);
  context_.expiry.touch(id, *row, now);
  if (content.records > 0) {
    stream::AppendRequest append;
    append.content_type = row->config.content_type;
    append.batch = std::move(content);
    append.close = closed;
    append.at_ms = at_ms;
    CO_TRY(const stream::AppendReply appended,
           co_await appender_.append(std::move(append), nullptr, id));
    if (appended.status != stream::AppendStatus::appended) {
      co_return core::fail(core::Errc::unavailable,
                           "another request changed the stream while it was being created");
    }
    view = context_.view();
    row = view->find(id);
    if (row == nullptr) co_return deleted_during_creation();
  }
  const FoundStream created{id, row, view};
  co_return create_reply(stream_facts(context_, created));
}

ports::Task<core::Result<stream::CreateReply>> StreamCreator::answer_existing(
    FoundStream found, stream::CreateRequest request) {
  const stream::ViewPtr view = context_.view();
  if (!is_same_config(request, *found.row, *view)) {
    co_return create_refusal(stream::CreateStatus::conflict);
  }
  const ActiveStream& stream = context_.active.get(found.id, *found.row);
  const core::Offset first = found.row->fork ? found.row->fork->offset : 0;
  const bool is_unfinished = found.row->awaits_content && stream.assigned == first &&
                             !stream.assigned_end && !stream.damage;
  if (is_unfinished && !request.invalid_body.empty()) co_return invalid_body(request);
  if (is_unfinished) {
    // The node crashed between creating the stream and writing its content. The creation was never
    // acknowledged, and this retry has the content.
    stream::FramedBatch content = request.content;
    if (request.fork) {
      CO_TRY(const stream::CreateStatus status,
             co_await add_fork_prefix(*found.row->fork, found.row->config, request.at_ms, content));
      if (status != stream::CreateStatus::created) co_return create_refusal(status);
    }
    if (content.records > 0) {
      co_return co_await finish_creation(found.id, std::move(content), request.closed,
                                         request.at_ms);
    }
  }
  stream::CreateReply reply = create_reply(stream_facts(context_, found));
  reply.status = request.closed == reply.closed ? stream::CreateStatus::existed
                                                : stream::CreateStatus::conflict;
  co_return reply;
}

/// Fills in the settings and content that a fork inherits. Any status but `created` is a refusal.
ports::Task<core::Result<stream::CreateStatus>> StreamCreator::resolve_fork(
    const stream::CreateRequest& request, stream::CreateStream& command,
    stream::FramedBatch& content) {
  CO_TRY(const std::optional<FoundStream> source, co_await finder_.look_up(request.fork->source));
  if (!source) co_return stream::CreateStatus::source_not_found;
  if (source->row->deleted) co_return stream::CreateStatus::source_deleted;
  const stream::StreamConfig& inherited = source->row->config;
  if (command.config.content_type.empty()) {
    command.config.content_type = inherited.content_type;
  } else if (!stream::is_same_type(command.config.content_type, inherited.content_type)) {
    co_return stream::CreateStatus::source_type_differs;
  }
  if (!has_lifetime(command.config)) {
    command.config.ttl_s = inherited.ttl_s;
    command.config.expires_at = inherited.expires_at;
    command.config.expires_at_ms = inherited.expires_at_ms;
  }
  const stream::StreamFacts facts = stream_facts(context_, *source);
  stream::ForkPoint point;
  point.parent = source->id;
  point.offset = point.requested = request.fork->offset.value_or(facts.tail);
  if (request.fork->from_start) point.offset = point.requested = facts.start;
  point.explicit_offset = request.fork->offset.has_value();
  point.sub_offset = request.fork->sub_offset;
  if (point.offset > facts.tail) co_return stream::CreateStatus::bad_fork_offset;
  if (point.offset < facts.start) co_return stream::CreateStatus::fork_offset_trimmed;
  CO_TRY(const stream::CreateStatus status,
         co_await place_sub_offset(point, command.config, facts.tail));
  if (status != stream::CreateStatus::created) co_return status;
  // After a transfer, the fork can read its parent only from data objects (P21).
  if (context_.options.is_log_shared)
    CO_TRY_VOID(co_await uploader_.store_up_to(point.parent, point.offset));
  command.fork = point;
  // The source may be trimmed before the request is repeated.
  if (request.fork->from_start && point.sub_offset == 0) command.fork->requested = 0;
  co_return co_await add_fork_prefix(point, command.config, request.at_ms, content);
}

/// In a JSON stream, a sub-offset counts messages. It moves the fork point within the next append.
ports::Task<core::Result<stream::CreateStatus>> StreamCreator::place_sub_offset(
    stream::ForkPoint& point, stream::StreamConfig config, core::Offset tail) {
  if (point.sub_offset == 0) co_return stream::CreateStatus::created;
  if (point.requested == tail) co_return stream::CreateStatus::bad_sub_offset;
  if (!stream::is_json(config.content_type)) co_return stream::CreateStatus::created;
  CO_TRY(const auto slices,
         co_await read_batches(context_, point.parent, point.requested, tail, 1));
  std::string_view rest = slices.front().batches.view();
  while (!rest.empty()) {
    CO_TRY(const stream::BatchHeader batch, stream::peek_batch(rest));
    rest.remove_prefix(batch.size);
    if (batch.end <= point.requested) continue;
    // The inherited records may end inside a batch of the parent.
    const core::Offset end = std::min(batch.end, slices.front().end);
    if (point.sub_offset > end - point.requested) break;
    point.offset = point.requested + point.sub_offset;
    co_return stream::CreateStatus::created;
  }
  co_return stream::CreateStatus::bad_sub_offset;
}

/// In a byte stream, a sub-offset counts bytes. The fork begins with a copy of that many bytes of
/// the source's next record.
ports::Task<core::Result<stream::CreateStatus>> StreamCreator::add_fork_prefix(
    stream::ForkPoint point, stream::StreamConfig config, core::WallMs at_ms,
    stream::FramedBatch& content) {
  if (point.sub_offset == 0 || stream::is_json(config.content_type)) {
    co_return stream::CreateStatus::created;
  }
  CO_TRY(const auto slices,
         co_await read_batches(context_, point.parent, point.requested, point.requested + 1, 1));
  std::string_view rest = slices.front().batches.view();
  for (;;) {
    CO_TRY(const stream::BatchHeader batch, stream::peek_batch(rest));
    if (batch.end > point.requested) {
      stream::BatchSlice slice{core::Bytes(std::string(rest.substr(0, batch.size))),
                               point.requested, point.requested + 1};
      auto prefix = value_prefix(slice, point.requested, point.sub_offset);
      if (!prefix && prefix.error().code == core::Errc::limit) {
        co_return stream::CreateStatus::bad_sub_offset;
      }
      if (!prefix) co_return std::unexpected<core::Error>(prefix.error());
      CO_TRY(content, with_prefix(*prefix, content, at_ms));
      co_return stream::CreateStatus::created;
    }
    rest.remove_prefix(batch.size);
  }
}

}  // namespace drivers
