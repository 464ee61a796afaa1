#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/core/ids.h"
#include "base/core/result.h"
#include "base/drivers/metrics_text.h"
#include "base/ports/task.h"
#include "streams/model/loss/lost_records.h"
#include "streams/model/state/view.h"
#include "streams/node/fsck/findings.h"
#include "streams/protocol/http/list.h"

namespace drivers {

struct Readiness {
  bool ready = false;
  bool fenced = false;
  std::string reason;  // Why not; empty if ready.
};

struct ClusterFacts {
  std::string cluster_id;
  core::Life life;  // Of the node that answers.
  core::Index applied{};
  std::optional<core::NodeId> lease_holder;
  std::uint64_t nodes = 0;
  std::uint64_t streams = 0;
  std::uint64_t objects = 0;
  std::uint64_t object_bytes = 0;
  std::uint64_t pending_transfers = 0;
  std::uint64_t backlog_records = 0;  // Acknowledged, and so far only in the write-ahead log.
  std::uint64_t backlog_bytes = 0;
  std::vector<std::string> damage;    // Data objects and streams, each with what is wrong.
  std::uint32_t format_level = 0;     // Of what is written.
  bool has_kafka = false;             // The node that answers serves Kafka's protocol.
  core::WallMs clock_doubted_ms = 0;  // By how much the wall clock jumped, if it is not believed.
};

struct NodeFacts {
  core::NodeId id{};
  core::Epoch epoch{};
  std::string address;
  std::uint64_t slots = 0;
  std::uint64_t streams = 0;
  std::uint64_t open_streams = 0;
  core::Beats heartbeats = 0;
  bool fenced = false;
  bool local = false;  // It is the node that answers.
  bool lease_holder = false;
  stream::NodeMode mode = stream::NodeMode::active;
};

struct StreamPlace {
  std::string name;
  core::StreamId id{};
  core::NodeId owner{};
  std::string state;  // open, closed, deleted.
  core::Epoch epoch{};
  core::Offset start = 0;
  core::Offset end = 0;
  bool ended = false;  // Durable Streams: closed by its writer.
  std::string content_type;
  std::optional<core::NodeId> transfer_to;
  std::optional<core::NodeId> pinned_to;
  std::optional<stream::Loss> loss;              // An operator gave its write-ahead log up.
  std::vector<stream::OffsetRange> lost_ranges;  // Abandoned with their data objects.
};

/// One of Kafka's topics: its partitions are streams.
struct TopicFacts {
  std::string name;
  std::size_t partitions = 0;
  std::uint64_t records = 0;  // As far as this node knows: of others' streams, what is stored.
  std::string first{};        // The stream that is its first partition.
};

/// How one failover went, in milliseconds after it began; those that are not known yet are missing.
struct FailoverFacts {
  core::Life of;
  std::string why;
  core::WallMs at_ms = 0;
  std::optional<std::uint64_t> replayed_ms;
  std::optional<std::uint64_t> stored_ms;
  std::optional<std::uint64_t> released_ms;
  std::uint64_t wal_records = 0;
  std::uint64_t wal_bytes = 0;
  std::uint64_t streams = 0;  // That were open.
  std::uint64_t placed = 0;
  std::string failure;
};

/// Of `clouduler fsck --online`: the check that is under way, or the last one.
struct FsckFacts {
  bool is_running = false;
  core::WallMs ended_at_ms = 0;  // 0: there was none since the start.
  FsckCounts counts;
  std::vector<std::string> findings;  // Lines, the first thousand.
  std::string failure;                // What kept it from looking; empty: nothing.
};

/// What a node knows of itself and of its cluster, from what is in memory, and what an operator may
/// have the cluster do. Called on the logic thread.
class AdminService {
 public:
  virtual ~AdminService() = default;
  virtual Readiness readiness() = 0;
  virtual ports::Task<ClusterFacts> cluster() = 0;
  virtual ports::Task<std::vector<NodeFacts>> nodes() = 0;
  /// Problems of the nodes that need an operator, such as different timeouts.
  virtual std::vector<std::string> warnings() = 0;
  virtual std::optional<StreamPlace> stream(const std::string& name) = 0;
  virtual std::vector<FailoverFacts> failovers() = 0;
  /// In the order of their first partitions' names.
  virtual ports::Task<std::vector<TopicFacts>> topics(durable::ListQuery wanted) = 0;
  virtual std::vector<Sample> samples() = 0;

  /// The stream is to become that node's. not_found: there is no such stream, or node. unavailable:
  /// the node is not live, the stream's owner is not, or the log is away. conflict: the node is
  /// draining. With `pins` the stream is pinned to the node, and otherwise it is unpinned, if the
  /// format level has pins.
  virtual ports::Task<core::Result<void>> transfer(std::string name, core::NodeId to,
                                                   bool pins) = 0;

  /// not_found: there is no such node. invalid: 0 slots.
  virtual ports::Task<core::Result<void>> set_slots(core::NodeId node, std::uint32_t slots) = 0;

  /// From now on this build's newest formats are written, and returns their level; older builds
  /// are refused (rule P10). unavailable: some node, or some log, is of a build that cannot read
  /// them.
  virtual ports::Task<core::Result<std::uint32_t>> finalize_upgrade() = 0;

  /// Streams expire by the wall clock as it is now, although it jumped. Returns by how many
  /// milliseconds it was doubted.
  virtual core::WallMs believe_clock() = 0;

  /// Begins to look at all that is stored, unless that is under way.
  virtual void begin_fsck() = 0;
  virtual FsckFacts fsck() = 0;
};

}  // namespace drivers
