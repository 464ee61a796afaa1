#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "tests/base/support/scratch.h"
#include "tests/base/support/source_dir.h"
#include "tests/containers/adapters/engine_twins.h"

namespace {

using namespace std::chrono_literals;
using core::Errc;
using ports::ContainerConfig;
using ports::ContainerSeen;
using State = ContainerSeen::State;
using Health = ContainerSeen::Health;
using tests::DockerTwin;
using tests::Does;
using tests::MakeTwin;
using tests::SimTwin;
using tests::Twin;

class ContainerEngineContract : public testing::TestWithParam<std::pair<const char*, MakeTwin>> {
 protected:
  ~ContainerEngineContract() override {
    for (const ContainerSeen& seen : list()) EXPECT_TRUE(run(engine().remove(seen.id)));
  }

  ports::ContainerEngine& engine() { return twin_->engine(); }

  template <class T>
  T run(ports::Task<T> task) {
    return twin_->place().run(std::move(task));
  }

  ContainerConfig config(Does what) {
    ContainerConfig config;
    config.labels = {{"contract", name_}, {"other", "1"}};
    twin_->make(what, config);
    return config;
  }

  std::string start(Does what) {
    const auto id = run(engine().create(config(what)));
    EXPECT_TRUE(id) << id.error().context;
    const auto started = run(engine().start(*id));
    EXPECT_TRUE(started) << started.error().context;
    return *id;
  }

  std::vector<ContainerSeen> list() {
    const auto all = run(engine().list("contract", name_));
    EXPECT_TRUE(all) << all.error().context;
    return all.value_or(std::vector<ContainerSeen>());
  }

  /// Looks again when the engine says that something happened, and now and then.
  template <class Condition>
  ContainerSeen wait_until(Condition condition) {
    for (;;) {
      const std::vector<ContainerSeen> all = list();
      if (all.size() == 1 && condition(all[0])) return all[0];
      const auto look_again = std::make_shared<bool>(false);
      const auto wake = [look_again](const auto&) { *look_again = true; };
      twin_->place().start(engine().wait("contract", name_), wake);
      twin_->place().start(pass(twin_->timers()), wake);
      EXPECT_TRUE(twin_->place().run_until([&] { return *look_again; }));
    }
  }

  static ports::Task<bool> pass(ports::Timers& timers) {
    co_await timers.sleep_until(timers.now() + 200ms);
    co_return true;
  }

