#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/core/ids.h"
#include "base/core/result.h"
#include "base/core/time.h"
#include "base/ports/timers.h"
#include "streams/engine/log/proposer.h"

namespace drivers {

struct HeartbeatOptions {
  core::NodeId node{};
  std::string address;  // Where clients reach this node.
  std::uint32_t slots = 1;
  std::string kafka{};  // The same for Kafka's clients: HOST:PORT.
  std::string kafka_external{};
  std::string build{};                                   // For people.
  std::uint32_t newest_format = cluster::kNewestFormat;  // That this build reads (rule P10).
  std::uint64_t token = 0;  // Drawn at random by each process: makes the registration repeatable.
  core::Time interval = std::chrono::seconds(5);
  /// What a heartbeat says beside that the node lives.
  std::function<cluster::Heartbeat(core::Life)> beat = [](core::Life life) {
    return cluster::Heartbeat{.life = life};
  };
  /// The log took a heartbeat that was sent then: until the node timeout after it nobody else has
  /// taken over.
  std::function<void(core::Time sent)> on_beat = [](core::Time) {};
};

/// One life of this node: registers it, beats, and notices when it is over.
class Heartbeat {
 public:
  Heartbeat(Proposer& proposer, ports::Timers& timers, HeartbeatOptions options)
      : proposer_(proposer), timers_(timers), options_(std::move(options)) {}

  /// Begins a new life. Waits as long as the log is away.
  ports::Task<core::Result<core::Life>> register_node();

  /// Beats until the life is over, then returns why. fenced: the node was fenced, or registered
  /// again by another process. It must stop at once: others take over what it owns.
  ports::Task<core::Error> run();

  /// Ends the life in order. Whatever comes of it, this process has nothing more to say.
  ports::Task<core::Result<void>> fence_self();

  core::Life life() const { return life_; }

 private:
  std::string why_refused(cmdlog::Verdict verdict) const;
  core::Time pause_after_stall() const;
  ports::Task<void> run_beats();
  ports::Task<core::Error> run_watch();

  Proposer& proposer_;
  ports::Timers& timers_;
  HeartbeatOptions options_;
  core::Life life_{};
};

}  // namespace drivers
