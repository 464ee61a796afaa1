#include <fmt/format.h>

#include "base/cluster/heartbeat_clock.h"
#include "sim/base/draw.h"
#include "sim/streams/cluster_run.h"
#include "sim/streams/draw_engine.h"

namespace sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

std::size_t draw_size(core::Random& random) {
  constexpr std::size_t kSizes[] = {1, 2, 2, 2, 3, 3, 3, 3, 3, 3, 3, 4, 4, 4, 4, 5, 5, 5, 6, 7};
  return kSizes[random.below(std::size(kSizes))];
}

void draw_beats(core::Random& random, StreamNodeOptions& node) {
  node.heartbeat_interval = draw_time(random, milliseconds(150), milliseconds(400));
  node.node_timeout = node.heartbeat_interval * static_cast<int>(3 + random.below(3)) +
                      draw_time(random, milliseconds(0), milliseconds(100));
  node.lease_ttl = draw_time(random, milliseconds(500), milliseconds(1500));
  node.failover_tick = draw_time(random, milliseconds(100), milliseconds(300));
}

void draw_clients(core::Random& random, ClientOptions& clients) {
  clients.streams = 2 + random.below(3);
  clients.producers = 1 + random.below(2);
  clients.ttl_streams = random.below(2);
  clients.most_pause = draw_time(random, milliseconds(60), milliseconds(250));
  clients.deletes = random.chance(50) ? 0 : random.below(15);
  clients.closes = random.chance(60) ? 0 : random.below(8);
  clients.trims = random.chance(30) ? 0 : random.below(40);
  clients.forks = random.chance(30) ? 0 : random.below(40);
  clients.most_forks = 2;
  clients.judges_long_lives = false;
}

void draw_cluster_faults(core::Random& random, ClusterOptions& run) {
  if (random.chance(50)) {
    run.store.unavailable = random.below(10);
    run.store.lost_requests = random.below(5);
    run.store.lost_answers = random.below(5);
    run.store.late_requests = random.below(5);
    run.store.duplicated = random.below(5);
    run.store.late_by = seconds(2);
    if (random.chance(30)) run.store.most_latency = milliseconds(40);
  }
  if (random.chance(60)) {
    run.log.unavailable = random.below(10);
    run.log.lost_requests = random.below(8);
    run.log.lost_answers = random.below(8);
    run.log.late_requests = random.below(8);
    run.log.late_by = seconds(2);
    if (random.chance(40)) run.log.most_latency = milliseconds(60);
  }
  if (random.chance(50)) {
    run.lease.unavailable = random.below(30);
    run.lease.lost_answers = random.below(20);
    run.lease.late_requests = random.below(20);
    run.lease.late_answers = random.below(20);
    run.lease.late_by = seconds(2);
  }
  if (random.chance(40)) run.lost_answers = random.below(8);
}

}  // namespace

ClusterOptions ClusterOptions::draw(std::uint64_t seed) {
  core::Random random(seed * 7919 + 17);
  ClusterOptions run;
  run.nodes = draw_size(random);
  draw_engine(random, run.node.engine);
  run.node.engine.transfer_patience = seconds(2);
  run.node.engine.least_slack_ms =
      50 + static_cast<std::uint32_t>(seed % 8) * 100;  // TTLs are seconds.
  draw_beats(random, run.node);
  run.node.proposer.snapshot_entries = 50 + random.below(500);
  run.node.proposer.kept_entries = random.below(100);
  run.node.proposer.resolve_for = milliseconds(500);
  draw_clients(random, run.clients);
  draw_cluster_faults(random, run);
  run.most_calm = draw_time(random, milliseconds(300), milliseconds(1500));
  run.most_between_transfers = draw_time(random, milliseconds(100), milliseconds(1500));
  run.patience = draw_time(random, milliseconds(300), milliseconds(1500));
  run.most_restart_pause = draw_time(random, milliseconds(100), seconds(3));
  run.lease.is_given_to_all = random.chance(15);
  run.node.newest_format = starting_stream_level(seed);
  return run;
}

core::Time ClusterOptions::takeover_bound() const {
  // As the holder counts, from a beat that it saw just before the node died; the lease of a holder
  // that died has to run out first; then a tick, and what recovering and placing takes.
  const auto beats =
      static_cast<int>(cluster::silence_limit(node.node_timeout, node.heartbeat_interval));
  return node.heartbeat_interval * (beats + 2) + node.lease_ttl * 5 / 4 + node.failover_tick * 2 +
         seconds(1);
}

// ---- what goes wrong -------------------------------------------------------------------------

void ClusterRun::schedule_mishap() {
  const core::Time when = world_.now() + draw_time(chance_, milliseconds(5), options_.most_calm);
  world_.at(when, [this] {
    if (is_healing_) return;
    mishap();
    schedule_mishap();
  });
}