  std::unique_ptr<Twin> twin_ = GetParam().second();
  const std::string name_ = testing::UnitTest::GetInstance()->current_test_info()->name();
};

TEST_P(ContainerEngineContract, ItSaysWhatItIs) {
  const auto facts = run(engine().facts());
  ASSERT_TRUE(facts) << facts.error().context;
  EXPECT_FALSE(facts->version.empty());
  EXPECT_GT(facts->cpus, 0u);
  EXPECT_GT(facts->memory_bytes, 0u);
}

TEST_P(ContainerEngineContract, AContainerIsListedByItsLabelFromCreationToRemoval) {
  ContainerConfig wanted = config(Does::sleep);
  wanted.name = "listed";
  const auto id = run(engine().create(wanted));
  ASSERT_TRUE(id) << id.error().context;
  ASSERT_EQ(list().size(), 1u);
  EXPECT_EQ(list()[0].id, *id);
  EXPECT_EQ(list()[0].name, "listed");
  EXPECT_EQ(list()[0].labels.at("other"), "1");
  EXPECT_EQ(list()[0].state, State::created);
  EXPECT_EQ(run(engine().create(wanted)).error().code, Errc::conflict);
  ASSERT_TRUE(run(engine().start(*id)));
  ASSERT_TRUE(run(engine().start(*id)));
  EXPECT_EQ(list()[0].state, State::running);
  ASSERT_TRUE(run(engine().remove(*id)));
  ASSERT_TRUE(run(engine().remove(*id)));
  EXPECT_TRUE(list().empty());
}

TEST_P(ContainerEngineContract, ARunningContainerCanBeRenamedToAFreeName) {
  const std::string id = start(Does::sleep);
  ASSERT_TRUE(run(engine().rename(id, "renamed")));
  EXPECT_EQ(list().at(0).name, "renamed");
  EXPECT_EQ(list().at(0).state, State::running);
  EXPECT_EQ(run(engine().rename(id, "renamed")).error().code, Errc::invalid);
  const std::string other = start(Does::sleep);
  EXPECT_EQ(run(engine().rename(other, "renamed")).error().code, Errc::conflict);
  ASSERT_TRUE(run(engine().rename(id, "renamed-again")));
  EXPECT_TRUE(run(engine().rename(other, "renamed")));
  ASSERT_TRUE(run(engine().remove(id)));
  EXPECT_EQ(run(engine().rename(id, "gone")).error().code, Errc::not_found);
}

TEST_P(ContainerEngineContract, OnlyTheNetworkNamespaceOfARunningContainerCanBeJoined) {
  const std::string owner = start(Does::sleep);
  ContainerConfig guest = config(Does::sleep);
  guest.network_mode = "container:" + owner;
  const std::string id = run(engine().create(guest)).value();
  ASSERT_TRUE(run(engine().start(id)));
  ASSERT_TRUE(run(engine().stop(owner, "SIGKILL", 60s)));
  for (const ContainerSeen& seen : list()) EXPECT_EQ(seen.state == State::running, seen.id == id);
  ASSERT_TRUE(run(engine().stop(id, "SIGKILL", 60s)));
  EXPECT_EQ(run(engine().start(id)).error().code, Errc::invalid);
  guest.hostname = "guest";
  EXPECT_EQ(run(engine().create(guest)).error().code, Errc::invalid);
}

TEST_P(ContainerEngineContract, AStopReturnsOnceItHasStopped) {
  const std::string id = start(Does::sleep);
  const auto stopped = run(engine().stop(id, "", 60s));
  ASSERT_TRUE(stopped) << stopped.error().context;
  EXPECT_EQ(list()[0].state, State::exited);
  EXPECT_TRUE(run(engine().stop(id, "", 60s)));
  ASSERT_TRUE(run(engine().remove(id)));
  EXPECT_TRUE(run(engine().stop(id, "", 60s)));
}

// Rule Q25: the grace is kept here, in milliseconds.
TEST_P(ContainerEngineContract, WhatIgnoresItsStopSignalIsKilledWhenItsGraceIsOver) {
  const std::string id = start(Does::ignore_signals);
  const auto stopped = run(engine().stop(id, "", 150ms));
  ASSERT_TRUE(stopped) << stopped.error().context;
  EXPECT_EQ(list()[0].state, State::exited);
  EXPECT_EQ(list()[0].exit_code, 137);
}

TEST_P(ContainerEngineContract, AnotherSignalMayBeAskedFor) {
  const std::string id = start(Does::sleep);
  ASSERT_TRUE(run(engine().stop(id, "SIGKILL", 60s)));
  EXPECT_EQ(list()[0].state, State::exited);
}

TEST_P(ContainerEngineContract, WhoWaitsHearsOfAChange) {
  bool has_heard = false;
  twin_->place().start(engine().wait("contract", name_), [&](const core::Result<void>& heard) {
    EXPECT_TRUE(heard);
    has_heard = true;
  });
  EXPECT_TRUE(run(engine().create(config(Does::sleep))));
  EXPECT_TRUE(twin_->place().run_until([&] { return has_heard; }));
}

TEST_P(ContainerEngineContract, TheListHasTheCodeOfWhatEnded) {
  const auto id = run(engine().create(config(Does::end_with_3)));
  ASSERT_TRUE(id) << id.error().context;
  ASSERT_TRUE(run(engine().start(*id)));
  const ContainerSeen ended =
      wait_until([](const ContainerSeen& seen) { return seen.state == State::exited; });
  EXPECT_EQ(ended.exit_code, 3);
}

// Rule Q43.
TEST_P(ContainerEngineContract, ItTellsWhoEndedAContainer) {
  const std::string ended = start(Does::end_with_3);
  wait_until([](const ContainerSeen& seen) { return seen.state == State::exited; });
  const auto by_itself = run(engine().endings({ended}));
  ASSERT_TRUE(by_itself) << by_itself.error().context;
  EXPECT_EQ(by_itself->at(ended), ports::EndedBy::itself);
  const std::string stopped = start(Does::sleep);
  ASSERT_TRUE(run(engine().stop(stopped, "", 60s)));
  const auto both = run(engine().endings({ended, stopped}));
  ASSERT_TRUE(both) << both.error().context;
  EXPECT_EQ(both->at(ended), ports::EndedBy::itself);
  EXPECT_EQ(both->at(stopped), ports::EndedBy::stop_request);
}

TEST_P(ContainerEngineContract, AContainerHasTheIdOfItsImage) {
  const ContainerConfig sleeper = config(Does::sleep);
  const std::string id = run(engine().create(sleeper)).value();
  const std::string image_id = run(engine().inspect_image(sleeper.image)).value().id;
  EXPECT_NE(image_id, "");
  const auto& [label, value] = *sleeper.labels.begin();
  const auto listed = run(engine().list(label, value)).value();
  const auto found = std::ranges::find(listed, id, &ports::ContainerSeen::id);
  ASSERT_NE(found, listed.end());
  EXPECT_EQ(found->image_id, image_id);
}

TEST_P(ContainerEngineContract, HealthIsInTheList) {
  ContainerConfig checked = config(Does::sleep);
  checked.health = ContainerConfig::Health{{"CMD", "true"}, 100ms, 30s, 0s, 3};
  const auto id = run(engine().create(checked));
  ASSERT_TRUE(id) << id.error().context;
  ASSERT_TRUE(run(engine().start(*id)));
  wait_until([](const ContainerSeen& seen) { return seen.health == Health::healthy; });
}

TEST_P(ContainerEngineContract, WhatCannotBeIsRefusedWithTheReason) {
  ContainerConfig absent = config(Does::sleep);
  absent.image = "clouduler/no-such-image:1";
  const auto no_image = run(engine().create(absent));
  EXPECT_EQ(no_image.error().code, Errc::not_found);
  EXPECT_EQ(no_image.error().cause, core::Cause::unspecified);
  EXPECT_THAT(no_image.error().context, testing::HasSubstr("clouduler/no-such-image"));

  ContainerConfig unbound = config(Does::sleep);
  unbound.mounts.push_back(
      {ContainerConfig::Mount::Kind::bind, "/is/not/there", "/data", false, 0});
  const auto no_path = run(engine().create(unbound));
  EXPECT_EQ(no_path.error().code, Errc::invalid);
  EXPECT_EQ(no_path.error().cause, core::Cause::bind_source_missing);
  EXPECT_THAT(no_path.error().context, testing::HasSubstr("/is/not/there"));

  const auto broken = run(engine().create(config(Does::nothing_at_all)));
  ASSERT_TRUE(broken) << broken.error().context;
  const auto started = run(engine().start(*broken));
  EXPECT_EQ(started.error().code, Errc::invalid);
  EXPECT_THAT(started.error().context, testing::HasSubstr("executable file not found"));
}

TEST_P(ContainerEngineContract, ANetworkIsMadeOnceAndRemoved) {
  ports::NetworkConfig network;
  network.name = "contract";
  network.labels = {{"contract", "yes"}, {"other", "1"}};
  const auto made = run(engine().ensure_network(network));
  ASSERT_TRUE(made) << made.error().context;
  EXPECT_TRUE(run(engine().ensure_network(network)));
  EXPECT_EQ(made->labels, network.labels);
  EXPECT_THAT(run(engine().networks()).value(), testing::Contains(*made));
  ContainerConfig inside = config(Does::sleep);
  inside.network_mode = "";
  inside.networks = {{"contract", {"web"}}};
  const auto id = run(engine().create(inside));
  ASSERT_TRUE(id) << id.error().context;
  EXPECT_THAT(run(engine().list("", "")).value(),
              testing::Contains(
                  testing::Field(&ContainerSeen::networks, testing::ElementsAre("contract"))));
  ASSERT_TRUE(run(engine().start(*id)));
  EXPECT_EQ(run(engine().remove_network("contract")).error().code, Errc::conflict);
  ASSERT_TRUE(run(engine().remove(*id)));
  EXPECT_TRUE(run(engine().remove_network("contract")));
  EXPECT_TRUE(run(engine().remove_network("contract")));
}

TEST_P(ContainerEngineContract, ANetworkThatSeveralNeedAtOnceIsMadeOnce) {
  ports::NetworkConfig network;
  network.name = "contract-at-once";
  constexpr int kAtOnce = 8;
  int made = 0;
  for (int i = 0; i < kAtOnce; ++i) {
    twin_->place().start(
        engine().ensure_network(network),
        [&](const core::Result<ports::NetworkConfig>& done) { made += done.has_value(); });
  }
  ASSERT_TRUE(twin_->place().run_until([&] { return made == kAtOnce; }));
  ContainerConfig inside = config(Does::sleep);
  inside.network_mode = "";
  inside.networks = {{network.name, {"web"}}};
  const auto id = run(engine().create(inside));
  ASSERT_TRUE(id) << id.error().context;
  const auto started = run(engine().start(*id));
  EXPECT_TRUE(started) << started.error().context;  // Two of one name would be ambiguous.
  ASSERT_TRUE(run(engine().remove(*id)));
  EXPECT_TRUE(run(engine().remove_network(network.name)));
}

TEST_P(ContainerEngineContract, AnExistingNetworkIsReturnedWithItsOwnSettings) {
  const ports::NetworkConfig open{"contract-settings", false, {{"a", "b"}}, {}};
  ports::NetworkConfig internal = open;
  internal.is_internal = true;
  ASSERT_TRUE(run(engine().ensure_network(open)));
  const auto existing = run(engine().ensure_network(internal));
  ASSERT_TRUE(existing) << existing.error().context;
  EXPECT_FALSE(existing->is_internal);
  EXPECT_EQ(existing->labels, open.labels);
  ASSERT_TRUE(run(engine().remove_network(open.name)));
  EXPECT_TRUE(run(engine().ensure_network(internal)).value().is_internal);
  EXPECT_TRUE(run(engine().remove_network(open.name)));
}

TEST_P(ContainerEngineContract, AFixedAddressMustBeFreeAndInsideItsSubnet) {
  ports::NetworkConfig network;
  network.name = "contract-fixed";
  network.addressing = {"10.84.0.0/27", "10.84.0.0/28", "10.84.0.1", "10.84.0.2"};
  ASSERT_TRUE(run(engine().ensure_network(network)));
  // Docker's version decides whether the creation or the start is refused.
  const auto start_at = [&](const char* address) -> core::Result<std::string> {
    ContainerConfig inside = config(Does::sleep);
    inside.network_mode = "";
    inside.networks[network.name] = {};
    inside.addresses[network.name] = address;
    TRY(const std::string id, run(engine().create(inside)));
    TRY_VOID(run(engine().start(id)));
    return id;
  };
  const auto first = start_at("10.84.0.16");
  ASSERT_TRUE(first) << first.error().context;
  for (const char* address : {"10.84.0.16", "10.84.0.2", "10.84.0.40"}) {
    const auto refused = start_at(address);
    EXPECT_TRUE(!refused && refused.error().code == Errc::invalid) << address;
  }
  ASSERT_TRUE(run(engine().stop(*first, "SIGKILL", 60s)));
  EXPECT_TRUE(start_at("10.84.0.16"));
  for (const ContainerSeen& seen : list()) EXPECT_TRUE(run(engine().remove(seen.id)));
  EXPECT_TRUE(run(engine().remove_network(network.name)));
}

TEST_P(ContainerEngineContract, TheSubnetsOfTwoNetworksCannotOverlap) {
  ports::NetworkConfig narrow{"contract-narrow", false, {}, {}};
  narrow.addressing = {"10.84.1.32/27", "10.84.1.32/28", "10.84.1.33", "10.84.1.34"};
  ports::NetworkConfig wide{"contract-wide", false, {}, {}};
  wide.addressing = {"10.84.1.0/26", "10.84.1.0/28", "10.84.1.1", "10.84.1.2"};
  ASSERT_TRUE(run(engine().ensure_network(narrow)));
  wide.name = narrow.name;
  EXPECT_EQ(run(engine().ensure_network(wide)).value().addressing.subnet, "10.84.1.32/27");
  wide.name = "contract-wide";
  const auto refused = run(engine().ensure_network(wide));
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().context, testing::HasSubstr("overlap"));
  ASSERT_TRUE(run(engine().remove_network(narrow.name)));
  EXPECT_TRUE(run(engine().ensure_network(wide)));
  EXPECT_TRUE(run(engine().remove_network(wide.name)));
}

