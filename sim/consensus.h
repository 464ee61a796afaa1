#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "ports/command_log.h"
#include "ports/consensus.h"
#include "ports/signal.h"
#include "sim/log.h"
#include "sim/peers.h"
#include "sim/world.h"

namespace sim {

class SimConsensus;

/// What goes wrong with proposals, in percent of them.
struct ConsensusFaults {
  std::uint64_t unavailable = 0;   // Refused; nothing happens.
  std::uint64_t lost_answers = 0;  // Answered `unknown`; happened.
  std::uint64_t late = 0;          // Answered `unknown`; may happen up to `late_by` afterwards.
  core::Time late_by = std::chrono::seconds(5);
};

/// A group that keeps one command log by majority, as its members see it: terms, elections over the
/// same links as sim::Peers, leaders that do not know yet that they were replaced, members that lag
/// behind. How a real one agrees is raft's affair; here an entry is in the log if, at that moment,
/// a majority of voters hears the leader, is heard by it, and knows of no later term.
///
/// Kept by the world: it outlives the processes.
class SimGroup {
 public:
  SimGroup(SimWorld& world, PeerNet& net, SimLogStore& log);
  SimGroup(const SimGroup&) = delete;
  SimGroup& operator=(const SimGroup&) = delete;

  /// The group's first member.
  void begin(core::NodeId node);
  /// The same, with a log that goes on behind `snapshot`.
  void begin_from(core::NodeId node, ports::LogSnapshot snapshot);

  /// A process that stands still hears nobody and speaks to nobody.
  void set_paused(core::NodeId node, bool is_paused) { seats_[node].is_paused = is_paused; }

  ConsensusFaults& faults() { return faults_; }
  /// Raft's do once they hear of no majority. Nothing may hang on it.
  bool leaders_give_up = true;
  /// A member that was away hears from its leader at once, but gets what it missed up to so much
  /// later.
  core::Time most_catch_up{0};
  /// Who leads by the newest term, if anybody does.
  std::optional<core::NodeId> leader() const;
  std::uint64_t elections() const { return elections_; }

 private:
  friend class SimConsensus;

  /// A proposal that its leader has and no majority has yet.
  struct Pending {
    std::vector<std::string> batch;
    std::shared_ptr<std::optional<core::Index>> answer;
  };

  /// What a member knows: it survives its processes.
  struct Seat {
    SimConsensus* process = nullptr;
    bool is_paused = false;
    std::uint64_t term = 0;
    std::optional<core::NodeId> leader;
    bool is_leader = false;
    bool is_settled = false;
    core::Time led{0};       // When it last heard from a leader.
    core::Time heard{0};     // The same, or when it last asked for votes.
    core::Time fed_from{0};  // Gets no entries before.
    core::Time sure{0};      // A leader, of its majority.
    core::Time patience{0};  // Without a leader, before it asks for votes.
    core::Time alive{0};
    core::Index stored{};
    core::Index committed{};  // That it knows of.
    std::vector<ports::Member> members;
    std::deque<Pending> pending;  // A leader's.
    std::optional<ports::LogSnapshot> snapshot;
  };

  void tick();
  void lead(core::NodeId self, Seat& seat);
  void campaign(core::NodeId self, Seat& seat);
  void step_down(Seat& seat, std::uint64_t term);
  void commit(core::NodeId self, Seat& seat);
  bool is_awake(const Seat& seat) const { return seat.process != nullptr && !seat.is_paused; }
  bool hear_each_other(core::NodeId one, core::NodeId other);
  /// Voters that would back this one in that term; whether they are a majority.
  bool has_majority(core::NodeId self, const std::function<bool(const Seat&)>& backs);
  core::Time draw_patience();
  void notify(Seat& seat);

  SimWorld& world_;
  PeerNet& net_;
  SimLogStore& log_;
  ConsensusFaults faults_;
  std::map<core::NodeId, ports::Member> members_;
  std::map<core::NodeId, Seat> seats_;
  std::uint64_t elections_ = 0;
  std::optional<ports::LogSnapshot> base_;  // What the log's first entry follows.
};

/// One process of a member.
class SimConsensus final : public ports::CommandLog, public ports::Consensus {
 public:
  SimConsensus(SimGroup& group, core::NodeId self, asio::any_io_executor executor);
  ~SimConsensus() override;

  ports::Task<core::Result<core::Index>> append(std::vector<std::string> batch,
                                                ports::LogSpace space) override;
  ports::Task<core::Result<std::vector<ports::LogEntry>>> read(core::Index after,
                                                               std::size_t limit) override;
  ports::Task<core::Result<void>> wait(core::Index after) override;
  ports::Task<core::Result<std::optional<ports::LogSnapshot>>> load_snapshot() override;
  ports::Task<core::Result<void>> store_snapshot(ports::LogSnapshot snapshot) override;
  ports::Task<core::Result<void>> truncate(core::Index upto) override;

  ports::Standing standing() const override;
  void on_change(std::function<void()> listener) override { listener_ = std::move(listener); }
  ports::Task<core::Result<void>> add(core::NodeId node, std::string address) override;
  ports::Task<core::Result<void>> set_vote(core::NodeId node, bool votes) override;
  ports::Task<core::Result<void>> remove(core::NodeId node) override;
  std::vector<Progress> progress() const override;

 private:
  friend class SimGroup;

  SimGroup::Seat& seat() const { return group_.seats_.at(self_); }
  ports::Task<core::Result<void>> change(std::function<core::Result<void>()> change);

  SimGroup& group_;
  const core::NodeId self_;
  asio::any_io_executor executor_;
  std::function<void()> listener_ = [] {};
  ports::Signal committed_;
};

}  // namespace sim
