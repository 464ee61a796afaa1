#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <unistd.h>

#include <boost/asio/steady_timer.hpp>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>
#include <utility>

#include "base/adapters/clock/asio_timers.h"
#include "base/ports/concurrency.h"
#include "containers/adapters/guard/guard_client.h"
#include "containers/guard/process.h"
#include "sim/base/timers.h"
#include "sim/containers/engine.h"
#include "sim/containers/guard.h"
#include "tests/base/support/place.h"
#include "tests/base/support/scratch.h"
#include "tests/base/support/wait_until.h"
#include "tests/containers/support/docker_host.h"

namespace {

using namespace std::chrono_literals;
using core::Errc;
using Watched = ports::FenceGuard::Watched;

constexpr const char* kGuardIn = "CLOUDULER_TEST_GUARD_IN";

/// This executable is the guard's program, too: the real one is not built with it.
const bool kIsTest = [] {
  const char* directory = std::getenv(kGuardIn);
  if (directory == nullptr) return true;
  const auto started = guard::start({.directory = directory, .group = "contract"});
  if (!started) std::fputs(started.error().context.c_str(), stderr);
  std::_Exit(started ? 0 : 1);
}();

/// A guard, where its callers run, and a way to have something run in a cgroup.
struct GuardTwin {
  virtual ~GuardTwin() = default;
  virtual tests::Place& place() = 0;
  virtual ports::FenceGuard& guard() = 0;
  virtual ports::Timers& timers() = 0;
  virtual void run_in(const std::string& parent) = 0;
  virtual void kill_guard() = 0;
};

struct SimGuardTwin final : GuardTwin {
  SimGuardTwin() { machine.images = {"any"}; }
  tests::Place& place() override { return here; }
  ports::FenceGuard& guard() override { return link; }
  ports::Timers& timers() override { return clock; }
  void run_in(const std::string& parent) override {
    ports::ContainerConfig config;
    config.image = "any";
    config.cgroup_parent = parent;
    EXPECT_TRUE(here.run(engine.start(here.run(engine.create(config)).value())));
  }
  void kill_guard() override { process.kill(); }

  tests::SimPlace here;
  sim::SimTimers clock{here.world()};
  sim::SimMachine machine{here.world()};
  sim::SimEngine engine{here.world(), machine, here.executor()};
  sim::SimGuardProcess process{here.world(), machine};
  sim::SimGuard link{here.world(), process};
};

/// On a host whose cgroups are its own. Each test has a guard of its own.
struct RealTwin final : GuardTwin {
  ~RealTwin() override { kill_guard(); }
  tests::Place& place() override { return here; }
  ports::FenceGuard& guard() override { return client; }
  ports::Timers& timers() override { return clock; }
  void run_in(const std::string& parent) override {
    const std::string join =
        "for tree in /sys/fs/cgroup /sys/fs/cgroup/unified /sys/fs/cgroup/freezer; do"
        "  if [ -e $tree" +
        parent + "/cgroup.procs ]; then echo $$ >$tree" + parent +
        "/cgroup.procs; fi; done; exec sleep 1000";
    host.start({"sh", "-c", join});
    const auto is_seen = [&] {
      const auto all = here.run(client.list());
      for (const Watched& one : *all) {
        if (parent.ends_with(one.run)) return one.is_populated;
      }
      return false;
    };
    tests::wait_until([&] { return is_seen(); });
  }
  void kill_guard() override { signal_guard("KILL"); }
  /// What the guard was told at its start tells which process it is.
  void signal_guard(const std::string& name) {
    host.run({"sh", "-c",
              "for p in /proc/[0-9]*; do if grep -qs " + directory + " $p/environ; then kill -" +
                  name + " ${p#/proc/}; fi; done"});
  }

  /// Names the guard's process, as that host sees it.
  std::string process() {
    host.run(
        {"sh", "-c", "grep -ls " + directory + " /proc/[0-9]*/environ >" + directory + "/pid"});
    return tests::read_file(directory + "/pid");
  }

  static std::string fresh_directory() {
    static int count = 0;
    return tests::DockerHost::shared_bare().path("guard" + std::to_string(++count));
  }
  static std::vector<std::string> words(const std::string& directory) {
    std::vector<std::string> all = tests::DockerHost::shared_bare().entry();
    const std::string program = std::filesystem::read_symlink("/proc/self/exe");
    for (const std::string& word : {std::string("env"), kGuardIn + ("=" + directory), program}) {
      all.push_back(word);
    }
    return all;
  }

  tests::DockerHost& host = tests::DockerHost::shared_bare();
  const std::string directory = fresh_directory();
  tests::RealPlace here;
  adapters::AsioTimers clock;
  adapters::GuardClient client{here.executor(), directory + "/guard.sock", words(directory)};
};

template <class T>
std::unique_ptr<GuardTwin> make_twin() {
  return std::make_unique<T>();
}
using MakeGuardTwin = std::unique_ptr<GuardTwin> (*)();

class FenceGuardContract : public testing::TestWithParam<std::pair<const char*, MakeGuardTwin>> {
 protected:
  ports::FenceGuard& guard() { return twin_->guard(); }
  template <class T>
  T run(ports::Task<T> task) {
    return twin_->place().run(std::move(task));
  }
  core::Time now() { return twin_->timers().now(); }