TEST_P(ContainerEngineContract, AnAnonymousVolumeOutlivesItsContainer) {
  ContainerConfig user = config(Does::sleep);
  user.labels["contract-anonymous"] = "yes";
  user.mounts.push_back({ContainerConfig::Mount::Kind::volume, "", "/data", false, 0});
  const auto id = run(engine().create(user));
  ASSERT_TRUE(id) << id.error().context;
  const std::string name =
      run(engine().list("contract-anonymous", "yes")).value().at(0).volumes.at("/data");
  ASSERT_TRUE(run(engine().remove(*id)));
  EXPECT_EQ(run(engine().has_volume(name)), true);
}

TEST_P(ContainerEngineContract, OnlyAVolumeThatIsAViewOfADirectoryCanBeRemoved) {
  const std::map<std::string, std::string> labels{{"contract-view", "yes"}};
  ASSERT_TRUE(run(engine().ensure_volume({"contract-data", labels, ""})));
  ASSERT_TRUE(run(engine().ensure_volume({"contract-data", {}, ""})));
  ASSERT_TRUE(run(engine().ensure_volume({"contract-view", labels, "/contract/nowhere"})));
  EXPECT_EQ(run(engine().remove_view("contract-data")).error().code, Errc::invalid);
  EXPECT_TRUE(run(engine().remove_view("contract-view")));
  EXPECT_TRUE(run(engine().remove_view("contract-view")));
  const std::map<std::string, std::map<std::string, std::string>> left{{"contract-data", labels}};
  EXPECT_EQ(run(engine().volumes("contract-view", "yes")).value(), left);
}

