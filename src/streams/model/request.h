#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "base/core/bytes.h"
#include "base/core/ids.h"
#include "base/core/time.h"
#include "streams/model/producer/producer.h"
#include "streams/model/state/command.h"

namespace stream {

// What the protocols ask of the engine and what it answers, free of any wire format. Requests that
// the engine could carry out but must refuse come back as a status with its companions; failures of
// the node (disk full, fenced, corrupt data) come back as core::Error.

/// A batch of records, framed by the network thread: RecordBatch v2 with base offset 0,
/// checksummed.
struct FramedBatch {
  std::string bytes;  // Empty: no records.
  std::uint32_t records = 0;
  bool operator==(const FramedBatch&) const = default;
};

enum class AppendStatus : std::uint8_t {
  appended,
  duplicate,  // The producer sent this before: acknowledged again, nothing written.
  closed,     // Just closed without content, or was closed already (close-only is idempotent).
  not_found,
  deleted,          // Soft-deleted: only forks still read it.
  already_closed,   // Refused: the stream has ended.
  wrong_type,       // Refused: content type differs.
  stale_epoch,      // Refused: the producer has a newer epoch (`producer_epoch`).
  bad_epoch_start,  // Refused: a new epoch must begin at sequence 0.
  gap,              // Refused: `expected_sequence` comes next.
  stale_seq,        // Refused: Stream-Seq is not greater than the last.
  wrong_offset,     // Refused: the tail is not the expected offset.
  invalid_body,     // Refused: see AppendRequest::invalid_body.
  producer_lost,    // Refused: what was known of this producer, or of Stream-Seq, was lost, so this
                    // may be a repeat. The first request of an epoch that expects the tail is none.
  not_in_transaction,  // Refused: of a transaction that this stream has no part in, or no longer.
  wrong_version,       // Refused: the stream is not at the expected version.
};

/// Changes with every append and with a new stream of the same name. No stream has the ID 0.
struct StreamVersion {
  core::StreamId id{};
  core::Offset tail = 0;
  bool operator==(const StreamVersion&) const = default;
};

struct AppendRequest {
  std::string name;
  FramedBatch batch;
  std::string content_type;  // As given; compared by normalized_type().
  std::optional<ProducerClaim> producer;
  /// Of a Kafka producer, whose sequences count records: that of the batch's first one;
  /// `producer->sequence` is that of its last.
  std::optional<std::uint64_t> first_sequence{};
  std::optional<std::string> stream_seq;  // Compared byte-wise; per stream.
  std::optional<core::Offset> expected_offset;
  bool close = false;
  std::string invalid_body;  // Why the body is no good; judged after all the rest.
  core::WallMs at_ms = 0;
  std::optional<StreamVersion> expected_version{};
  bool expects_readers = false;  // See ports::Wal::expect_readers().
};

struct AppendReply {
  AppendStatus status = AppendStatus::appended;
  core::Offset next_offset = 0;  // Tail after (or despite) this request.
  bool closed = false;           // The stream has ended.
  std::uint64_t producer_epoch = 0;
  std::uint64_t producer_sequence = 0;  // Highest accepted one.
  std::uint64_t expected_sequence = 0;
  std::optional<core::Offset> duplicate_base{};  // Where a Kafka producer's repeat lies, if known.
  bool operator==(const AppendReply&) const = default;
};

enum class CreateStatus : std::uint8_t {
  created,
  existed,   // The same config: nothing was done.
  conflict,  // Another config, or the name is soft-deleted.
  source_not_found,
  source_deleted,  // Fork of a soft-deleted stream.
  source_type_differs,
  bad_fork_offset,      // Beyond the source's tail.
  fork_offset_trimmed,  // Before the source's first record.
  bad_sub_offset,       // Overshoots the next append, or there is none.
  invalid_body,         // See CreateRequest::invalid_body.
  needs_upgrade,        // The cluster's format level is too low; see CreateReply::reason.
};

struct ForkRequest {
  std::string source;                  // Stream name.
  std::optional<core::Offset> offset;  // None: the source's tail.
  bool from_start = false;             // The source's first record; `offset` is 0.
  std::uint64_t sub_offset = 0;        // Bytes, or messages of a JSON stream, past it.
};

struct CreateRequest {
  std::string name;
  StreamConfig config;  // content_type empty: the source's, or octet-stream.
  std::optional<ForkRequest> fork;
  bool closed = false;
  bool is_placed = false;  // Another node chose this one as the owner and redirected the client.
  FramedBatch content;
  std::string invalid_body;  // Why the content is no good; judged only if the stream is made.
  core::WallMs at_ms = 0;
  Retention retention{};
};

struct CreateReply {
  CreateStatus status = CreateStatus::created;
  std::string content_type;
  core::Offset next_offset = 0;
  bool closed = false;
  std::string reason{};  // Of invalid_body and needs_upgrade.
};

/// What one may know of a stream without reading it.
struct StreamFacts {
  core::StreamId id{};
  StreamConfig config;
  core::Offset start = 0;
  core::Offset tail = 0;  // Durable end: everything before it is acknowledged and readable.
  bool closed = false;
  bool deleted = false;  // Soft-deleted.
  bool damaged = false;  // What follows `tail` is lost to damage: the tail is not the end.
  /// Key compaction has removed records `revision` times, all of them before `compacted_end`.
  std::uint64_t revision = 0;
  core::Offset compacted_end = 0;
  std::uint64_t timeline = 0;  // See timeline_of().
  Retention retention{};       // The limits that apply. Only StreamService::facts() sets them.
};

enum class ReadStart : std::uint8_t {
  offset,
  beginning,
  now,
  last,   // The request's `offset` is a number of offsets before the tail.
  since,  // The request's `offset` is a time in milliseconds: the first record that is as new.
};

struct ReadRequest {
  std::string name;
  ReadStart from = ReadStart::beginning;
  core::Offset offset = 0;
  std::size_t max_bytes = 0;  // Stop after about so many bytes; at least one batch is returned.
  core::WallMs at_ms = 0;     // Restarts a sliding TTL.
  /// Replaces `max_bytes` while the node takes appends, which wait for each read. 0: nothing does.
  std::size_t busy_bytes = 0;
};

enum class ReadStatus : std::uint8_t {
  ok,
  not_found,
  deleted,      // Soft-deleted.
  trimmed,      // Before the earliest retained record (`facts.start`).
  beyond_tail,  // After the tail: no offset of this stream.
  lost,         // The records from `start` to before `next` were abandoned with their object.
};

/// Records [first, end) of stored batches, with the batches around them.
struct BatchSlice {
  core::Bytes batches;     // A run of one or more whole RecordBatch v2, consecutive offsets.
  core::Offset first = 0;  // First record wanted; may lie inside the first batch.
  core::Offset end = 0;    // One past the last record wanted; may lie inside the last batch.
};

struct ReadReply {
  ReadStatus status = ReadStatus::ok;
  StreamFacts facts;
  core::Offset start = 0;  // Where the returned records begin...
  core::Offset next = 0;   // ...and the offset to go on from.
  std::vector<BatchSlice> slices;
  std::optional<core::Offset> lost_from{};  // The first abandoned record after `start`.

  bool up_to_date() const { return next == facts.tail && !facts.damaged; }
  bool at_end() const { return facts.closed && up_to_date(); }
};

/// News of a stream's tail, for those who follow it.
struct TailUpdate {
  std::vector<BatchSlice> slices;  // Just became durable, consecutive, ending at `tail`.
  core::Offset tail = 0;
  bool closed = false;             // It has ended at `tail`.
  bool gone = false;               // Deleted, expired, or no longer served by this node.
  core::Offset compacted_end = 0;  // Key compaction has outdated earlier updates before here.
};

}  // namespace stream