  void open_for(core::Time time) {
    const auto opened = run(guard().renew(now() + time, true));
    ASSERT_TRUE(opened) << opened.error().context;
  }
  /// Watches a run and has something run in it.
  void start(const std::string& name) {
    const auto parent = run(guard().watch(name, 0s));
    ASSERT_TRUE(parent) << parent.error().context;
    twin_->run_in(*parent);
  }
  Watched look(const std::string& name) {
    const auto all = run(guard().list());
    for (const Watched& one : *all) {
      if (one.run == name) return one;
    }
    return {};
  }
  bool is_killed(const std::string& name) {
    const Watched seen = look(name);
    return seen.is_killed && !seen.is_populated;
  }
  static ports::Task<bool> pass(ports::Timers& timers) {
    co_await timers.sleep_until(timers.now() + 20ms);
    co_return true;
  }

  std::unique_ptr<GuardTwin> twin_ = GetParam().second();
};

// Rule Q25.
TEST_P(FenceGuardContract, NothingIsWatchedBeforeAnOpening) {
  EXPECT_EQ(guard().deadline(), std::nullopt);
  EXPECT_EQ(run(guard().watch("early", 0s)).error().code, Errc::fenced);
  EXPECT_EQ(run(guard().renew(now() + 60s, false)).error().code, Errc::fenced);
  open_for(60s);
  EXPECT_GT(guard().deadline(), now());
  EXPECT_TRUE(run(guard().watch("early", 0s)));
  EXPECT_TRUE(run(guard().release("early")));
}

// Rules Q07 and Q35.
TEST_P(FenceGuardContract, WhatRunsWhenTheDeadlinePassesIsKilledForGood) {
  open_for(60s);
  start("over");
  EXPECT_TRUE(look("over").is_populated);
  ASSERT_TRUE(run(guard().renew(now() + 50ms, false)));
  while (!is_killed("over")) run(pass(twin_->timers()));
  EXPECT_EQ(run(guard().renew(now() + 60s, false)).error().code, Errc::fenced);
  open_for(60s);
  EXPECT_EQ(run(guard().watch("over", 0s)).error().code, Errc::conflict);
  EXPECT_TRUE(run(guard().release("over")));
  EXPECT_TRUE(run(guard().release("over")));
}

// Rule Q09.
TEST_P(FenceGuardContract, OneRunIsKilledAndOthersGoOn) {
  open_for(60s);
  start("one");
  start("two");
  EXPECT_EQ(run(guard().release("one")).error().code, Errc::conflict);
  const auto killed = run(guard().kill("one"));
  ASSERT_TRUE(killed) << killed.error().context;
  EXPECT_TRUE(is_killed("one"));
  EXPECT_TRUE(run(guard().release("one")));
  EXPECT_TRUE(look("two").is_populated);
  EXPECT_TRUE(run(guard().kill("two")));
}

// Rule Q23.
TEST_P(FenceGuardContract, ADeadlineThatIsOverIsRefused) {
  open_for(60s);
  EXPECT_EQ(run(guard().renew(now(), true)).error().code, Errc::invalid);
  EXPECT_GT(guard().deadline(), now());
}

// Rule Q22.
TEST_P(FenceGuardContract, OneThatDiedIsReplacedAndNothingIsForgotten) {
  open_for(60s);
  start("kept");
  const auto deadline = guard().deadline();
  twin_->kill_guard();
  EXPECT_TRUE(look("kept").is_populated);
  EXPECT_EQ(guard().deadline(), deadline);
  EXPECT_TRUE(run(guard().kill("kept")));
}

INSTANTIATE_TEST_SUITE_P(Guards, FenceGuardContract,
                         testing::Values(std::pair("sim", &make_twin<SimGuardTwin>),
                                         std::pair("process", &make_twin<RealTwin>)),
                         [](const auto& param) { return std::string(param.param.first); });

// Rule Q22.
TEST(GuardClientTest, OneThatHangsIsKilledAndReplaced) {
  RealTwin twin;
  const core::Time deadline = twin.clock.now() + 60s;
  ASSERT_TRUE(twin.here.run(twin.client.renew(deadline, true)));
  twin.signal_guard("STOP");
  // The next one may come while the old one is still on its way out.
  tests::wait_until(
      [&] { return static_cast<bool>(twin.here.run(twin.client.renew(deadline, false))); });
  EXPECT_EQ(twin.client.deadline(), deadline);
}

ports::Task<bool> give_up_at_once(ports::FenceGuard& guard, core::Time deadline) {
  const auto executor = co_await ports::asio::this_coro::executor;
  ports::asio::steady_timer now(executor, core::Time(0));
  const auto first = co_await ports::first_of(guard.renew(deadline, false),
                                              now.async_wait(ports::asio::use_awaitable));
  co_return first.index() == 1;
}

TEST(GuardClientTest, WhoStopsWaitingDoesNotMakeItLookHung) {
  RealTwin twin;
  const core::Time deadline = twin.clock.now() + 60s;
  ASSERT_TRUE(twin.here.run(twin.client.renew(deadline, true)));
  const std::string process = twin.process();
  EXPECT_TRUE(twin.here.run(give_up_at_once(twin.client, deadline + 1s)));
  EXPECT_TRUE(twin.here.run(twin.client.renew(deadline + 2s, false)));
  EXPECT_EQ(twin.client.deadline(), deadline + 2s);
  EXPECT_EQ(twin.process(), process);
}

TEST(GuardClientTest, WhyNoneStartsIsSaid) {
  tests::RealPlace place;
  adapters::GuardClient client(place.executor(), "/nowhere/guard.sock",
                               {"sh", "-c", "echo no cgroups here >&2; exit 1"});
  const auto listed = place.run(client.list());
  EXPECT_EQ(listed.error().code, Errc::unavailable);
  EXPECT_THAT(listed.error().context, testing::HasSubstr("no cgroups here"));
}

}  // namespace
