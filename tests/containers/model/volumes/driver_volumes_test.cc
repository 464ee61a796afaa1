#include <gmock/gmock.h>

#include "containers/model/schedule/schedule.h"
#include "containers/model/spec/parts.h"
#include "tests/containers/model/volumes/volume_deploys.h"

namespace container::volume_deploys {
namespace {
namespace driver_volumes_test {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

StackSpec with_driver(std::uint32_t replicas = 1, const std::string& options = "nfs") {
  StackSpec spec = with_volume(kLocal);
  spec.volumes.at("db") = {.name = "", .driver = "local", .sealed_options = options};
  spec.services.at("db").replicas = replicas;
  return spec;
}

StorageState created_with_driver() {
  StorageState state = left_by("io.clouduler.stack");
  state.has_driver = true;
  state.driver = "local";
  state.sealed_options = "nfs";
  return state;
}

class DriverVolumeTest : public VolumeDeploys {
 protected:
  void start_on_b() {
    start("shop.db.1", 2);
    stored_["b"][kLocal] = created_with_driver();
  }

  /// The nodes that one pass of the scheduler chooses. Each of its commands must apply.
  std::set<core::NodeId> schedule() {
    std::set<core::NodeId> nodes;
    for (const Command& command : plan_schedule(state(), 0)) {
      EXPECT_TRUE(world_.run(command).holds());
      if (const auto* place = std::get_if<PlaceInstance>(&command)) nodes.insert(place->node);
    }
    return nodes;
  }

  /// Another stack that mounts the volume by its name, without declaring its driver.
  void deploy_guest(bool is_global = false) {
    StackSpec guest = with_volume(kLocal, "guest");
    guest.volumes.at("db") = {.name = "shop_db", .is_external = true};
    guest.services.at("guest").replicas = 2;
    guest.services.at("guest").is_global = is_global;
    world_.deploy("visit", guest);
  }
};

TEST_F(DriverVolumeTest, TheSchedulerPutsAllUsersOfANewVolumeOnOneNode) {
  deploy(with_driver(3));
  deploy_guest();
  EXPECT_EQ(schedule().size(), 1U);
  for (const auto& [key, row] : state().instances) EXPECT_NE(row.node, core::NodeId{});
}

TEST_F(DriverVolumeTest, ReplicasAndOtherStacksCanRunOnlyOnItsNode) {
  deploy(with_driver(2));
  start_on_b();
  EXPECT_THAT(possible_nodes("shop.db.2"), ElementsAre("b"));
  remove_stack();
  deploy_guest();
  EXPECT_THAT(possible_nodes("visit.guest.2"), ElementsAre("b"));
  deploy_guest(true);
  EXPECT_THAT(possible_nodes("visit.guest.1"), IsEmpty());
  EXPECT_THAT(possible_nodes("visit.guest.2"), ElementsAre("b"));
}

TEST_F(DriverVolumeTest, AnAdoptedVolumeKeepsItsUsersOnItsNode) {
  stored_["c"][kLocal] = created_with_driver();
  stored_["b"][kLocal] = created_with_driver();
  EXPECT_THAT(refusal(with_driver(3)), HasSubstr("--adopt-volume shop_db=b or shop_db=c"));
  EXPECT_THAT(deploy(with_driver(3), {.adopted = {"db=c"}}), testing::Contains("adopted node c"));
  EXPECT_THAT(possible_nodes("shop.db.3"), ElementsAre("c"));
  deploy(with_driver(3));
  EXPECT_THAT(warnings_, IsEmpty());
}

TEST_F(DriverVolumeTest, NeitherConstraintsNorAMoveNorAFailureCreateASecondCopy) {
  deploy(with_driver());
  start_on_b();
  const InstanceKey first{"shop", "db", 1};
  EXPECT_FALSE(world_
                   .run(MoveInstance{.instance = first,
                                     .epoch = world_.row("shop.db.1").epoch,
                                     .to = core::NodeId{3},
                                     .leaves_volumes = true})
                   .holds());
  StackSpec two = with_driver();
  ServiceSpec& other = two.services["other"] = two.services.at("db");
  other.name = "other";
  other.constraints = {{.key = "node.id", .value = "3"}};
  deploy(two);
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("service other cannot run")));
  EXPECT_THAT(possible_nodes("shop.other.1"), testing::Not(testing::Contains("c")));