TEST_P(ContainerEngineContract, OnlyAnImageThatIsPresentCanBeInspected) {
  const ports::ImageFacts image = run(engine().inspect_image(config(Does::sleep).image)).value();
  EXPECT_TRUE(image.volumes.empty());
  EXPECT_EQ(image.user, "");
  EXPECT_EQ(run(engine().inspect_image("contract/missing:1")).error().code, Errc::not_found);
}

// Rule Q13.
TEST_P(ContainerEngineContract, AVolumeIsThereOnceItWasMounted) {
  EXPECT_EQ(run(engine().has_volume("contract-volume")), false);
  ContainerConfig keeper = config(Does::sleep);
  keeper.mounts.push_back(
      {ContainerConfig::Mount::Kind::volume, "contract-volume", "/data", false, 0});
  const auto id = run(engine().create(keeper));
  ASSERT_TRUE(id) << id.error().context;
  ASSERT_TRUE(run(engine().remove(*id)));
  EXPECT_EQ(run(engine().has_volume("contract-volume")), true);
}

TEST_P(ContainerEngineContract, AnImageThatIsHereIsNotFetchedAndOneThatIsNowhereIsAnError) {
  const ContainerConfig here = config(Does::sleep);
  EXPECT_TRUE(run(engine().pull(here.image, false)));
  EXPECT_FALSE(run(engine().pull("127.0.0.1:1/nowhere:1", false)));
}

