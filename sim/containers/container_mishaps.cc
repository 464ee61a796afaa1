#include <fmt/format.h>

#include <algorithm>

#include "containers/model/state/features.h"
#include "sim/base/draw.h"
#include "sim/base/released_levels.h"
#include "sim/containers/container_run.h"

namespace sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

ContainerRunOptions ContainerRunOptions::draw(std::uint64_t seed) {
  core::Random random(seed * 7919 + 23);
  ContainerRunOptions run;
  constexpr std::size_t kSizes[] = {1, 2, 3, 3, 3, 3, 3, 4, 4, 5, 5, 6};
  run.nodes = kSizes[random.below(std::size(kSizes))];
  run.voters = run.nodes < 5 || random.chance(50) ? std::min<std::size_t>(run.nodes, 3) : 5;
  if (random.chance(15)) run.voters = 1;  // Its lead outlasts all but its process.
  run.without_guard = random.chance(20) ? 1 : 0;
  run.most_calm = draw_time(random, seconds(1), seconds(8));
  run.settings.probe_interval_ms = 300 + random.below(900);
  run.settings.fence_timeout_ms = run.settings.probe_interval_ms + 700 + random.below(2000);
  run.settings.node_timeout_ms = run.settings.fence_timeout_ms + 100 + random.below(3000);
  run.settings.stop_grace_ms = 100 + random.below(3000);
  if (random.chance(40)) run.first_election_timeout = draw_time(random, seconds(1), seconds(10));
  if (random.chance(50)) run.answer_timeout = draw_time(random, milliseconds(200), seconds(2));
  if (random.chance(30)) run.longest_write = draw_time(random, milliseconds(5), milliseconds(50));
  if (random.chance(30)) run.doubled_messages = random.below(10);
  if (random.chance(30)) run.lost_messages = random.below(10);
  if (random.chance(30)) run.lost_engine_answers = random.below(5);
  run.has_emergencies = random.chance(40);
  (void)random.chance(30);  // Without this draw, every seed would get other options below.
  run.format_level = starting_level(seed, kReleasedContainerLevels, container::kOldestFormat,
                                    container::kNewestFormat);
  run.has_network = random.chance(85);
  run.starts_with_network = run.has_network && random.chance(85) &&
                            run.format_level >= container::feature::kClusterNetwork.level;
  // The kernel counts an address's lifetime in whole seconds, which a shorter timeout cannot cover.
  run.has_floating_ip = run.has_network && run.settings.fence_timeout_ms >= 2000;
  run.has_unsupported_host = run.nodes > 2 && random.chance(15);
  if (run.has_network && random.chance(10)) run.settings.handover = container::Handover::prompt;
  run.has_drive_faults = random.chance(60);
  run.has_storage_fence = random.chance(50);
  if (run.format_level >= container::feature::kStorageFencing.level) {
    run.settings.drive_timeout_ms = 5000 + random.below(20'000);
    run.has_managed_drive = run.has_storage_fence && random.chance(60);
  }
  return run;
}

void ContainerRun::schedule_mishap() {
  const core::Time pause = draw_time(chance_, milliseconds(50), options_.most_calm);
  after(pause, [this] {
    mishap();
    schedule_mishap();
  });
}

/// Not once everything is to be well.
void ContainerRun::after(core::Time pause, std::function<void()> event) {
  world_.at(world_.now() + pause, [this, event = std::move(event)] {
    if (!is_healing_) event();
  });
}

/// Most that is subtle needs two mishaps, one of them the leader's.
ContainerHost& ContainerRun::victim() {
  const auto leads = [](const auto& host) {
    return host->daemon() != nullptr && host->consensus().standing().is_leader;
  };
  const auto leader = std::find_if(hosts_.begin(), hosts_.end(), leads);
  return leader != hosts_.end() && chance_.chance(25) ? **leader : any();
}

void ContainerRun::mishap() {
  const core::Time timeout = milliseconds(options_.settings.node_timeout_ms);
  // Often short, and often so long that others take over.
  const core::Time for_ = chance_.chance(50) ? draw_time(chance_, milliseconds(10), timeout / 2)
                                             : draw_time(chance_, timeout, timeout * 3);
  ContainerHost& host = victim();
  if (options_.has_emergencies && chance_.chance(15)) return emergency_mishap(host, for_);
  const std::uint64_t kind = chance_.below(120);
  if (kind < 35) {
    process_mishap(host, kind, for_);
  } else if (kind < 55) {
    machine_mishap(host, kind - 35, for_);
  } else if (kind < 100) {
    link_mishap(host, kind - 55, for_);
  } else {
    log_mishap(host, kind - 100, for_);
  }
}

/// One of the three processes of a node goes, and the others live on.
void ContainerRun::process_mishap(ContainerHost& host, std::uint64_t kind, core::Time for_) {
  if (kind < 12) {
    note(name_of(host) + ": its daemon is killed");
    count("daemon killed");
    host.kill_daemon();
    after(for_, [&host] { host.start_daemon(); });
  } else if (kind < 22) {
    note(name_of(host) + ": its daemon stands still");
    count("daemon paused");
    host.pause_daemon();
    after(for_, [this, &host] {
      note(name_of(host) + ": its daemon goes on");
      host.resume_daemon();
    });
  } else if (kind < 24) {
    const core::Time slow = draw_time(chance_, milliseconds(100), seconds(8));
    note(fmt::format("{}: its engine takes up to {} ms", name_of(host), slow / milliseconds(1)));
    count("slow engine");
    host.set_engine_faults({.lost_answers = options_.lost_engine_answers, .most_latency = slow});
    after(2 * for_, [this, &host] {
      host.set_engine_faults({.lost_answers = options_.lost_engine_answers});
    });
  } else if (kind < 28) {
    note(name_of(host) + ": its engine hangs");
    count("engine hangs");
    host.machine().hang();
    after(for_, [&host] { host.machine().resume(); });
  } else if (kind < 31) {
    note(name_of(host) + ": its engine is gone");
    count("engine gone");
    host.machine().stop_engine();
    after(for_, [&host] { host.machine().start_engine(); });
  } else {
    note(name_of(host) + ": its guard dies and is replaced");
    count("guard killed");
    host.guard().kill();
    after(milliseconds(chance_.below(1000)), [&host] {
      if (host.has_power() && !host.is_suspended()) host.guard().start();
    });
  }
}

void ContainerRun::machine_mishap(ContainerHost& host, std::uint64_t kind, core::Time for_) {
  if (kind < 3) {
    note(name_of(host) + ": its machine is turned off");
    count("turned off");
    host.shut_down();
    after(for_, [&host] { host.restore_power(); });
  } else if (kind < 9) {
    note(name_of(host) + ": its power is cut");
    count("power cut");
    host.cut_power();
    after(for_, [&host] { host.restore_power(); });
  } else if (kind < 15) {
    note(name_of(host) + ": its machine is suspended");
    count("suspend");
    host.suspend();
    after(for_, [this, &host] {
      note(name_of(host) + ": its machine wakes up");
      host.wake_up();
    });
  } else if (kind < 18) {
    const core::WallMs step = static_cast<core::WallMs>(chance_.below(7'200'000)) - 3'600'000;
    note(fmt::format("{}: its wall clock jumps by {} ms", name_of(host), step));
    count("clock step");
    host.timers().set_wall(host.timers().wall_now() + step);
  } else {
    note(name_of(host) + ": its shared drive goes away");
    count("drive gone");
    host.files().mounted.erase("shared");
    after(for_, [this, &host] { host.files().mounted = drives_.at(host.id()); });
  }
}

void ContainerRun::link_mishap(ContainerHost& host, std::uint64_t kind, core::Time for_) {
  const core::NodeId id = host.id();
  const core::NodeId other = any().id();
  if (kind < 18) {
    note(name_of(host) + " is cut off");
    count("cut off");
    net_.set_isolated(id, true);
    after(for_, [this, id] { net_.set_isolated(id, false); });
    if (chance_.chance(70)) return;
    // Its guard is on its own when the deadline comes.
    const core::Time fence = milliseconds(options_.settings.fence_timeout_ms);
    after(draw_time(chance_, milliseconds(0), fence), [this, &host] {
      note(name_of(host) + ": and its daemon is killed");
      count("cut off and killed");
      host.kill_daemon();
    });
    after(for_, [&host] { host.start_daemon(); });
  } else if (kind < 30) {
    const bool is_deaf = chance_.chance(50);
    note(name_of(host) + (is_deaf ? " hears nobody" : " is heard by nobody"));
    count("one way cut");
    const auto set = [this, id, is_deaf](bool is_cut) {
      for (const auto& peer : hosts_) {
        PeerFaults& way = is_deaf ? net_.faults(peer->id(), id) : net_.faults(id, peer->id());
        way.is_cut = is_cut;
      }
    };
    set(true);
    after(for_, [set] { set(false); });
  } else if (kind < 38) {
    note(fmt::format("{} and node {} do not hear each other", name_of(host), core::raw(other)));
    count("link cut");
    net_.set_cut(id, other, true);
    after(for_, [this, id, other] { net_.set_cut(id, other, false); });
  } else {
    const core::Time late = draw_time(chance_, milliseconds(20), milliseconds(4000));
    note(fmt::format("{}: what it sends is up to {} ms late", name_of(host),
                     late / milliseconds(1)));
    count("slow link");
    const auto set = [this, id](core::Time latency) {
      for (const auto& peer : hosts_) net_.faults(id, peer->id()).most_latency = latency;
    };
    set(late);
    after(for_, [set] { set(milliseconds(1)); });
  }
}

void ContainerRun::log_mishap(ContainerHost& host, std::uint64_t kind, core::Time for_) {
  if (kind < 12) {
    // It hears of its leader at once, and of what was decided much later.
    const core::Time slow = draw_time(chance_, milliseconds(100), seconds(5));
    note(fmt::format("{}: its disk takes up to {} ms", name_of(host), slow / milliseconds(1)));
    count("slow disk");
    host.raft().longest_write = slow;
    after(2 * for_, [this, &host] { host.raft().longest_write = options_.longest_write; });
  } else if (kind < 16) {
    note(name_of(host) + ": its next write fails");
    host.raft().set_next_write_fails(true);
  } else {
    note(name_of(host) + ": the thread of its log hangs");
    count("log hangs");
    host.pause_log();
    after(for_, [&host] { host.resume_daemon(); });
  }
}

void ContainerRun::heal() {
  note("all is well again");
  is_healing_ = true;
  storage_.failure.reset();
  for (const auto& host : hosts_) {
    for (const auto& peer : hosts_) net_.faults(host->id(), peer->id()) = PeerFaults{};
    net_.set_isolated(host->id(), false);
    host->raft().longest_write = options_.longest_write;
    host->raft().set_next_write_fails(false);
    host->drives().set_hung("shared", false);
    host->wake_up();
    host->restore_power();
    host->machine().start_engine();
    host->machine().resume();
    host->set_engine_faults({});
    host->network().faults = {};
    host->network().is_tunnel_blocked = false;
    host->network().missing.clear();
    host->guard().start();
    host->resume_daemon();
    host->start_daemon();
    host->files().mounted = drives_.at(host->id());
  }
}

}  // namespace sim
