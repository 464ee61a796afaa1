#include <gmock/gmock.h>

#include "containers/model/volumes/volume_table.h"
#include "containers/service/api/api_handler.h"
#include "containers/service/modules/volumes/volumes_module.h"
#include "tests/base/support/lone_exchange.h"
#include "tests/containers/service/api/schema_check.h"
#include "tests/containers/sim/container_node_world.h"

namespace sim::volume_rows_module_test {
namespace {

using container::Storage;
using container::VolumeKey;
using container::VolumePhase;
using core::HttpMethod;
using core::NodeId;
using testing::HasSubstr;
using testing::StartsWith;

const Storage kData{"", "shop_data"};
const Storage kPath{"shared", "shop/db"};

ports::Task<bool> serve_one(drivers::ContainerApi& api, tests::LoneExchange& exchange) {
  co_await api.handle(exchange);
  co_return exchange.answers == 1;
}

class VolumeRowsModuleTest : public ContainerNodeWorld {
 protected:
  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(start_all());
    for (std::uint32_t i = 1; i <= 3; ++i) start_module(i);
    world_.run_for(std::chrono::seconds(3));
  }

  void start_module(std::uint32_t node) {
    const drivers::ContainerNodePorts& ports = host(node).daemon()->node_ports();
    modules_.push_back(std::make_unique<drivers::VolumesModule>(
        host(node).daemon()->module_context(),
        drivers::VolumePorts{ports.volumes, ports.data, ports.copies},
        [this] { after_deletion_(); }));
  }

  /// The status and the body of node 1's response.
  std::string call(HttpMethod method, const std::string& target) {
    tests::LoneExchange exchange;
    exchange.request_.method = method;
    exchange.request_.target = target;
    const drivers::ModuleContext context = host(1).daemon()->module_context();
    const drivers::TokenBook tokens;
    drivers::ContainerApiOptions options;
    options.modules.volumes = modules_.front().get();
    drivers::ContainerApi api(context.service, context.timers, context.logic, tokens, options);
    EXPECT_TRUE(world_.run(NodeId{1}, serve_one(api, exchange)));
    EXPECT_EQ(tests::schema_violation(exchange.request_, exchange.answer), "");
    return std::to_string(exchange.answer.status) + " " +
           std::string(exchange.answer.body.at(0).view());
  }

  drivers::ApiJson listed() {
    return drivers::ApiJson::parse(call(HttpMethod::get, "/v1/volumes").substr(4));
  }
  std::string remove(const std::string& rest) {
    return call(HttpMethod::remove, "/v1/volumes/" + rest);
  }

  /// A row, and data on that node.
  VolumeKey add_volume(const std::string& name, std::uint32_t node, const Storage& storage) {
    host(node).volumes().provide(storage)["table"] = "row";
    const VolumeKey key{name, storage.drive.empty() ? "n" + std::to_string(node) : ""};
    container::VolumeChanges changes{.seen = view()->applied};
    changes.put[key] = {.phase = VolumePhase::present, .storage = storage, .stack = "shop"};
    EXPECT_TRUE(propose(container::ChangeVolumes{changes}).holds());
    return key;
  }

  static container::DeployStack shop() {
    container::StackSpec stack;
    stack.volumes["data"] = {};
    container::ServiceSpec& db = stack.services["db"];
    db.name = "db";
    db.image = "good";
    db.mounts = {{container::MountKind::volume, "data", "", "/data", false, ""}};
    return {.name = "shop", .spec = stack, .source = {}, .variables = {}};
  }

  void cut_power(std::uint32_t node) {
    host(node).cut_power();
    ASSERT_TRUE(wait([&] { return !view()->nodes.at(NodeId{node}).is_reachable; }));
  }