  silent_ = "b";
  world_.set_reachable(2, false);
  EXPECT_THAT(schedule(), IsEmpty());
  EXPECT_THAT(refusal(with_driver(), {.new_volumes = {"db"}}), HasSubstr("driver options"));
}

TEST_F(DriverVolumeTest, AGlobalServiceAndSeveralCopiesAreRefused) {
  StackSpec global = with_driver();
  global.services.at("db").is_global = true;
  EXPECT_THAT(refusal(global), HasSubstr("service db is global"));
  global.services.at("db").constraints = {{.key = "node.id", .value = "3"}};
  EXPECT_EQ(refusal(global), "(accepted)");

  StackSpec plain = with_volume(kLocal);
  plain.services.at("db").replicas = 2;
  deploy(plain);
  start("shop.db.1", 1);
  start("shop.db.2", 3);
  EXPECT_THAT(refusal(with_driver(2)), HasSubstr("has copies on the nodes a, c"));
  EXPECT_EQ(refusal(with_driver(2), {.new_volumes = {"db"}}), "(accepted)");
}

TEST_F(DriverVolumeTest, AnExistingVolumeKeepsItsOptionsWithAWarning) {
  deploy(with_driver());
  start_on_b();
  for (const StackSpec& changed : {with_driver(1, "cifs"), with_volume(kLocal)}) {
    EXPECT_THAT(deploy(changed), ElementsAre("kept node b"));
    EXPECT_THAT(warnings_, ElementsAre(AllOf(HasSubstr("keeps them"), HasSubstr("`name`"))));
  }
  deploy(with_driver());
  EXPECT_THAT(warnings_, IsEmpty());
}

TEST_F(DriverVolumeTest, PlainDataWinsOverANewDriverUntilItIsRetired) {
  deploy(with_volume(kLocal));
  start("shop.db.1", 2);
  EXPECT_THAT(deploy(with_driver()), ElementsAre("kept node b"));
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("pass --new-volume shop_db")));
  EXPECT_TRUE(is_driver_volume(state(), {"shop_db", "b"}));
  deploy(with_volume(kLocal));
  EXPECT_FALSE(is_driver_volume(state(), {"shop_db", "b"}));
  EXPECT_THAT(deploy(with_driver(), {.new_volumes = {"db"}}),
              ElementsAre("new", "left-behind node b"));
  EXPECT_EQ(mounted(), kLocal);
}

/// The stack after `volumes_from` has shared the anonymous volume of the service.
StackSpec with_shared(const std::string& service = "db") {
  return with_volume({"", "shop_" + shared_volume_key(service, "/data")}, service);
}

using SharedAnonymousTest = VolumeDeploys;

TEST_F(SharedAnonymousTest, SharingAVolumeThatHasDataNeedsAChoice) {
  deploy(with_volume({}));
  start("shop.db.1", 2);
  EXPECT_THAT(refusal(with_shared()), HasSubstr("volume export " + mounted().path));
  EXPECT_EQ(refusal(with_shared(), {.new_volumes = {shared_volume_key("db", "/data")}}),
            "(accepted)");
}

TEST_F(SharedAnonymousTest, EndingTheSharingOrRenamingTheServiceNeedsAChoice) {
  EXPECT_THAT(deploy(with_shared()), ElementsAre("new"));
  start("shop.db.1", 2);
  EXPECT_THAT(deploy(with_shared()), ElementsAre("kept node b"));
  const std::string name = mounted().path;
  EXPECT_THAT(refusal(with_shared("renamed")), HasSubstr("volume export " + name));
  EXPECT_THAT(refusal(with_volume({})), HasSubstr("is in volume " + name));
  remove_stack();
  EXPECT_THAT(refusal(with_volume({})), HasSubstr("--new-volume shop.db.1:/data"));
  EXPECT_THAT(deploy(with_volume({}), {.new_volumes = {"shop.db.1:/data"}}), ElementsAre("new"));
  start("shop.db.1", 2);
  EXPECT_THAT(deploy(with_volume({})), ElementsAre("kept node b"));
}

TEST_F(SharedAnonymousTest, AnonymousDataUnderComposeNeedsAChoice) {
  old_["b"] = {{.name = "shop-db-1", .service = "db", .anonymous = {{"/data", "0123"}}}};
  EXPECT_THAT(refusal(with_shared()), HasSubstr("container shop-db-1 on node b has data"));
}

TEST_F(SharedAnonymousTest, ReplicasCannotShareIt) {
  StackSpec spec = with_shared();
  spec.services.at("db").replicas = 2;
  EXPECT_FALSE(
      world_.run(DeployStack{.name = "shop", .spec = spec, .source = "", .variables = {}}).holds());
}

}  // namespace driver_volumes_test
}  // namespace
}  // namespace container::volume_deploys
