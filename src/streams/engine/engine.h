#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "streams/engine/append/appender.h"
#include "streams/engine/append_line.h"
#include "streams/engine/context.h"
#include "streams/engine/storage/wal_writer.h"
#include "streams/engine/stream_service.h"
#include "streams/model/record/marker.h"

namespace drivers {

class Caretaker;
class IdleOpener;
class Uploader;
class Recovery;
class UseKeeper;

/// The stream engine of one life of one node: everything between a protocol's request and the
/// write-ahead log, the data objects and the command log.
///
///     append ──> check, assign ──> WAL (group commit) ──> durable: acknowledge, publish
///                                                            │
///     read  <── log cache <──────────────────────────────────┤
///           <── data objects <── commit (command log) <── upload
///
/// Lives on the logic thread. `start` first; nothing else before it succeeded.
class Engine final : public StreamService {
 public:
  Engine(EnginePorts ports, core::Life life, const EngineOptions& options);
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

  // What Kafka's administration asks for, engine_topics.cc.
  /// A stream of bytes of that name becomes that of the least loaded node. conflict: it is there.
  ports::Task<core::Result<void>> create_anywhere(
      std::string name, stream::TopicSettings topic = stream::TopicSettings());
  /// conflict: the settings are not `seen` any more, or the topic's first stream is gone.
  ports::Task<core::Result<void>> configure_topic(core::StreamId first, stream::TopicSettings seen,
                                                  stream::TopicSettings wanted);
  /// Deletes a stream whoever owns it: it is handed over to this node first.
  ports::Task<core::Result<DeleteStatus>> remove_anywhere(std::string name);
  /// The first of `count` ids of producers, used by nobody else, ever.
  ports::Task<core::Result<std::uint64_t>> reserve_producers(std::uint32_t count);

  // Transactions of Kafka's producers, engine_transactions.cc.
  /// Has the stream say how a producer's transaction ended, unless none is open there: then it does
  /// already, or never had records of it. Returns once that is durable.
  ports::Task<core::Result<void>> end_transaction(core::StreamId id, stream::Marker marker);
  /// What comes before it is of no transaction that is open. The tail, if none is.
  ports::Task<core::Result<core::Offset>> decided_end(std::string name);
  /// The same at once, of a stream whose tail this node tells; its start, if it was not looked at.
  core::Offset decided_end_of(core::StreamId id) const;
  /// What the stream remembers of those who append to it.
  ports::Task<core::Result<stream::ProducerTable>> producers_of(std::string name);

  /// Returns once data objects hold the stream's records before `end`, which must be durable.
  ports::Task<core::Result<void>> store_up_to(core::StreamId id, core::Offset end);

  /// Tells the stream's live readers to forget the records that key compaction has removed.
  void publish_compaction(core::StreamId id);

  /// Hears of every newer view: what other nodes say about the time.
  void observe(const stream::View& view);

  /// How long the oldest write to the write-ahead log has been under way.
  core::Time wal_stuck_for() const {
    return has_wal() ? queue_.writer()->stuck_for() : core::Time::zero();
  }
  /// Whether the most recently finished write to the write-ahead log failed.
  bool is_wal_failing() const { return has_wal() && queue_.writer()->is_failing(); }
  /// Whether the write-ahead log has been trimmed up to its newest record.
  bool is_wal_trimmed() const;
  /// The number of records that were ever durable in this incarnation's WAL.
  std::uint64_t wal_length() const;
  /// False before the start, after the stop, and while a log for this life cannot be made.
  bool has_wal() const { return queue_.writer() != nullptr; }
  /// Writes to the write-ahead log, at most once a second however many ask. Success proves that
  /// nobody had taken over when this was called.
  ports::Task<core::Result<void>> prove_wal() { return queue_.prove(); }
  /// Of the write-ahead log; null before the start and after the stop.
  const Histogram* flush_times() const {
    return has_wal() ? &queue_.writer()->flush_times() : nullptr;
  }
  EngineContext& context() { return context_; }
  const EngineContext& context() const { return context_; }

 private:
  ports::Task<core::Result<std::unique_ptr<ports::Wal>>> open_wal();
  ports::Task<core::Result<void>> check_generation();
  ports::Task<core::Result<void>> has_begun();
  void begin_writing(std::unique_ptr<ports::Wal> wal);
  ports::Task<void> open_wal_later();
  ports::Task<void> open_adopted();
  bool did_last_life_write() const;
  void assume_uses(const Recovery& recovery, bool has_left);
  ports::Task<core::Result<std::uint64_t>> leave_mark();

  stream::StreamFacts facts_of(const FoundStream& found);

  // Handing streams over, engine_transfer.cc.
  ports::Task<void> run_transfers();
  std::vector<core::StreamId> leaving() const;
  ports::Task<core::Result<void>> hand_over(std::vector<core::StreamId> streams);
  ports::Task<core::Result<void>> store_all_of(core::StreamId id);
  ports::Task<core::Result<void>> take_back(core::StreamId id);
  ports::Task<core::Result<void>> release(std::vector<core::StreamId> streams);
  ports::Task<core::Result<void>> release_all();
  bool is_releasing(core::StreamId id) const { return releasing_.contains(id); }
  void forget_released(core::StreamId id);

  // Appending.
  ports::Task<std::optional<core::Offset>> base_of_repeat(core::StreamId id, std::string wanted);

  // Creating.
  ports::Task<core::Result<stream::CreateReply>> create_alone(stream::CreateRequest request);
  bool awaits_its_first(const FoundStream& found);
  ports::Task<core::Result<stream::CreateReply>> answer_existing(FoundStream found,
                                                                 stream::CreateRequest request);
  ports::Task<core::Result<stream::CreateStatus>> resolve_fork(const stream::CreateRequest& request,
                                                               stream::CreateStream& command,
                                                               stream::FramedBatch& content);
  ports::Task<core::Result<stream::CreateStatus>> place_sub_offset(stream::ForkPoint& point,
                                                                   stream::StreamConfig config,
                                                                   core::Offset tail);
  ports::Task<core::Result<stream::CreateStatus>> add_fork_prefix(stream::ForkPoint point,
                                                                  stream::StreamConfig config,
                                                                  core::WallMs at_ms,
                                                                  stream::FramedBatch& content);
  ports::Task<core::Result<stream::CreateReply>> finish_creation(core::StreamId id,
                                                                 stream::FramedBatch content,
                                                                 bool closed, core::WallMs at_ms);

  // Reading.
  ports::Task<core::Result<std::vector<stream::BatchSlice>>> collect(core::StreamId id,
                                                                     core::Offset from,
                                                                     core::Offset until,
                                                                     std::size_t max_bytes);
  ports::Task<core::Result<std::vector<stream::BatchSlice>>> collect_once(core::StreamId id,
                                                                          core::Offset from,
                                                                          core::Offset until,
                                                                          std::size_t max_bytes);

  EngineContext context_;
  std::unique_ptr<Uploader> uploader_;
  std::unique_ptr<UseKeeper> uses_;
  std::unique_ptr<Caretaker> caretaker_;
  bool is_moving_ = false;              // run_transfers() has not ended.
  std::set<core::StreamId> releasing_;  // The log was asked to close them, and may do so yet.
  bool is_opening_wal_ = false;         // open_wal_later() has not ended.
  ports::Signal wal_change_;            // It is to look, or has ended.
  Creations creations_;
  AppendLine line_;
  StreamFinder finder_;
  StreamOpener opener_;
  std::unique_ptr<IdleOpener> idle_opener_;
  AppendQueue queue_;
  Appender appender_;
};

}  // namespace drivers