  std::vector<std::unique_ptr<drivers::VolumesModule>> modules_;
  std::function<void()> after_deletion_ = [] {};
};

TEST_F(VolumeRowsModuleTest, TheListHasLocationUsersAndWritersEvenWhileTheNodeIsDown) {
  add_volume("shop_data", 3, kData);
  propose(shop());
  ASSERT_TRUE(wait([this] { return runs(3); }));
  EXPECT_EQ(listed()["volumes"].dump(),
            R"([{"name":"shop_data","node":"n3","stack":"shop","kind":"named","in_use":true,)"
            R"("used_by":["shop.db"],"type":"named","phase":"present","writers":["shop.db.1"],)"
            R"("location":"node n3","drive":null,"path":"shop_data","target":null,)"
            R"("source":null,"job":null}])");
  cut_power(3);
  const drivers::ApiJson response = listed();
  EXPECT_EQ(response["volumes"].at(0)["used_by"].dump(), R"(["shop.db"])");
  EXPECT_THAT(response["warnings"].dump(), HasSubstr("node n3: the node is unreachable"));
}

TEST_F(VolumeRowsModuleTest, AVolumeThatWasDeletedBehindTheClustersBackIsReported) {
  add_volume("shop_data", 2, kData);
  host(2).volumes().erase(kData);
  EXPECT_THAT(listed()["warnings"].dump(), HasSubstr("Docker there does not have it"));
  EXPECT_THAT(remove("shop_data"), StartsWith("200"));
  EXPECT_EQ(listed().dump(), R"({"volumes":[],"warnings":[]})");
}

TEST_F(VolumeRowsModuleTest, AKillAfterTheDeletionLeavesAMarkedRowThatARetryDrops) {
  const VolumeKey key = add_volume("shop_data", 2, kData);
  after_deletion_ = [this] { host(2).pause_daemon(); };
  EXPECT_THAT(remove("shop_data"), HasSubstr("has begun but not finished"));
  host(2).kill_daemon();
  EXPECT_EQ(host(2).volumes().data_of(kData), nullptr);
  EXPECT_EQ(listed()["volumes"].at(0)["phase"], "deleting");
  EXPECT_FALSE(propose(shop()).holds());

  host(2).start_daemon();
  start_module(2);
  ASSERT_TRUE(wait([this] { return is_open(2) && view()->nodes.at(NodeId{2}).is_reachable; }));
  EXPECT_THAT(remove("shop_data"), StartsWith("200"));
  EXPECT_FALSE(view()->volumes.rows.contains(key));
  EXPECT_TRUE(propose(shop()).holds());
}

TEST_F(VolumeRowsModuleTest, AForeignContainerKeepsAVolumeUnmarked) {
  const VolumeKey key = add_volume("shop_data", 2, kData);
  ports::ContainerConfig foreign;
  foreign.name = "backup";
  foreign.image = "good";
  host(2).machine().images.insert("good");
  foreign.mounts.push_back({.kind = ports::ContainerConfig::Mount::Kind::volume,
                            .source = "shop_data",
                            .target = "/data"});
  host(2).machine().run_foreign(foreign);
  EXPECT_THAT(remove("shop_data"), HasSubstr("mounted by a container, backup on node n2"));
  EXPECT_EQ(view()->volumes.rows.at(key).phase, VolumePhase::present);
  EXPECT_EQ(listed()["volumes"].at(0)["in_use"], true);
}

TEST_F(VolumeRowsModuleTest, TheRowOfANodeThatIsDownIsKeptUntilTheNodeIsRemoved) {
  add_volume("shop_data", 3, kData);
  cut_power(3);
  EXPECT_THAT(remove("shop_data"), HasSubstr("node n3 is unreachable"));
  EXPECT_THAT(remove("shop_data?forget=true"), StartsWith("409"));
  propose(container::RemoveNode{.node = NodeId{3}});
  EXPECT_THAT(remove("shop_data"), HasSubstr("--forget"));
  EXPECT_THAT(remove("shop_data?forget=yes"), StartsWith("400"));
  EXPECT_THAT(remove("shop_data?node=n3&forget=true"), HasSubstr(R"("forgotten":true)"));
  EXPECT_TRUE(view()->volumes.rows.empty());
}

TEST_F(VolumeRowsModuleTest, APathOnADriveIsDeletedOnlyWithAConfirmationOfItsName) {
  add_volume("shop_data", 2, kPath);
  EXPECT_THAT(remove("shop_data"), HasSubstr("deletes all files in drive:shared/shop/db"));
  EXPECT_THAT(remove("shop_data?confirm=other"), StartsWith("400"));
  EXPECT_NE(host(2).volumes().data_of(kPath), nullptr);
  EXPECT_THAT(remove("shop_data?confirm=shop_data"), StartsWith("200"));
  EXPECT_EQ(host(2).volumes().data_of(kPath), nullptr);
  EXPECT_EQ(view()->volumes, container::VolumeTable());
}

}  // namespace
}  // namespace sim::volume_rows_module_test
