#pragma once

#include <cstdint>
#include <string_view>

#include "base/core/ids.h"
#include "streams/model/producer/producer_table.h"
#include "streams/model/request.h"

namespace stream {

/// Of a batch: what it has to do with transactions, by the command log.
enum class Standing : std::uint8_t {
  none,      // Nothing, or it is of one that this stream has a part in.
  outsider,  // Of one that this stream has no part in, or that is decided.
  fenced,    // Its producer has a newer epoch.
};

/// What the outcome of an append depends on: the stream as of the last offset that was assigned,
/// durable or not. Pointers are to be valid during the call.
struct AppendFacts {
  std::string_view content_type;
  core::Offset tail = 0;
  const StreamEnd* ended = nullptr;          // Null: open.
  const ProducerTable* producers = nullptr;  // Null: nobody appended.
  core::WallMs producers_since_ms = 0;       // Who did not append since then is forgotten.
  core::WallMs losses_since_ms = 0;          // Producers lost before then would be forgotten.
  bool deleted = false;                      // Soft-deleted.
  Standing standing = Standing::none;
  core::StreamId id{};
  /// Producer state of this time or earlier may cover records that were lost with a WAL. 0: none.
  core::WallMs unreliable_until_ms = 0;
};

enum class AppendAction : std::uint8_t {
  answer,  // Write nothing. The answer may speak of writes that are not durable yet
           // (duplicate, closed): it must not overtake them.
  append,
  append_close,  // Append, and the stream ends with it.
  close,         // The stream ends at its tail; no content.
};

struct AppendDecision {
  AppendAction action = AppendAction::answer;
  AppendReply reply;  // What to answer once the action is durable.
  bool operator==(const AppendDecision&) const = default;
};

/// Judges an append to an existing stream, in the order that the Durable Streams protocol lays
/// down: deleted, ended, content type, producer, expected offset, Stream-Seq, body. Changes
/// nothing.
AppendDecision check_append(const AppendFacts& facts, const AppendRequest& request);

}  // namespace stream
