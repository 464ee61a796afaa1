#include "sim/containers/raft.h"

#include <boost/asio/post.hpp>
#include <limits>
#include <utility>

#include "containers/adapters/raft/raft_runner.h"
#include "sim/base/draw.h"
#include "sim/containers/memory_disk.h"

namespace sim {

using adapters::AppliedLog;
using adapters::RaftMember;
using adapters::RaftWorld;

namespace {

constexpr std::uint32_t kThreadBit = 1u << 30;  // No node has such a number.
constexpr std::uint64_t kMostWrittenInCrash = 3;

}  // namespace

class SimRaft::Runner final : public adapters::RaftRunner {
 public:
  explicit Runner(SimRaft& raft)
      : raft_(raft),
        world_(raft.world_),
        disk_(*raft.disk_),
        thread_(world_.executor(raft.thread_)) {
    CHECK(std::exchange(raft_.runner_, this) == nullptr);
  }

  ~Runner() override {
    world_.kill(raft_.thread_);
    raft_.runner_ = nullptr;
    disk_.crash(world_.random().below(kMostWrittenInCrash + 1));
    member_->close([] {});
  }

  core::Result<void> start(AppliedLog& log, RaftWorld world, Listener changed) override {
    log_ = &log;
    if (raft_.snapshot_) log.keep_snapshot(*raft_.snapshot_);
    world.retire = [](const std::string&) {};
    member_.emplace(disk_, log, settings_of(raft_.options), std::move(world),
                    [this, changed = std::move(changed)] {
                      tell_judge();
                      changed(*member_);
                    });
    tick_later(raft_.options.heartbeat);
    return member_->start();
  }

  void post(Job job) override {
    asio::post(thread_, [this, job = std::move(job)] { job(*member_); });
  }

  bool has_room() override { return true; }

  ports::Task<core::Result<void>> store(ports::LogSnapshot snapshot) override {
    co_await world_.pass(draw_write());
    if (log_->snapshot_index() < snapshot.index) {
      raft_.snapshot_ = snapshot;
      log_->keep_snapshot(std::move(snapshot));
    }
    co_return core::Result<void>();
  }

  /// One after the other.
  void write_later() {
    if (std::exchange(is_writing_, true)) return;
    after(draw_write(), [this] {
      is_writing_ = false;
      disk_.finish_one();
      if (disk_.is_busy()) write_later();
    });
  }

 private:
  core::Time draw_write() { return draw_time(world_.random(), {}, raft_.longest_write); }

  void after(core::Time pause, std::function<void()> event) {
    world_.at(world_.now() + pause,
              [thread = thread_, event = std::move(event)] { asio::post(thread, event); });
  }

  void tick_later(core::Time interval) {
    after(interval, [this, interval] {
      disk_.tick();
      tick_later(interval);
    });
  }

  void tell_judge() {
    const core::NodeId self = raft_.options.self;
    if (const ports::Standing standing = member_->standing(); standing.is_leader) {
      raft_.judge_.see_leader(raft_.generation_, self, standing.term);
    }
    const core::Index after = std::exchange(judged_, log_->last());
    const auto entries = log_->read(after, std::numeric_limits<std::size_t>::max());
    if (!entries) return;  // A snapshot came in their place; the next entry's checksum covers them.
    for (const ports::LogEntry& entry : *entries) {
      raft_.judge_.see_committed(raft_.generation_, self, entry);
    }
  }

  SimRaft& raft_;
  SimWorld& world_;
  MemoryDisk& disk_;
  const asio::any_io_executor thread_;
  AppliedLog* log_ = nullptr;
  std::optional<RaftMember> member_;
  bool is_writing_ = false;
  core::Index judged_{};
};

SimRaft::SimRaft(SimWorld& world, RaftJudge& judge, core::NodeId self)
    : world_(world),
      judge_(judge),
      thread_(static_cast<core::NodeId>(core::raw(self) | kThreadBit)) {
  options.self = self;
  prepare_to_join(1);
}

SimRaft::~SimRaft() = default;

void SimRaft::prepare_to_join(std::uint64_t generation) {
  CHECK(runner_ == nullptr);
  generation_ = generation;
  snapshot_.reset();
  const auto now_ms = [this] {
    return static_cast<std::uint64_t>((world_.now() - slept_) / std::chrono::milliseconds(1));
  };
  disk_ = std::make_unique<MemoryDisk>(now_ms, [this] {
    if (runner_ != nullptr) runner_->write_later();
  });
  disk_->on_installation = [this] { judge_.see_installation(); };
}

void SimRaft::bootstrap(const std::string& address) {
  disk_->bootstrap({{core::raw(options.self), address, adapters::kRaftVoter}});
}

void SimRaft::begin_group(std::uint64_t generation, const std::string& address,
                          ports::LogSnapshot snapshot) {
  prepare_to_join(generation);
  AppliedLog log;
  log.begin_after(std::move(snapshot));
  disk_->bootstrap_from({{core::raw(options.self), address, adapters::kRaftVoter}}, log.encode());
}

core::Result<std::unique_ptr<adapters::RaftLog>> SimRaft::open(asio::any_io_executor executor,
                                                               ports::Peers& peers,
                                                               ports::Timers& timers) {
  options.seed = world_.random().next();
  return adapters::RaftLog::open(std::move(executor), peers, timers, options,
                                 std::make_unique<Runner>(*this));
}

core::Result<adapters::KeptLog> SimRaft::read_kept_log() const {
  return adapters::read_kept_log(snapshot_, disk_->durable());
}

void SimRaft::set_paused(bool is_paused) {
  if (runner_ == nullptr) return;
  is_paused ? world_.pause(thread_) : world_.resume(thread_);
}

void SimRaft::set_next_write_fails(bool fails) {
  disk_->fails = fails;
}

}  // namespace sim
