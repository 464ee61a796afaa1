#pragma once

#include <optional>
#include <string>
#include <utility>

#include "sim/base/timers.h"
#include "sim/streams/stream_access.h"
#include "streams/model/record/record_batch.h"
#include "streams/model/record/record_reader.h"

namespace sim {

constexpr core::NodeId kClient{1000};

/// One client that asks one node, or a cluster, and waits for each answer.
class StreamClient {
 public:
  StreamClient(SimWorld& world, const SimTimers& timers, StreamAccess& asked)
      : world_(world), timers_(timers), asked_(asked) {}

  core::Result<stream::CreateReply> create(const std::string& name,
                                           std::optional<std::uint64_t> ttl_s = std::nullopt) {
    stream::CreateRequest request;
    request.name = name;
    request.config.content_type = "text/plain";
    request.config.ttl_s = ttl_s;
    request.at_ms = timers_.wall_now();
    return world_.run(kClient, asked_.create(std::move(request)));
  }

  stream::AppendRequest request(const std::string& name, const std::string& text,
                                std::optional<stream::ProducerClaim> producer = std::nullopt) {
    const std::string_view value = text;
    stream::AppendRequest append;
    append.name = name;
    append.content_type = "text/plain";
    append.producer = producer;
    append.batch = stream::frame_batch({&value, 1}, 0);
    append.at_ms = timers_.wall_now();
    return append;
  }
  core::Result<stream::AppendReply> append(stream::AppendRequest request) {
    return world_.run(kClient, asked_.append(std::move(request)));
  }
  core::Result<stream::AppendReply> append(const std::string& name, const std::string& text) {
    return append(request(name, text));
  }

  core::Result<stream::ReadReply> read(const std::string& name, core::Offset from = 0) {
    stream::ReadRequest request;
    if (from > 0) request.from = stream::ReadStart::offset;
    request.offset = from;
    request.name = name;
    request.max_bytes = 1u << 20;
    request.at_ms = timers_.wall_now();
    return world_.run(kClient, asked_.read(std::move(request)));
  }

  /// All there is, records separated by spaces; or the status.
  std::string text(const std::string& name) {
    auto reply = read(name);
    if (!reply) return "error: " + reply.error().context;
    if (reply->status != stream::ReadStatus::ok) {
      return "status " + std::to_string(static_cast<int>(reply->status));
    }
    std::string all;
    // A read ends early if a merge deletes one of its objects.
    for (; reply && !reply->slices.empty(); reply = read(name, reply->next)) {
      append_text(*reply, all);
      if (reply->next == reply->facts.tail) break;
    }
    return all;
  }

 private:
  static void append_text(const stream::ReadReply& reply, std::string& all) {
    for (const stream::BatchSlice& slice : reply.slices) {
      for (std::string_view rest = slice.batches.view(); !rest.empty();) {
        const auto header = stream::peek_batch(rest);
        auto reader = stream::RecordReader::open(rest);
        for (stream::Record record; reader->next(record);) {
          if (record.offset < slice.first || record.offset >= slice.end) continue;
          all += std::string(all.empty() ? "" : " ") + std::string(record.value.value_or(""));
        }
        rest.remove_prefix(header->size);
      }
    }
  }

  SimWorld& world_;
  const SimTimers& timers_;
  StreamAccess& asked_;
};

}  // namespace sim
