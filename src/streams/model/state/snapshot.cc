#include "streams/model/state/snapshot.h"

#include <fmt/format.h>

#include <utility>

#include "base/core/encoding/codec.h"
#include "streams/model/state/check_view.h"
#include "streams/model/state/ownership.h"
#include "streams/model/state/retention.h"

namespace stream {
namespace {

// Kinds of parts. Stored.
constexpr std::uint8_t kStreams = 1;
constexpr std::uint8_t kObjects = 2;
constexpr std::uint8_t kTransactions = 3;  // Since kTransactions.
constexpr std::uint8_t kGroupConfigs = 4;  // Since kKeyCompaction.

/// What the first part says; the others must add up to it.
struct Head {
  core::Index applied{};
  core::StreamId next_stream{};
  core::ObjectId next_object{};
  cluster::Nodes nodes;
  std::uint64_t streams = 0;
  std::uint64_t objects = 0;
  std::uint64_t next_producer = 1;
  std::uint64_t transactions = 0;
  ArchiveState archive{};
  BackupState backups{};
  BalanceState balance{};
  CleanerState cleaner{};
  std::uint64_t group_configs = 0;
  std::vector<StandIn> stand_ins{};
  RetentionDefaults retention_defaults{};
  ErasureState erasure{};
  static constexpr std::size_t kFieldsAtFirst = 7;
};

template <class K, class V>
bool decode_rows(core::CborReader& in, core::Table<K, V>& table, K& last) {
  std::uint64_t count = 0;
  if (!in.take_map(count)) return false;
  for (std::uint64_t i = 0; i < count; ++i) {
    K key{};
    V value{};
    if (!core::decode(in, key)) return false;
    if (key <= last) return in.fail("IDs are not in ascending order");
    if (!core::decode(in, value)) return false;
    table.put(key, std::move(value));
    last = key;
  }
  return true;
}

/// Fills in what follows from the rows.
void derive(View& view) {
  for (const auto& [id, row] : view.streams) {
    view.names.put(row.name, id);
    count_owned(view, id, row);
    if (inherits(row)) view.inheritances.put(inheritance_of(id, row), Nothing{});
  }
  for (const auto& [id, row] : view.transactions) {
    view.producers.put(row.name, id);
    if (row.is_ending()) view.endings.put(id, Nothing{});
    for (const core::StreamId stream : row.streams) {
      view.participations.put(Participation{stream, id}, Nothing{});
    }
  }
}

}  // namespace

SnapshotWriter::SnapshotWriter(ViewPtr view, std::size_t part_bytes)
    : view_(std::move(view)),
      parts_(kSnapshotVersion, part_bytes),
      stream_(view_->streams.begin()),
      object_(view_->objects.begin()),
      transaction_(view_->transactions.begin()),
      group_config_(view_->group_configs.begin()) {
  parts_.put_head(Head{view_->applied, view_->next_stream, view_->next_object, view_->nodes,
                       view_->streams.size(), view_->objects.size(), view_->next_producer,
                       view_->transactions.size(), view_->archive, view_->backups, view_->balance,
                       view_->cleaner, view_->group_configs.size(), view_->stand_ins,
                       view_->retention_defaults, view_->erasure});
}

bool SnapshotWriter::step(std::size_t rows) {
  if (!streams_done_ && !encode_rows(kStreams, stream_, rows)) return false;
  streams_done_ = true;
  if (!objects_done_ && !encode_rows(kObjects, object_, rows)) return false;
  objects_done_ = true;
  if (!transactions_done_ && !encode_rows(kTransactions, transaction_, rows)) return false;
  transactions_done_ = true;
  return encode_rows(kGroupConfigs, group_config_, rows);
}

template <class Iterator>
bool SnapshotWriter::encode_rows(std::uint8_t kind, Iterator& at, std::size_t& rows) {
  for (; at != std::default_sentinel; ++at, --rows) {
    if (rows == 0) return false;
    const auto [key, value] = *at;
    parts_.put_row(kind, key, value);
  }
  parts_.end_rows(kind);
  return true;
}

core::Result<View> decode_snapshot(const std::vector<std::string>& parts) {
  TRY(const std::string_view first, cmdlog::head_in(kSnapshotVersion, parts));
  TRY(Head head, core::decoded<Head>(first));
  View view;
  view.applied = head.applied;
  view.next_stream = head.next_stream;
  view.next_object = head.next_object;
  view.next_producer = head.next_producer;
  view.nodes = std::move(head.nodes);
  view.archive = head.archive;
  view.backups = std::move(head.backups);
  view.balance = std::move(head.balance);
  view.cleaner = head.cleaner;
  view.stand_ins = std::move(head.stand_ins);
  view.retention_defaults = std::move(head.retention_defaults);
  view.erasure = std::move(head.erasure);
  core::StreamId stream{};
  core::ObjectId object{};
  std::uint64_t producer = 0;
  std::string group;
  const auto read = [&](core::CborReader& in, std::uint8_t kind) {
    if (kind == kStreams) return decode_rows(in, view.streams, stream);
    if (kind == kObjects) return decode_rows(in, view.objects, object);
    if (kind == kTransactions) return decode_rows(in, view.transactions, producer);
    if (kind == kGroupConfigs) return decode_rows(in, view.group_configs, group);
    return in.fail_newer("unknown kind of snapshot part", kind);
  };
  TRY_VOID(cmdlog::read_rows(kSnapshotVersion, parts, read));
  if (view.streams.size() != head.streams || view.objects.size() != head.objects) {
    return core::fail(
        core::Errc::corrupt,
        fmt::format("a part of the snapshot is missing: expected {} streams and {} objects, but "
                    "found {} and {}",
                    head.streams, head.objects, view.streams.size(), view.objects.size()));
  }
  if (view.transactions.size() != head.transactions) {
    return core::fail(
        core::Errc::corrupt,
        fmt::format(
            "a part of the snapshot is missing: expected {} transactional producers, but found {}",
            head.transactions, view.transactions.size()));
  }
  if (view.group_configs.size() != head.group_configs) {
    return core::fail(
        core::Errc::corrupt,
        fmt::format(
            "a part of the snapshot is missing: expected {} group configurations, but found {}",
            head.group_configs, view.group_configs.size()));
  }
  derive(view);
  if (std::string broken = broken_invariant(view); !broken.empty()) {
    return core::fail(core::Errc::corrupt, fmt::format("the state is inconsistent: {}", broken));
  }
  return view;
}

}  // namespace stream
