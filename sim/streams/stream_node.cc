#include "sim/streams/stream_node.h"

#include <boost/asio/this_coro.hpp>

#include "base/ports/concurrency.h"

namespace sim {
namespace {

// Between two tries to stop in order, and how long they are made: see --shutdown-timeout-sec.
constexpr core::Time kStopAgain = std::chrono::milliseconds(50);
constexpr core::Time kStopFor = std::chrono::seconds(30);

ports::Task<core::Result<bool>> follow_now(drivers::Engine& engine, std::string name,
                                           std::weak_ptr<drivers::TailListener> listener,
                                           std::function<void(core::StreamId)> found) {
  const stream::ViewPtr view = engine.context().view();
  const core::StreamId* id = view->names.find(name);
  found(id == nullptr ? core::StreamId{} : *id);
  engine.follow(std::move(name), std::move(listener));
  co_return true;
}

ports::Task<core::Result<bool>> transfer_now(drivers::Node& node, std::string name,
                                             core::NodeId to) {
  const stream::ViewPtr view = node.proposer().view();
  const core::StreamId* id = view->names.find(name);
  if (id == nullptr) co_return false;
  const stream::Command command =
      stream::TransferStream{.life = node.life(), .stream = *id, .to = to};
  CO_TRY(const cmdlog::Outcome outcome, co_await node.proposer().propose(command));
  co_return outcome.holds();
}

}  // namespace

void StreamNode::start() {
  CHECK(state_ == State::down);
  state_ = State::starting;
  starts_ += 1;
  const asio::any_io_executor executor = ports_.world.executor(id_);
  log_ = std::make_unique<SimLog>(ports_.world, *database_, executor);
  set_log_faults(log_faults_);
  if (ports_.lease != nullptr) {
    lease_ = std::make_unique<SimLease>(ports_.world, *ports_.lease);
    set_lease_faults(lease_faults_);
  }
  options_.node = id_;
  drivers::NodePorts with{executor,      *log_,        ports_.store,         ports_.wals(),
                          ports_.timers, lease_.get(), ports_.world.random()};
  node_ = std::make_unique<drivers::Node>(std::move(with), options_);
  node_->on_fatal = [this](const core::Error& error) { give_up(error); };
  node_->log_line = [this](const std::string& line) { log_line(line); };
  node_->proposer().on_change([this](const stream::ViewPtr& view) { on_view(view); });
  ports_.world.spawn(id_, run_start());
}

void StreamNode::set_log_faults(const LogFaults& faults) {
  log_faults_ = faults;
  if (!log_) return;
  log_->faults() = faults;
  if (is_database_lost_) log_->faults().is_cut = true;
}

void StreamNode::set_lease_faults(const LeaseFaults& faults) {
  lease_faults_ = faults;
  if (!lease_) return;
  lease_->faults() = faults;
  if (is_database_lost_) lease_->faults().is_cut = true;
}

void StreamNode::lose_database() {
  is_database_lost_ = true;
  set_log_faults(log_faults_);
  set_lease_faults(lease_faults_);
}

void StreamNode::use_database(SimLogStore& log, SimLeaseStore& lease) {
  CHECK(state_ == State::down);
  database_ = &log;
  if (ports_.lease != nullptr) ports_.lease = &lease;
  is_database_lost_ = is_superseded = false;
}

ports::Task<void> StreamNode::run_start() {
  const auto started = co_await node_->start();
  if (!started) {
    give_up(started.error());
    co_return;
  }
  life_ = node_->life();
  state_ = State::up;
  log_line("is up");
}

/// Called from within the life that ends: it is buried once it has returned to the world.
void StreamNode::give_up(const core::Error& why) {
  last_error_ = why.context;
  log_line("gives up: " + why.context);
  on_give_up(why);
  end_soon();
  const std::uint64_t mine = starts_;
  ports_.world.at(ports_.world.now() + restart_pause, [this, mine] {
    if (starts_ == mine && state_ == State::down) start();
  });
}

void StreamNode::end_soon() {
  const std::uint64_t mine = starts_;
  ports_.world.at(ports_.world.now(), [this, mine] {
    if (starts_ == mine) crash();
  });
}

void StreamNode::crash() {
  if (node_) on_end(*node_);
  ports_.world.kill(id_);
  node_.reset();
  lease_.reset();
  log_.reset();
  state_ = State::down;
  for (const auto& [number, call] : std::exchange(calls_, {})) call->finish();
}

void StreamNode::stop() {
  CHECK(state_ == State::up);
  state_ = State::stopping;
  ports_.world.spawn(id_, run_stop());
}

ports::Task<void> StreamNode::run_stop() {
  const core::Time until = ports_.world.now() + kStopFor;
  for (;;) {
    const auto stopped = co_await node_->stop_engine();
    if (stopped) break;
    log_line("stop: " + stopped.error().context);
    if (ports_.world.now() >= until) break;
    co_await ports_.world.pass(kStopAgain);
  }
  co_await node_->leave();
  end_soon();
}

template <class T>
ports::Task<void> StreamNode::carry_out(drivers::Node& node, Request<T> request,
                                        std::shared_ptr<TypedCall<T>> call) {
  call->answer = co_await request(node);
  call->finish();
}

template <class T>
StreamNode::Answer<T> StreamNode::call(Request<T> request, core::Time waits) {
  const asio::any_io_executor client = co_await asio::this_coro::executor;
  if (state_ != State::up && state_ != State::stopping) {
    co_await ports_.world.pass(std::chrono::milliseconds(1));
    co_return core::fail(core::Errc::unavailable, "the node is down");
  }
  auto mine = std::make_shared<TypedCall<T>>(client);
  const std::uint64_t number = next_call_++;
  calls_.emplace(number, mine);
  ports::spawn(ports_.world.executor(id_), carry_out<T>(*node_, std::move(request), mine));
  if (waits > core::Time(0)) {
    ports_.world.at(ports_.world.now() + waits, [mine] { mine->finish(); });
  }
  while (!mine->is_over) co_await mine->over.wait();
  calls_.erase(number);
  const bool is_lost = !mine->answer || ports_.world.random().chance(lost_answers);
  if (is_lost) co_return core::fail(core::Errc::unknown, "no answer");
  co_return std::move(*mine->answer);
}

StreamNode::Answer<stream::CreateReply> StreamNode::create(stream::CreateRequest request) {
  request.at_ms = ports_.timers.wall_now();
  return call<stream::CreateReply>([request = std::move(request)](drivers::Node& node) {
    return node.engine()->create(request);
  });
}

StreamNode::Answer<stream::AppendReply> StreamNode::append(stream::AppendRequest request) {
  request.at_ms = ports_.timers.wall_now();
  return call<stream::AppendReply>(
      [request = std::move(request)](drivers::Node& node) {
        return node.engine()->append(request);
      },
      patience);
}

StreamNode::Answer<stream::ReadReply> StreamNode::read(stream::ReadRequest request) {
  request.at_ms = ports_.timers.wall_now();
  return call<stream::ReadReply>(
      [request = std::move(request)](drivers::Node& node) { return node.engine()->read(request); },
      patience);
}

StreamNode::Answer<stream::StreamFacts> StreamNode::facts(std::string name) {
  return call<stream::StreamFacts>(
      [name = std::move(name)](drivers::Node& node) { return node.engine()->facts(name); },
      patience);
}

StreamNode::Answer<drivers::DeleteStatus> StreamNode::remove(std::string name) {
  return call<drivers::DeleteStatus>(
      [name = std::move(name)](drivers::Node& node) { return node.engine()->remove(name); });
}

StreamNode::Answer<drivers::TrimStatus> StreamNode::trim(std::string name, core::Offset start) {
  return call<drivers::TrimStatus>([name = std::move(name), start](drivers::Node& node) {
    return node.engine()->trim(name, start);
  });
}

StreamNode::Answer<bool> StreamNode::follow(std::string name,
                                            std::weak_ptr<drivers::TailListener> listener,
                                            std::function<void(core::StreamId)> found) {
  return call<bool>(
      [name = std::move(name), listener, found](drivers::Node& node) {
        return follow_now(*node.engine(), name, listener, found);
      },
      patience);
}

StreamNode::Answer<bool> StreamNode::transfer(std::string name, core::NodeId to) {
  return call<bool>(
      [name = std::move(name), to](drivers::Node& node) { return transfer_now(node, name, to); },
      patience);
}

StreamNode::Answer<bool> StreamNode::ask(std::function<Answer<bool>(drivers::Node&)> request) {
  return call<bool>(std::move(request), patience);
}

}  // namespace sim
