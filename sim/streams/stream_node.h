#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "sim/base/log.h"
#include "sim/base/world.h"
#include "sim/streams/lease.h"
#include "sim/streams/stream_access.h"
#include "streams/engine/context.h"
#include "streams/node/node.h"

namespace sim {

/// What a stream node works on. All of it outlives the node's crashes.
struct StreamNodePorts {
  SimWorld& world;
  SimLogStore& log;
  ports::ObjectStore& store;
  std::function<ports::WalStore&()> wals;  // Asked once by each life, at its beginning.
  ports::Timers& timers;
  SimLeaseStore* lease = nullptr;  // Null: the node is alone.
};

/// Of a drivers::Node, but for `node`.
using StreamNodeOptions = drivers::NodeOptions;

/// One simulated process of the stream service: what the program runs (drivers::Node), without
/// protocols. It can be killed between any two steps of the world and started again at its next
/// epoch.
///
/// The requests are called from coroutines of other nodes ("clients"), and dated by this one's
/// clock. What `elsewhere` says is the caller's to follow.
class StreamNode final : public StreamAccess {
 public:
  enum class State { down, starting, up, stopping };

  StreamNode(StreamNodePorts ports, core::NodeId node, StreamNodeOptions options)
      : ports_(std::move(ports)), id_(node), options_(std::move(options)), database_(&ports_.log) {}
  ~StreamNode() override { crash(); }

  /// Begins a life. What fails on the way ends it, and the next one begins a little later.
  void start();
  /// The process is gone, whatever it was doing.
  void crash();
  /// Stops in order; `down` once done.
  void stop();

  core::NodeId id() const { return id_; }
  State state() const { return state_; }
  bool is_up() const { return state_ == State::up; }
  bool is_down() const { return state_ == State::down || state_ == State::starting; }
  /// The newest one that is, or was, up.
  core::Life life() const { return life_; }
  std::uint64_t lives() const override { return starts_; }
  /// Null while it is down, the engine also while it starts.
  drivers::Engine* engine() { return node_ ? node_->engine() : nullptr; }
  drivers::Proposer* proposer() { return node_ ? &node_->proposer() : nullptr; }
  drivers::Node* node() { return node_.get(); }
  /// Why the last start failed, or the node gave up. Empty: neither.
  const std::string& last_error() const { return last_error_; }
  StreamNodeOptions& options() { return options_; }
  void set_log_faults(const LogFaults& faults);
  void set_lease_faults(const LeaseFaults& faults);

  const SimLogStore& database() const { return *database_; }
  /// The command log and the lease are unavailable until use_database().
  void lose_database();
  /// Configures another database. The node must be down. A single node ignores the lease.
  void use_database(SimLogStore& log, SimLeaseStore& lease);
  /// A recovery has replaced this node's command log. use_database() clears this.
  bool is_superseded = false;

  /// Percent of answers that do not reach the client.
  std::uint64_t lost_answers = 0;
  /// How long clients wait for an answer; it is lost then. 0: for ever. Who creates or deletes
  /// always waits: a request that comes late would do it again.
  core::Time patience{0};
  /// Between a failed start, or the end of a life, and the next one; a supervisor waits too.
  core::Time restart_pause = std::chrono::milliseconds(50);
  /// What the node would write into its log.
  std::function<void(const std::string&)> log_line = [](const std::string&) {};
  /// Hears of each newer view of this node, of each error that ends a life...
  std::function<void(const stream::ViewPtr&)> on_view = [](const stream::ViewPtr&) {};
  std::function<void(const core::Error&)> on_give_up = [](const core::Error&) {};
  /// ...and of the end of each life, before anything of it goes.
  std::function<void(const drivers::Node&)> on_end = [](const drivers::Node&) {};

  Answer<stream::CreateReply> create(stream::CreateRequest request) override;
  Answer<stream::AppendReply> append(stream::AppendRequest request) override;
  Answer<stream::ReadReply> read(stream::ReadRequest request) override;
  Answer<stream::StreamFacts> facts(std::string name) override;
  Answer<drivers::DeleteStatus> remove(std::string name) override;
  Answer<drivers::TrimStatus> trim(std::string name, core::Offset start) override;
  Answer<bool> follow(std::string name, std::weak_ptr<drivers::TailListener> listener,
                      std::function<void(core::StreamId)> found) override;
  /// As an operator asks for it. False: the log refused.
  Answer<bool> transfer(std::string name, core::NodeId to);
  /// Any other request; it runs on this node.
  Answer<bool> ask(std::function<Answer<bool>(drivers::Node&)> request);

 private:
  /// A request under way; the client waits for it.
  struct Call {
    explicit Call(asio::any_io_executor client) : over(std::move(client)) {}
    virtual ~Call() = default;
    ports::Signal over;
    bool is_over = false;
    void finish() {
      is_over = true;
      over.notify_all();
    }
  };
  template <class T>
  struct TypedCall final : Call {
    using Call::Call;
    std::optional<core::Result<T>> answer;
  };
  template <class T>
  using Request = std::function<Answer<T>(drivers::Node&)>;

  template <class T>
  Answer<T> call(Request<T> request, core::Time waits = core::Time(0));
  template <class T>
  static ports::Task<void> carry_out(drivers::Node& node, Request<T> request,
                                     std::shared_ptr<TypedCall<T>> call);

  ports::Task<void> run_start();
  ports::Task<void> run_stop();
  void give_up(const core::Error& why);
  void end_soon();

  StreamNodePorts ports_;
  core::NodeId id_;
  StreamNodeOptions options_;
  SimLogStore* database_;
  bool is_database_lost_ = false;
  State state_ = State::down;
  core::Life life_;
  std::uint64_t starts_ = 0;
  std::string last_error_;
  LogFaults log_faults_;
  LeaseFaults lease_faults_;
  std::unique_ptr<SimLog> log_;
  std::unique_ptr<SimLease> lease_;
  std::unique_ptr<drivers::Node> node_;
  std::map<std::uint64_t, std::shared_ptr<Call>> calls_;  // By number, so that order is no chance.
  std::uint64_t next_call_ = 0;
};

}  // namespace sim
