#include <gmock/gmock.h>

#include "containers/model/reconcile/labels.h"
#include "containers/service/api/api_handler.h"
#include "containers/service/modules/run/run_module.h"
#include "containers/service/modules/volumes/volumes_module.h"
#include "containers/service/runtime/named_volumes.h"
#include "tests/base/support/lone_exchange.h"
#include "tests/containers/service/api/schema_check.h"
#include "tests/containers/sim/container_node_world.h"

namespace sim::storage_modules_test {
namespace {

using core::HttpMethod;
using core::NodeId;
using testing::HasSubstr;
using testing::StartsWith;

ports::SharedUpload upload_of(container::UploadEntry::Kind kind, const std::string& content) {
  container::Upload upload;
  upload.entries[""] = {.kind = kind, .content = content};
  return upload;
}

ports::Task<bool> serve(drivers::ContainerApi& api, tests::LoneExchange& exchange) {
  co_await api.handle(exchange);
  co_return exchange.answers == 1;
}

class StorageModulesTest : public ContainerNodeWorld {
 protected:
  void start_modules() {
    ASSERT_NO_FATAL_FAILURE(start_all());
    for (std::uint32_t i = 1; i <= 3; ++i) {
      volumes_.push_back(std::make_unique<drivers::VolumesModule>(
          host(i).daemon()->module_context(),
          drivers::VolumePorts{&host(i).volumes(), &host(i).volumes(), nullptr},
          [this] { removals_ += 1; }));
    }
    runs_ = std::make_unique<drivers::RunModule>(host(1).daemon()->module_context());
    world_.run_for(std::chrono::seconds(3));
  }

  /// The status and the body of node 1's response.
  std::string call(HttpMethod method, const std::string& target, const std::string& body = "") {
    tests::LoneExchange exchange;
    exchange.request_.method = method;
    exchange.request_.target = target;
    exchange.request_.body = body;
    const drivers::ModuleContext context = host(1).daemon()->module_context();
    const drivers::TokenBook tokens;
    drivers::ContainerApiOptions options;
    options.modules = {.volumes = volumes_.front().get(), .run = runs_.get()};
    drivers::ContainerApi api(context.service, context.timers, context.logic, tokens, options);
    EXPECT_TRUE(world_.run(NodeId{1}, serve(api, exchange)));
    EXPECT_EQ(tests::schema_violation(exchange.request_, exchange.answer), "");
    return std::to_string(exchange.answer.status) + " " +
           std::string(exchange.answer.body.at(0).view());
  }

  std::string remove(const std::string& rest) {
    return call(HttpMethod::remove, "/v1/volumes/" + rest);
  }

  void add_volume(std::uint32_t node, const std::string& name) {
    host(node).machine().volumes[name] = {.name = name,
                                          .labels = container::network_labels(kIdentity, "old")};
  }

  core::Result<std::string> provide(const ports::SharedUpload& upload, const std::string& token) {
    const drivers::NamedVolume volume{"v", {}, upload, token};
    return world_.run(NodeId{1}, provide_named_volume(host(1).volumes(), host(1).files(), volume));
  }

