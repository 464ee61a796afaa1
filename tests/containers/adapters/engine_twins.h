#pragma once

#include <array>
#include <memory>
#include <utility>

#include "base/adapters/clock/asio_timers.h"
#include "containers/adapters/docker/docker_engine.h"
#include "sim/base/timers.h"
#include "sim/containers/engine.h"
#include "sim/containers/machine.h"
#include "tests/base/support/place.h"
#include "tests/containers/support/docker_host.h"

namespace tests {

using namespace std::chrono_literals;
using ports::ContainerConfig;

/// What a container of these tests does.
enum class Does { sleep, ignore_signals, end_with_3, nothing_at_all };

/// An engine, where its callers run, and what it has to hang.
struct Twin {
  virtual ~Twin() = default;
  virtual Place& place() = 0;
  virtual ports::ContainerEngine& engine() = 0;
  virtual ports::Timers& timers() = 0;
  virtual void make(Does what, ContainerConfig& config) = 0;
  virtual void hang() = 0;
  virtual void resume() = 0;
};

struct SimTwin final : Twin {
  SimTwin() {
    machine.images = {"sleep", "stubborn", "short", "broken"};
    machine.programs["stubborn"].ignores_signals = true;
    machine.programs["short"].ends_after = 5ms;
    machine.programs["short"].exit_code = 3;
    machine.programs["broken"].cannot_start = true;
    machine.missing_paths = {"/is/not/there"};
  }
  Place& place() override { return here; }
  ports::ContainerEngine& engine() override { return link; }
  ports::Timers& timers() override { return clock; }
  void make(Does what, ContainerConfig& config) override {
    config.image =
        std::array{"sleep", "stubborn", "short", "broken"}[static_cast<std::size_t>(what)];
  }
  void hang() override { machine.hang(); }
  void resume() override { machine.resume(); }

  SimPlace here;
  sim::SimTimers clock{here.world()};
  sim::SimMachine machine{here.world()};
  sim::SimEngine link{here.world(), machine, here.executor()};
};

struct DockerTwin final : Twin {
  Place& place() override { return here; }
  ports::ContainerEngine& engine() override { return docker; }
  ports::Timers& timers() override { return clock; }
  void make(Does what, ContainerConfig& config) override {
    config.image = "clouduler/test:1";
    config.network_mode = "none";  // Quicker.
    switch (what) {
      case Does::sleep:
        config.command = {"sh", "-c", "trap 'exit 0' TERM; echo ready; sleep 1000 & wait"};
        break;
      case Does::ignore_signals: config.command = {"sh", "-c", "trap '' TERM; sleep 1000"}; break;
      case Does::end_with_3: config.command = {"sh", "-c", "exit 3"}; break;
      case Does::nothing_at_all: config.command = {"no-such-program"}; break;
    }
  }
  void hang() override { host.hang(); }
  void resume() override { host.resume(); }

  DockerHost& host = DockerHost::shared();
  RealPlace here;
  adapters::AsioTimers clock;
  adapters::DockerEngine docker{here.executor(), host.socket()};
};

template <class T>
std::unique_ptr<Twin> make_twin() {
  return std::make_unique<T>();
}
using MakeTwin = std::unique_ptr<Twin> (*)();

}  // namespace tests
