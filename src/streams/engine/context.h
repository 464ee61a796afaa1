#pragma once

#include <algorithm>
#include <boost/asio/any_io_executor.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "base/cluster/plausible_clock.h"
#include "base/core/ids.h"
#include "base/ports/signal.h"
#include "base/ports/timers.h"
#include "streams/engine/active_streams.h"
#include "streams/engine/engine_status.h"
#include "streams/engine/lifecycle/expiry.h"
#include "streams/engine/local_node.h"
#include "streams/engine/log/log_archive.h"
#include "streams/engine/log/proposer.h"
#include "streams/engine/options.h"
#include "streams/engine/storage/block_reader.h"
#include "streams/engine/storage/reservations.h"
#include "streams/model/rejection_text.h"
#include "streams/model/retention/retention_memory.h"
#include "streams/ports/object_store.h"
#include "streams/ports/wal.h"

namespace drivers {

/// A removal that may happen yet, or have happened.
struct Doubt {
  stream::ViewPtr before;  // Still has the stream.
  bool is_expiry = false;  // Nobody asked for it, so a use still prevents it.
};

/// What the engine's parts share: the ports, this life, and the streams in memory. It is private to
/// engine/; other folders use LocalNode, Engine and EngineStatus.
struct EngineContext {
  EngineContext(EnginePorts with, core::Life who, const EngineOptions& how)
      : ports(std::move(with)),
        life(who),
        of(who),
        options(how),
        active(how.log_cache_bytes),
        blocks(
            ports.executor, ports.store, [this](core::ObjectId id) { return stored_object(id); },
            how.block_cache_bytes, how.reads),
        expiry(who, how.least_slack_ms),
        clock({.self = who.node,
               .last_report_ms = cluster::last_known_time(view()->nodes, who.node),
               .is_paused = how.is_retention_paused},
              read_clocks()),
        upload_wanted(ports.executor),
        expiry_settled(ports.executor) {}

  EngineContext(const EngineContext&) = delete;
  EngineContext& operator=(const EngineContext&) = delete;

  stream::ViewPtr view() const { return ports.proposer.view(); }
  core::ClusterIdentity cluster() const { return view()->nodes.cluster.identity; }

  /// None: the view does not have it.
  std::optional<stream::DataObject> data_object(core::ObjectId id) const {
    const stream::ObjectRow* row = view()->objects.find(id);
    if (row == nullptr) return std::nullopt;
    return stream::DataObject{cluster(), row->life, id};
  }

  std::optional<StoredObject> stored_object(core::ObjectId id) const {
    const std::optional<stream::DataObject> name = data_object(id);
    if (!name) return std::nullopt;
    return StoredObject{*name, view()->objects.find(id)->bytes};
  }

  /// Call before acknowledging a command whose effect must survive the loss of the command log.
  ports::Task<core::Result<void>> make_durable() const {
    return ports.archive.make_durable(options.wal_patience);
  }

  /// Deletes a WAL, but only after the archive has the command log entries that the WAL carries.
  ports::Task<core::Result<void>> remove_wal(core::Life wal) const {
    CO_TRY_VOID(co_await ports.archive.before_deleting());
    co_return co_await ports.wals.remove(wal);
  }

  bool is_takeover() const { return of != life; }
  bool owns(const stream::StreamRow& row) const {
    return is_takeover() ? row.owner.node == of.node : row.owner == life;
  }

  cluster::ClockReading read_clocks() const {
    return {ports.timers.now(), ports.timers.wall_now()};
  }
  /// By which data is dated and deleted.
  core::PlausibleTime now() { return clock.now(read_clocks()); }
  /// For TouchStreams::told_ms.
  core::WallMs report_ms() { return clock.report_ms(read_clocks()); }
  /// Any use so far may be one that nobody knows of.
  void assume_all_used() {
    expiry.assume_used(now());
    lacks_uses = true;
  }
  /// When this node, in an earlier life, said last what time it was; 0: never.
  core::WallMs told_ms() const {
    const cluster::NodeRow* row = view()->nodes.find(life.node);
    return row == nullptr ? 0 : row->told_ms;
  }

  /// Producers that did not append since then are forgotten. `newest_ms` is the date of the
  /// stream's newest append.
  core::WallMs producers_since(core::WallMs newest_ms) {
    const core::WallMs expiry_ms = options.producer_expiry.count();
    return std::min(newest_ms - expiry_ms, now().cutoff_ms(expiry_ms));
  }
  /// Whoever was lost before then, with a data object, would be forgotten by now. By the clock: it
  /// may be that nobody but those who are refused appends to the stream.
  core::WallMs losses_since() { return now().cutoff_ms(options.producer_expiry.count()); }

  EnginePorts ports;
  core::Life life;  // Who speaks to the command log...
  core::Life of;    // ...and whose streams and logs it is about: its own, or a fenced node's.
  EngineOptions options;
  ActiveStreams active;
  BlockReader blocks;
  Expiry expiry;
  cluster::PlausibleClock clock;
  stream::RetentionMemory retention_memory;
  EngineStats stats;
  cluster::Attempts uploads;
  CleanerStats cleaner_stats;
  /// Why the last cleaner run of a partition failed, until a run succeeds.
  std::map<core::StreamId, std::string> cleaner_errors;
  ports::Signal upload_wanted;        // Somebody wants the uploader to look now.
  std::set<core::StreamId> expiring;  // The log was asked to delete them, and has not answered.
  ports::Signal expiry_settled;       // One of them is decided.
  /// Of all that this life does, takeovers included.
  std::shared_ptr<Reservations> reservations = std::make_shared<Reservations>();
  /// Streams whose removal was asked for and not answered.
  std::map<core::StreamId, Doubt> in_doubt;
  std::set<core::StreamId> damaged_streams;  // ActiveStream::damage says what they lost.
  /// The command log may lack uses of streams with a TTL that only the write-ahead logs tell of, by
  /// a record without entries. See UseKeeper.
  bool lacks_uses = false;
  /// Meanwhile: this life's log has such a mark at this sequence or behind it, which has to stay.
  /// None: all of the logs has to.
  std::optional<std::uint64_t> mark;
  bool is_stopping = false;
  core::Time alive_at{0};  // When the newest heartbeat was sent that the log took.
  /// Whether this node does what one node does for all; see ports::Lease.
  std::function<bool()> is_holder = [] { return true; };
  std::function<void(const core::Error&)> on_fatal = [](const core::Error&) {};
  /// If set, called with the size of each acknowledged append.
  std::function<void(core::StreamId, std::size_t bytes)> on_appended;
  std::function<void(const std::string&)> log_line = [](const std::string&) {};
};

/// The view says that an object is there and the store has none: what was in it is lost, and its
/// readers are told which one.
inline std::unexpected<core::Error> missing_object(const EngineContext& context,
                                                   core::ObjectId id) {
  const auto object = context.data_object(id);
  return core::fail(core::Errc::corrupt,
                    "object " + (object ? name_of(*object) : std::to_string(raw(id))) +
                        " is missing from the object store; restore it from a backup");
}

inline std::unexpected<core::Error> shutting_down() {
  return core::fail(core::Errc::unavailable, "this node is shutting down");
}

/// The error for a command that the command log rejected: "could not ACTION: REASON".
inline std::unexpected<core::Error> command_rejected(core::Errc code, const char* action,
                                                     cmdlog::Verdict verdict) {
  return core::fail(code,
                    std::string("could not ") + action + ": " + stream::rejection_text(verdict));
}

}  // namespace drivers