  std::vector<std::unique_ptr<drivers::VolumesModule>> volumes_;
  std::unique_ptr<drivers::RunModule> runs_;
  int removals_ = 0;
};

TEST_F(StorageModulesTest, AnInterruptedSeedingIsCompletedAndThenNeverRepeated) {
  using Kind = container::UploadEntry::Kind;
  host(1).volumes().loses_create_response = true;
  EXPECT_FALSE(provide(upload_of(Kind::file, "first"), "t1"));
  host(1).volumes().loses_create_response = false;
  EXPECT_THAT(provide({}, "t2").error().context, HasSubstr("interrupted"));

  EXPECT_EQ(provide(upload_of(Kind::file, "first"), "t3").value(), "/volumes/v/file");
  EXPECT_EQ(provide(upload_of(Kind::file, "second"), "t4").value(), "/volumes/v/file");
  EXPECT_EQ(provide({}, "t5").value(), "/volumes/v/file");
  EXPECT_EQ(host(1).files().uploads.at("/volumes/v")->entries.at("").content, "first");
  EXPECT_THAT(provide(upload_of(Kind::directory, ""), "t6").error().context,
              HasSubstr("holds a file"));
}

TEST_F(StorageModulesTest, AVolumeThatExistedBeforeItsUploadIsNotSeeded) {
  EXPECT_EQ(provide({}, "t1").value(), "");
  EXPECT_EQ(provide(upload_of(container::UploadEntry::Kind::directory, ""), "t2").value(), "");
  EXPECT_TRUE(host(1).files().uploads.empty());
}

TEST_F(StorageModulesTest, OnlyTheSelectedUnusedVolumeOfTheClusterIsRemoved) {
  start_modules();
  add_volume(2, "old_db");
  add_volume(3, "old_db");
  ports::ContainerConfig foreign;
  foreign.name = "foreign";
  foreign.image = "good";
  foreign.mounts.emplace_back().source = "old_db";
  foreign.mounts.back().kind = ports::ContainerConfig::Mount::Kind::volume;
  host(2).machine().images.insert("good");
  host(2).machine().run_foreign(foreign);
  host(2).volumes().provide({"", "foreign"});

  EXPECT_THAT(remove("old_db"), HasSubstr("exists on the nodes n2, n3"));
  EXPECT_THAT(remove("old_db?node=n2"), HasSubstr("is mounted by a container"));
  EXPECT_THAT(remove("old_db?nod=n3"), StartsWith("400"));
  EXPECT_THAT(remove("foreign"), StartsWith("404"));
  EXPECT_EQ(removals_, 0);
  EXPECT_THAT(remove("old_db?node=n3"), StartsWith("200"));
  EXPECT_EQ(removals_, 1);
  EXPECT_TRUE(host(3).machine().volumes.empty());
  EXPECT_EQ(host(2).machine().volumes.size(), 2u);
}

TEST_F(StorageModulesTest, ANodeThatIsDownIsReportedAndMakesEveryNameAmbiguous) {
  start_modules();
  add_volume(2, "old_db");
  host(3).cut_power();
  ASSERT_TRUE(wait([this] { return !view()->nodes.at(NodeId{3}).is_reachable; }));
  const std::string listed = call(HttpMethod::get, "/v1/volumes");
  EXPECT_THAT(listed, HasSubstr("old_db"));
  EXPECT_THAT(listed, HasSubstr("cannot check the volumes of node n3"));
  EXPECT_THAT(remove("old_db"), HasSubstr("select a node with --node"));
  EXPECT_THAT(remove("old_db?node=n2"), StartsWith("200"));
}

TEST_F(StorageModulesTest, ARepeatedRequestStartsOneRunAndBadRequestsStartNone) {
  start_modules();
  container::StackSpec stack;
  stack.services["web"].name = "web";
  stack.services["web"].image = "good";
  propose(container::DeployStack{.name = "shop", .spec = stack, .source = {}, .variables = {}});
  const auto run = [this](const std::string& body) {
    return call(HttpMethod::post, "/v1/services/shop.web/run", body);
  };
  for (const char* body : {R"({"command": "ls"})", R"({"privileged": true})", R"({"key": "a.b"})",
                           R"({"environment": {"A=B": ""}})", R"({"workdir": "x"})"}) {
    EXPECT_THAT(run(body), StartsWith("400")) << body;
  }
  EXPECT_THAT(run("{}" + std::string(128 << 10, ' ')), StartsWith("400"));
  EXPECT_EQ(view()->stacks.size(), 1u);
  EXPECT_THAT(run(R"({"key": "k"})"), HasSubstr("shop-run-k.web-run-k.1"));
  EXPECT_THAT(run(R"({"key": "k"})"), HasSubstr("shop-run-k.web-run-k.1"));
  EXPECT_EQ(view()->stacks.size(), 2u);
}

}  // namespace
}  // namespace sim::storage_modules_test