// Rules Q10 and Q24.
TEST_P(ContainerEngineContract, AHungEngineIsGivenUpAndMayStillDoWhatItWasAsked) {
  const auto id = run(engine().create(config(Does::sleep)));
  ASSERT_TRUE(id) << id.error().context;
  twin_->hang();
  bool has_started = false;
  twin_->place().start(engine().start(*id), [&](const core::Result<void>& done) {
    EXPECT_TRUE(done);
    has_started = true;
  });
  const auto listed = run(engine().list("contract", name_));
  EXPECT_TRUE(!listed && listed.error().code == Errc::unknown)
      << (listed ? "the hung engine responded" : listed.error().context);
  EXPECT_FALSE(has_started);
  twin_->resume();
  EXPECT_TRUE(twin_->place().run_until([&] { return has_started; }));
  EXPECT_EQ(list()[0].state, State::running);
}

INSTANTIATE_TEST_SUITE_P(Engines, ContainerEngineContract,
                         testing::Values(std::pair("sim", &tests::make_twin<SimTwin>),
                                         std::pair("docker", &tests::make_twin<DockerTwin>)),
                         [](const auto& param) { return std::string(param.param.first); });

// Rule Q15: with the node's own logins.
TEST(DockerEngineTest, AnImageIsFetchedFromARegistryThatWantsALogin) {
  tests::DockerHost& host = tests::DockerHost::shared();
  host.start({tests::source_dir() + "/tests/containers/support/registry.py", "5000", "ann:secret"});
  const std::string config = host.path("config.json");
  tests::RealPlace place;
  adapters::DockerEngine engine(place.executor(), host.socket(), config);
  core::Result<void> refused = place.run(engine.pull("127.0.0.1:5000/busybox:1", false));
  while (!refused && refused.error().context.find("connection refused") != std::string::npos) {
    refused = place.run(engine.pull("127.0.0.1:5000/busybox:1", false));  // It has just begun.
  }
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().context, testing::HasSubstr("no basic auth credentials"));

  // base64 of ann:secret, as `docker login` writes it.
  tests::write_file(config, R"({"auths": {"127.0.0.1:5000": {"auth": "YW5uOnNlY3JldA=="}}})");
  const auto absent = place.run(engine.pull("127.0.0.1:5000/busybox:2", false));
  ASSERT_FALSE(absent);
  EXPECT_THAT(absent.error().context, testing::HasSubstr("busybox:2"));
  const auto fetched = place.run(engine.pull("127.0.0.1:5000/busybox:1", false));
  ASSERT_TRUE(fetched) << fetched.error().context;
  EXPECT_TRUE(place.run(engine.pull("127.0.0.1:5000/busybox:1", true)));

  const auto digest = place.run(engine.digest("127.0.0.1:5000/busybox:1"));
  ASSERT_TRUE(digest) << digest.error().context;
  EXPECT_TRUE(place.run(engine.pull("127.0.0.1:5000/busybox:1@" + *digest, true)));
  EXPECT_EQ(place.run(engine.digest("127.0.0.1:5000/busybox:2")).error().code, Errc::not_found);
}

}  // namespace
