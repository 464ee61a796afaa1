#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "streams/engine/engine_status.h"
#include "streams/engine/local_node.h"
#include "streams/engine/stream_admin.h"
#include "streams/engine/stream_service.h"
#include "streams/engine/stream_transactions.h"

namespace drivers {

struct EngineHooks {
  /// The incarnation cannot continue, and the process must exit.
  std::function<void(const core::Error&)> on_fatal;
  std::function<void(const std::string&)> log_line;
  std::function<bool()> holds_lease;
};

class TimeSearch;

/// The stream engine of one life of one node: everything between a protocol's request and the
/// write-ahead log, the data objects and the command log.
///
///     append ──> check, assign ──> WAL (group commit) ──> durable: acknowledge, publish
///                                                            │
///     read  <── log cache <──────────────────────────────────┤
///           <── data objects <── commit (command log) <── upload
///
/// Lives on the logic thread. `start` first; nothing else before it succeeded.
class Engine final : public StreamService, public LocalNode {
 public:
  Engine(EnginePorts ports, core::Life life, const EngineOptions& options, EngineHooks hooks);
  ~Engine() override;

  /// Replays what earlier lives of this node left in their write-ahead logs, makes their streams
  /// its own, opens a log for this life, and starts the background loops. `has_left`: the life
  /// before this one stopped in order.
  ports::Task<core::Result<void>> start(bool has_left);

  /// Refuses new appends, waits for those under way, uploads everything, closes the streams and
  /// removes the empty logs. With `unavailable` it may be called again.
  ports::Task<core::Result<void>> stop();

  ports::Task<core::Result<stream::CreateReply>> create(stream::CreateRequest request) override;
  ports::Task<core::Result<stream::AppendReply>> append(stream::AppendRequest request) override;
  /// The same; decided after all that were called before for this stream.
  ports::Task<core::Result<stream::AppendReply>> append_in_line(stream::AppendRequest request);
  ports::Task<core::Result<stream::ReadReply>> read(stream::ReadRequest request) override;
  ports::Task<core::Result<stream::StreamFacts>> facts(std::string name) override;
  ports::Task<core::Result<DeleteStatus>> remove(std::string name) override;
  ports::Task<core::Result<TrimStatus>> trim(std::string name, core::Offset start) override;
  ports::Task<core::Result<std::vector<ListedStream>>> list(ListRequest request) override;
  void follow(std::string name, std::weak_ptr<TailListener> listener) override;

  /// Succeeds if no other node had taken over at the time of the call. During an outage of the
  /// command log this takes up to a second, and read() and facts() each wait that long.
  using Confirmation = core::Result<void>;
  ports::Task<Confirmation> confirm_ownership();
  /// For a client request that needs several reads. `confirmed` must have been obtained after that
  /// request arrived, and its error is returned. Without one, these equal read() and facts().
  ports::Task<core::Result<stream::ReadReply>> read_with(std::optional<Confirmation> confirmed,
                                                         stream::ReadRequest request);
  ports::Task<core::Result<stream::StreamFacts>> facts_with(std::optional<Confirmation> confirmed,
                                                            std::string name);

  // For requests that name thousands of streams. `view` must be the current one.

  /// Returns the tail if this node serves the stream, and a read at the tail would neither wait nor
  /// fail nor restart a TTL. The caller needs a Confirmation.
  std::optional<core::Offset> known_tail(const stream::View& view, core::StreamId id,
                                         const stream::StreamRow& row);
  void follow(const stream::View& view, core::StreamId id, std::weak_ptr<TailListener> listener);
  /// Returns about how many bytes a read from `from` would return.
  std::uint64_t estimate_read(core::StreamId id, core::Offset from, std::uint64_t max_bytes) const;

  StreamAdmin& admin();
  StreamTransactions& transactions();
  TimeSearch& times();
  const EngineStatus& status() const;

  /// Runs key compaction until it is cancelled.
  ports::Task<void> run_cleaner();
  /// Takes part in erasure rounds until it is cancelled.
  ports::Task<void> run_wal_eraser();
  /// Call with every new view. Compares this node's clock with those of the other nodes.
  void observe(const stream::View& view);
  /// Call when the command log has accepted a heartbeat that was sent at `sent`.
  void note_heartbeat(core::Time sent);
  /// Accepts a jump of the wall clock at an operator's request, and returns its size.
  core::WallMs accept_clock();
  /// Sets the function that receives the size of each acknowledged append.
  void on_append(std::function<void(core::StreamId, std::size_t bytes)> listener);
  /// Writes to the write-ahead log, at most once a second for all callers together. Success proves
  /// that no other node had taken over at the time of the call.
  ports::Task<core::Result<void>> prove_wal();

 private:
  struct Parts;
  ports::Task<core::Result<stream::ReadReply>> read_since(stream::ReadRequest request);
  explicit Engine(std::unique_ptr<Parts> parts);

  std::unique_ptr<Parts> parts_;
};

}  // namespace drivers