void ClusterRun::mishap() {
  const core::Time timeout = options_.node.node_timeout;
  // Often short, and often so long that others take over.
  const core::Time for_ = chance_.chance(50) ? draw_time(chance_, milliseconds(10), timeout / 2)
                                             : draw_time(chance_, timeout, timeout * 5 / 2);
  const core::Time end = world_.now() + for_;
  ClusterNode& node = cluster_.node(chance_.below(cluster_.size()));
  const std::string who = name_of(node.process());
  const auto ends = [this, end](std::function<void()> over) {
    world_.at(end, [this, over] {
      if (!is_healing_) over();
    });
  };
  const std::uint64_t kind = chance_.below(100);
  if (kind < 22) {
    kill(node, for_);
    if (chance_.chance(15)) kill(cluster_.node(chance_.below(cluster_.size())), for_);
  } else if (kind < 44) {
    pause(node, for_);
  } else if (kind < 52) {
    stop(node, for_);
  } else if (kind < 66) {
    history_.note(who + ": its way to the log is cut");
    judge_.reached()["log cut"] += 1;
    set_log_down(node, true);
    ends([this, &node] { set_log_down(node, false); });
  } else if (kind < 72) {
    history_.note(who + ": its way to the objects is cut");
    judge_.reached()["objects cut"] += 1;
    node.objects().faults().is_cut = true;
    ends([&node] { node.objects().faults().is_cut = false; });
  } else if (kind < 77) {
    history_.note(who + ": its way to the write-ahead logs is cut");
    judge_.reached()["WAL cut"] += 1;
    node.wal_objects().faults().is_cut = true;
    ends([&node] { node.wal_objects().faults().is_cut = false; });
  } else if (kind < 84) {
    history_.note(who + ": its write-ahead log hangs");
    judge_.reached()["WAL hangs"] += 1;
    node.wal_objects().faults().is_hung = true;
    world_.at(end + timeout, [&node] { node.wal_objects().faults().is_hung = false; });
  } else if (kind < 88) {
    history_.note(who + ": is slow");
    node.objects().faults().delay = node.wal_objects().faults().delay = milliseconds(50);
    ends([&node] {
      node.objects().faults().delay = node.wal_objects().faults().delay = core::Time(0);
    });
  } else if (kind < 95) {
    cut(node, for_);
  } else if (kind < 98) {
    history_.note("the store is down");
    judge_.reached()["store down"] += 1;
    store_.faults().is_down = true;
    ends([this] { store_.faults().is_down = false; });
  } else {
    history_.note("the log is down");
    judge_.reached()["log down"] += 1;
    for (std::size_t i = 0; i < cluster_.size(); ++i) set_log_down(cluster_.node(i), true);
    ends([this] {
      for (std::size_t i = 0; i < cluster_.size(); ++i) set_log_down(cluster_.node(i), false);
    });
  }
}

void ClusterRun::kill(ClusterNode& node, core::Time pause) {
  history_.note(name_of(node.process()) + " is killed");
  judge_.reached()["kill"] += 1;
  node.process().crash();
  world_.at(world_.now() + pause, [this, &node] {
    if (!is_healing_) restart(node);
  });
}

void ClusterRun::pause(ClusterNode& node, core::Time for_) {
  if (node.process().state() == StreamNode::State::down) return;
  history_.note(name_of(node.process()) + " stands still");
  judge_.reached()["pause"] += 1;
  world_.pause(node.process().id());
  world_.at(world_.now() + for_, [this, &node] {
    history_.note(name_of(node.process()) + " goes on");
    world_.resume(node.process().id());
  });
}

void ClusterRun::stop(ClusterNode& node, core::Time pause) {
  if (!node.process().is_up()) return;
  history_.note(name_of(node.process()) + " is told to stop");
  judge_.reached()["stop"] += 1;
  node.process().stop();
  world_.at(world_.now() + pause, [this, &node] {
    if (!is_healing_) restart(node);
  });
}

/// From everything but its clients.
void ClusterRun::cut(ClusterNode& node, core::Time for_) {
  history_.note(name_of(node.process()) + " is cut off");
  judge_.reached()["cut off"] += 1;
  const auto set = [this, &node](bool is_cut) {
    node.objects().faults().is_cut = node.wal_objects().faults().is_cut = is_cut;
    set_log_down(node, is_cut);
    LeaseFaults lease = options_.lease;
    lease.is_cut = is_cut;
    node.process().set_lease_faults(lease);
  };
  set(true);
  world_.at(world_.now() + for_, [this, set] {
    if (!is_healing_) set(false);
  });
}

void ClusterRun::restart(ClusterNode& node) {
  if (node.process().state() == StreamNode::State::down) node.process().start();
}

void ClusterRun::set_log_down(ClusterNode& node, bool is_cut) {
  LogFaults faults = options_.log;
  faults.is_cut = is_cut;
  node.process().set_log_faults(faults);
}

/// Streams are sent from node to node, also back before they have arrived.
ports::Task<void> ClusterRun::run_transfers() {
  core::Random random(chance_.next());
  while (!are_transfers_over_) {
    co_await world_.pass(draw_time(random, milliseconds(5), options_.most_between_transfers));
    const std::vector<std::string>& names = clients_.names();
    if (names.empty() || are_transfers_over_) continue;
    const std::string name = names[random.below(names.size())];
    const core::NodeId to = cluster_.any().process().id();
    StreamNode& asked = cluster_.any().process();
    const auto moved = co_await asked.transfer(name, to);
    if (!moved) continue;
    history_.note(fmt::format("{} is to go to node {}: {}", name, raw(to), *moved));
  }
}

void ClusterRun::heal() {
  history_.note("all is well again");
  is_healing_ = are_transfers_over_ = true;
  store_.faults() = StoreFaults{};
  for (std::size_t i = 0; i < cluster_.size(); ++i) {
    ClusterNode& node = cluster_.node(i);
    node.objects().faults() = node.wal_objects().faults() = LinkFaults{};
    node.process().set_log_faults(LogFaults{});
    node.process().set_lease_faults(LeaseFaults{});
    node.process().lost_answers = 0;
    node.process().restart_pause = milliseconds(50);
    world_.resume(node.process().id());
    restart(node);
  }
}

}  // namespace sim
