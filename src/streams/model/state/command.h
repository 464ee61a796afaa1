#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/cluster/command.h"
#include "base/core/ids.h"
#include "base/core/time.h"
#include "base/log/entry.h"
#include "streams/model/archive/archive_state.h"
#include "streams/model/backup/backup_state.h"
#include "streams/model/balance/balance_state.h"
#include "streams/model/cleaner/cleaner_state.h"
#include "streams/model/erasure/erasure_state.h"
#include "streams/model/groups/group_config_state.h"
#include "streams/model/leadership/leadership_state.h"
#include "streams/model/loss/loss_state.h"
#include "streams/model/producer/producer.h"
#include "streams/model/retention/retention_state.h"
#include "streams/model/state/extent.h"

namespace stream {

// Everything that can happen to the stream service. Each command is a value that may arrive late or
// twice, so it carries all that its outcome depends on, time included, and names the life that
// speaks. Stored (docs/internals/formats/command-log.md): fields are only ever appended, variants
// only added at the end.

// What is larger is invalid. Every node must judge the same log alike, so these are part of the
// log's meaning: they can only ever be raised, and only once all nodes know the new value.
inline constexpr std::size_t kMaxNameBytes = 1024;
inline constexpr std::uint32_t kMaxReservation = 4096;
inline constexpr core::Epoch kLastStreamEpoch{(std::uint64_t{1} << 31) - 1};  // An i32 in batches.
inline constexpr std::size_t kMaxTopicSettings = 100;
inline constexpr std::size_t kMaxSettingBytes = 1024;  // Of a name, and of a value.

inline constexpr std::uint32_t kLastProducerEpoch = 32'766;  // That a producer gets; an i16.
inline constexpr std::size_t kMaxParticipations = 10'000;    // Streams of one transaction.

/// What was set of a Kafka topic, by Kafka's names. What is not here has its default
/// (streams/model/topic_settings.h).
using TopicSettings = std::map<std::string, std::string>;

/// What a creator asks for. Two creations with equal configs are one (HTTP: 200, else 409).
struct StreamConfig {
  std::string content_type;              // As given; compared without parameters and case.
  std::optional<std::uint64_t> ttl_s{};  // Sliding: restarts with each read and write.
  std::string expires_at{};              // As given (RFC 3339), or empty.
  std::optional<core::WallMs> expires_at_ms{};
  bool operator==(const StreamConfig&) const = default;
};

/// Data of another stream that a new one begins with.
struct ForkPoint {
  core::StreamId parent{};
  core::Offset offset = 0;       // The fork inherits the records before it.
  std::uint64_t sub_offset = 0;  // As requested; what it adds is in `offset` or the fork's body.
  bool explicit_offset = false;  // The request named an offset (else: the tail it had then).
  core::Offset requested = 0;    // That offset.
  bool operator==(const ForkPoint&) const = default;
};

/// outcome.value: the stream's id (also when redundant).
/// exists: the name is taken by a stream with another config, or a soft-deleted one; its id is the
/// value. not_found: the fork's parent is gone. invalid: the fork point is outside the parent, or
/// there is too much in `topic`.
/// Whether an existing stream is closed is the engine's to compare: the log hears of an end late.
struct CreateStream {
  core::Life life;
  std::string name;
  StreamConfig config{};
  std::optional<ForkPoint> fork{};
  bool closed = false;          // Created at its end: only its initial content, if any.
  bool awaits_content = false;  // The creator goes on to append its body; see StreamRow.
  core::WallMs at_ms = 0;
  bool placed = false;    // It becomes the least loaded node's, whoever asked.
  TopicSettings topic{};  // Of the topic whose first stream it is. Since kTopicConfigs.
  Retention retention{};  // The stream's own. Since kStreamRetention.
  static constexpr std::size_t kFieldsAtFirst = 8;
  bool operator==(const CreateStream&) const = default;
};

/// The owner begins to write at the stream's next epoch; outcome.value is that epoch. A life opens
/// a stream once (until it releases it): a repeat is redundant, with the same epoch. changed_since:
/// it is not the owner, or is to hand the stream over. invalid: the life has no write-ahead log yet
/// (OpenWal), `start` is before the committed end, or the stream had kLastStreamEpoch.
struct OpenStream {
  core::Life life;
  core::StreamId stream{};
  core::Offset start = 0;  // End of what the owner has, recovered records included.
  bool operator==(const OpenStream&) const = default;
};

/// A node's new life takes over what its ended life owned, together with that life's write-ahead
/// log, which only it can read. All streams of `from` become streams of `to`, each at its next
/// epoch (P03); open ones stay open.
struct AdoptLife {
  core::Life from;
  core::Life to;
  /// Only these, as far as they are `from`'s; empty: all. invalid: they do not ascend. Since
  /// kBatchedAdoption.
  std::vector<core::StreamId> streams{};
  static constexpr std::size_t kFieldsAtFirst = 2;
  bool operator==(const AdoptLife&) const = default;
};

/// The owner gives a stream up in order (all of it is in data objects). Earlier builds said it for
/// each stream; ReleaseStreams says what the log must hold as well.
struct ReleaseStream {
  core::Life life;
  core::StreamId stream{};
  core::Epoch epoch{};
  bool operator==(const ReleaseStream&) const = default;
};

/// outcome.value: the first of `count` consecutive object ids, reserved for this life.
struct ReserveObjects {
  core::Life life;
  std::uint32_t count = 1;
  core::WallMs at_ms = 0;
  bool operator==(const ReserveObjects&) const = default;
};

/// outcome.value: the first of `count` consecutive ids for Kafka's producers, used by nobody else,
/// ever.
struct ReserveProducers {
  core::Life life;
  std::uint32_t count = 1;
  bool operator==(const ReserveProducers&) const = default;
};

/// How a stream came to its end (Durable Streams: "closed").
struct StreamEnd {
  core::Offset offset = 0;
  std::optional<ProducerClaim> by{};  // The exact claim that closed it; its repeat is a duplicate.
  bool operator==(const StreamEnd&) const = default;
};

struct StreamCommit {
  core::StreamId stream{};
  core::Epoch epoch{};
  std::optional<Extent> extent{};  // None: only the end is committed.
  std::optional<StreamEnd> ended{};
  bool operator==(const StreamCommit&) const = default;
};

/// An uploaded object, and the streams whose end offset it moves. Each stream appears once, at its
/// present epoch; its extent must begin at the committed end (changed_since, and nothing happens).
/// Commits of streams that are gone, or have another owner, are passed over; soft-deleted ones are
/// committed, as far as forks need them. redundant: it was committed before. not_found: the
/// reservation is gone (it was given up): upload again, as another object.
///
/// With `of`, the last life of a node that is fenced, it speaks of that node's streams: what was in
/// its write-ahead logs. changed_since: that node registered again.
struct CommitObject {
  core::Life life;
  core::ObjectId object{};  // 0: nothing but ends.
  std::uint64_t bytes = 0;
  std::vector<StreamCommit> streams;
  core::Life of{};
  bool operator==(const CommitObject&) const = default;
};

/// Replaces runs of extents by one each in `object`. A stream whose extents changed since is passed
/// over; if none is left, changed_since.
struct CompactObjects {
  core::Life life;
  core::ObjectId object{};
  std::uint64_t bytes = 0;
  std::vector<StreamRewrite> streams;
  bool operator==(const CompactObjects&) const = default;
};

/// Drops the records before `start`, which must not be beyond the committed end (invalid).
struct TrimStream {
  core::Life life;
  core::StreamId stream{};
  core::Offset start = 0;
  bool operator==(const TrimStream&) const = default;
};

/// Removes the stream and frees its name. With live forks both stay, soft-deleted, until the last
/// fork is gone: the name then answers "gone" (410) and cannot be created anew (exists).
struct DeleteStream {
  core::Life life;
  core::StreamId stream{};
  bool operator==(const DeleteStream&) const = default;
};

/// Deletes a stream whose TTL or expiry time has passed by `at_ms` (invalid otherwise). Applies
/// only if nobody touched the stream since the proposer looked.
struct ExpireStream {
  core::Life life;
  core::StreamId stream{};
  core::WallMs touched_ms = 0;  // As the proposer saw it in the row.
  core::WallMs at_ms = 0;
  bool operator==(const ExpireStream&) const = default;
};

/// Remembers when streams with a TTL were last used, and what time it is. Never moves a row's time
/// backwards.
struct TouchStreams {
  core::Life life;
  std::vector<core::StreamId> streams;
  std::vector<core::WallMs> at_ms;  // As many as streams.
  core::WallMs told_ms = 0;         // What the proposer believes (rule P16); 0: it does not say.
  bool operator==(const TouchStreams&) const = default;
};

/// Gives up reservations that were never committed (of an ended life, or too old): they are doomed.
/// Those that are not, or no longer, reserved are passed over.
struct AbandonObjects {
  core::Life life;
  std::vector<core::ObjectId> objects;
  bool operator==(const AbandonObjects&) const = default;
};

/// Second phase of a deletion: the store no longer has these doomed objects. changed_since if one
/// of them is not doomed.
struct ForgetObjects {
  core::Life life;
  std::vector<core::ObjectId> objects;
  bool operator==(const ForgetObjects&) const = default;
};

/// What the log must hold of a stream for it to be given up.
struct StreamRelease {
  core::StreamId stream{};
  core::Epoch epoch{};
  core::Offset end = 0;
  bool ended = false;
  bool operator==(const StreamRelease&) const = default;
};

/// Streams are given up, closed: all that was acknowledged of them is in data objects (rule P01).
/// One that was to be transferred belongs to its target from now on, unless that is not live; the
/// others wait for their owner to open them again, or to be placed.
/// Those that are gone, closed or not at that epoch any more are passed over; outcome.value says
/// how many were closed. changed_since, and nothing happens: one does not end there, or `of` is not
/// over as the proposer saw it.
///
/// `of` is the owner: the proposer itself, once its earlier lives are recovered; or the last life
/// of a node that is fenced, once all of that node's logs are (P02).
struct ReleaseStreams {
  core::Life life;
  core::Life of;
  std::vector<StreamRelease> streams;
  bool operator==(const ReleaseStreams&) const = default;
};

/// Closed streams of a node that is fenced, `of` being its last life, go to live nodes: to the
/// target of their transfer, else each to the node with the fewest streams for its slots, those
/// that this command placed before included. They are open there at once, at a higher epoch (before
/// kRecordedLoss, only if they were ever open). Others are passed over; outcome.value says how many
/// went. changed_since: the node registered again. not_found: there is no live node.
struct PlaceStreams {
  core::Life life;
  core::Life of;
  std::vector<core::StreamId> streams;
  core::WallMs at_ms = 0;  // Uses until then may be unknown, unless the node left in order.
  /// Not 0: only those within a slack of what the log knows (streams/model/state/lifetime.h). Since
  /// kPlacementSlack.
  std::uint32_t least_slack_ms = 0;
  static constexpr std::size_t kFieldsAtFirst = 4;
  bool operator==(const PlaceStreams&) const = default;
};

/// From now on requests for the stream go to node `to`. It is that node's once its owner releases
/// it, also if it is not open: the owner may have told readers where it ends, and knows when it was
/// used. To its own node: takes back what was asked before.
/// not_live: node `to` is not. changed_since: its owner is fenced, so that it is placed anyhow.
struct TransferStream {
  core::Life life;
  core::StreamId stream{};
  core::NodeId to{};
  bool operator==(const TransferStream&) const = default;
};

/// The topic whose first stream this is has the settings `wanted` from now on. Any node may say it.
/// changed_since: they are not, or no longer, what the proposer saw. not_found: the stream is gone.
/// invalid: there is too much in `wanted`. Since kTopicConfigs.
struct ConfigureTopic {
  core::Life life;
  core::StreamId stream{};
  TopicSettings seen;
  TopicSettings wanted;
  bool operator==(const ConfigureTopic&) const = default;
};

/// What these streams have in data objects was appended by `at_ms`: the owner says so now and then
/// of partitions whose records are kept for some time only (docs/internals/kafka.md). Streams
/// that are gone, have another owner, or nothing new are passed over. Since kTopicConfigs.
struct DateStreams {
  core::Life life;
  std::vector<core::StreamId> streams;
  core::WallMs at_ms = 0;
  bool operator==(const DateStreams&) const = default;
};

/// A producer that has a name begins, and whoever had that name is fenced. outcome.value: its id.
/// Its epoch is the one after `epoch`, or 0 if it has another id than `producer`.
/// changed_since: `producer` and `epoch` are not, or no longer, what there is of that name (0:
/// there was none), or its transaction is not over. invalid: no name, or one of more than
/// kMaxNameBytes. Since kTransactions, as the next ones.
struct BeginProducer {
  core::Life life;
  std::string name;
  std::uint64_t producer = 0;
  std::uint32_t epoch = 0;
  bool goes_on = false;  // It is the same producer: see TransactionRow::before.
  std::uint64_t timeout_ms = 0;
  core::WallMs at_ms = 0;
  bool operator==(const BeginProducer&) const = default;
};

/// These streams are among those of the producer's transaction, which begins if there is none.
/// not_found: there is no such producer, or one of the streams is gone. changed_since: it has
/// another epoch, or its last transaction is not over. invalid: kMaxParticipations.
struct JoinTransaction {
  core::Life life;
  std::uint64_t producer = 0;
  std::uint32_t epoch = 0;
  std::vector<core::StreamId> streams;
  core::WallMs at_ms = 0;
  bool operator==(const JoinTransaction&) const = default;
};

/// The transaction is decided. Its streams owe a marker from now on. Names the transaction that the
/// proposer saw: not_found, changed_since as above.
struct EndTransaction {
  core::Life life;
  std::uint64_t producer = 0;
  std::uint32_t epoch = 0;
  std::uint64_t number = 0;
  bool commits = false;
  bool fences = false;  // The producer did not ask for it: its epoch is over.
  core::WallMs at_ms = 0;
  bool operator==(const EndTransaction&) const = default;
};

struct MarkedStream {
  std::uint64_t producer = 0;
  std::uint64_t number = 0;  // Of its transaction.
  core::StreamId stream{};
  bool operator==(const MarkedStream&) const = default;
};

/// These streams say how those transactions ended. What is known already is passed over.
struct MarkStreams {
  core::Life life;
  std::vector<MarkedStream> marked;
  bool operator==(const MarkStreams&) const = default;
};

/// Producers with a name that were not heard of since `used_ms`, and have no transaction. Others
/// are passed over.
struct ForgetProducers {
  core::Life life;
  std::vector<std::uint64_t> producers;
  core::WallMs used_ms = 0;
  bool operator==(const ForgetProducers&) const = default;
};

using Command = std::variant<
    cluster::RegisterNode, cluster::Heartbeat, cluster::FenceNode, cluster::FenceSelf,
    cluster::SetSlots, CreateStream, OpenStream, AdoptLife, ReleaseStream, ReserveObjects,
    CommitObject, CompactObjects, TrimStream, DeleteStream, ExpireStream, TouchStreams,
    AbandonObjects, ForgetObjects, cluster::FoundCluster, cluster::SetFormatLevel, cluster::OpenWal,
    cluster::RecoverLife, cluster::AbandonWal, ReleaseStreams, PlaceStreams, TransferStream,
    ReserveProducers, ConfigureTopic, DateStreams, BeginProducer, JoinTransaction, EndTransaction,
    MarkStreams, ForgetProducers, NoteArchived, BeginBackup, ReportBackupCut, EndBackup,
    SetBalancing, SetNodeMode, ReportTimeouts, ReportTraffic, MoveStreams, PinStream,
    EnableCompaction, RequestCompaction, CleanExtents, FinishCleaning, ConfigureGroup,
    AbandonRecords, OpenStreams, SetRetentionDefault, SetRetention, ApplyRetentionDefaults,
    ScheduleErasure, BeginErasure, ReportErasedWal, FinishErasure>;

}  // namespace stream

// Each instantiation takes seconds to compile, so machine.cc has the only one.
extern template std::string cmdlog::encode_entry<stream::Command>(cmdlog::Service,
                                                                  const stream::Command&);
extern template core::Result<stream::Command> cmdlog::decode_entry<stream::Command>(
    cmdlog::Service, std::string_view);
