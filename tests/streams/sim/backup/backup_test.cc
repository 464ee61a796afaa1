#include <fmt/format.h>
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "streams/http/admin_handler.h"
#include "streams/http/operator_handler.h"
#include "streams/model/object/data_object.h"
#include "streams/node/backup/backup_metrics.h"
#include "tests/base/support/lone_exchange.h"
#include "tests/streams/sim/backup/backup_client.h"
#include "tests/streams/sim/stream_cluster_world.h"

namespace sim {
namespace backup_test {
namespace {

using core::HttpMethod;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

class OtherRoutes final : public ports::HttpHandler {
 public:
  static constexpr unsigned kStatus = 299;
  ports::Task<void> handle(ports::HttpExchange& exchange) override {
    ports::HttpResponse response;
    response.status = kStatus;
    exchange.respond(std::move(response));
    co_return;
  }
};

struct Response {
  unsigned status = 0;
  std::string body;
  nlohmann::json json() const { return nlohmann::json::parse(body); }
};

ports::Task<bool> handle_request(ports::HttpHandler& handler, ports::HttpExchange& exchange) {
  co_await handler.handle(exchange);
  co_return true;
}

/// Two nodes. The second owns the stream "a", and uploads only when a backup or a transfer needs
/// it.
class BackupTest : public StreamClusterWorld {
 protected:
  void SetUp() override {
    for (const core::NodeId id : {kFirst, kSecond}) {
      node(id).options().engine.upload_interval = std::chrono::hours(1);
      node(id).options().engine.log_cache_bytes = 0;
      configure(node(id).options());
      start(id);
    }
    ASSERT_TRUE(any.create("a"));
    if (owner(kFirst, "a") != kSecond) transfer("a", kFirst, kSecond);
    append("one", 0);
  }
  void TearDown() override {
    world.kill(kClient);
    for (const core::NodeId id : {kFirst, kSecond}) node(id).crash();
  }
  virtual void configure(StreamNodeOptions&) {}

  void append(const std::string& value, std::uint64_t sequence) {
    const auto reply = any.append(any.request("a", value, stream::ProducerClaim{"p", 0, sequence}));
    ASSERT_TRUE(reply && reply->status == stream::AppendStatus::appended);
  }
  /// Returns once both nodes have applied the entry.
  core::Index begin() {
    const core::Index backup = world.run(kClient, backups.begin(node(kFirst), "/to")).value();
    EXPECT_TRUE(world.run_until([&] { return view(kSecond).applied >= backup; }, seconds(5)));
    return backup;
  }
  core::Result<PulledBackup> pull(core::Index backup) {
    TRY(PulledBackup pulled, world.run(kClient, backups.pull_view(node(kFirst), backup)));
    return world.run(kClient, backups.pull_objects(node(kFirst), std::move(pulled)));
  }
  std::string failure_of(core::Index backup, core::Errc code = core::Errc::fenced) {
    const auto pulled = pull(backup);
    if (pulled) return "no failure";
    EXPECT_EQ(pulled.error().code, code);
    return pulled.error().context;
  }
  void hold_uploads(bool is_held) {
    cluster.find(kSecond)->objects().faults().out_of_reach = is_held ? "data/" : "";
  }
  std::string object_name(const PulledBackup& pulled) {
    const auto first = *pulled.view.objects.begin();
    return name_of(
        stream::DataObject{pulled.view.nodes.cluster.identity, first.value.life, first.key});
  }

  /// Sends a request to the admin listener of the first node, which any origin may read.
  Response ask(HttpMethod method, const std::string& path, const std::string& body = "{}",
               std::string_view origin = {}) {
    OtherRoutes other;
    drivers::AdminHandler handler({.logic = world.executor(kFirst),
                                   .backups = &backups.coordinator_of(*node(kFirst).node())});
    drivers::OperatorHandler front(handler, other, {.is_loopback = true, .readers = {"*"}});
    tests::LoneExchange exchange;
    exchange.request_.method = method;
    exchange.request_.target = "/admin/backups" + path;
    exchange.request_.body = body;
    exchange.request_.fields.add("Host", "localhost:9090");
    exchange.request_.fields.add("Content-Type", "application/json");
    if (!origin.empty()) exchange.request_.fields.add("Origin", origin);
    world.run(kFirst, handle_request(front, exchange));
    Response response{exchange.answer.status, ""};
    for (const core::Bytes& part : exchange.answer.body) response.body += part.view();
    return response;
  }
  Response post(core::Index backup, const char* action, const std::string& body = "{}") {
    return ask(HttpMethod::post, fmt::format("/{}/{}", raw(backup), action), body);
  }
  std::string metrics() {
    std::vector<drivers::Sample> samples;
    drivers::add_backup_samples(samples, view(kFirst), node(kFirst).node()->archive(),
                                timers.wall_now());
    return drivers::metrics_text(samples);
  }

  StreamClient any{world, timers, cluster};
  BackupClient backups{world};
};

TEST_F(BackupTest, AppendsDuringTheCutDoNotWaitAndAreNotInIt) {
  hold_uploads(true);
  const core::Index backup = begin();
  append("two", 1);
  stream::AppendRequest closing = any.request("a", "three");
  closing.close = true;
  ASSERT_TRUE(any.append(closing));
  EXPECT_EQ(post(backup, "renew").json()["state"], "cutting");
  EXPECT_EQ(post(backup, "snapshot", R"({"part":0})").status, 409u);
  hold_uploads(false);

  const PulledBackup pulled = pull(backup).value();
  EXPECT_THAT(pulled.values("a"), ElementsAre("one"));
  EXPECT_EQ(pulled.producers("a").find("p", 0)->sequence, 0u);
  EXPECT_FALSE(pulled.view.find("a")->ended.has_value());
  const PulledBackup later = pull(begin()).value();
  EXPECT_THAT(later.values("a"), ElementsAre("one", "two", "three"));
  EXPECT_TRUE(later.view.find("a")->ended.has_value());
}

TEST_F(BackupTest, AStreamThatIsDeletedDuringTheCutIsReadFromTheWal) {
  hold_uploads(true);
  const core::Index backup = begin();
  append("two", 1);
  ASSERT_TRUE(world.run(kClient, cluster.remove("a")));
  world.run_for(seconds(3));
  hold_uploads(false);
  const PulledBackup pulled = pull(backup).value();
  EXPECT_THAT(pulled.values("a"), ElementsAre("one"));
  EXPECT_EQ(pulled.producers("a").find("p", 0)->sequence, 0u);
}

TEST_F(BackupTest, ObjectsAreHeldUntilTheClientStopsRenewing) {
  const core::Index backup = begin();
  const std::string name = object_name(pull(backup).value());
  ASSERT_TRUE(world.run(kClient, cluster.remove("a")));
  for (int i = 0; i < 3; ++i) {
    world.run_for(seconds(20));
    EXPECT_EQ(post(backup, "renew").status, 200u);
  }
  EXPECT_TRUE(store.find(name));
  EXPECT_TRUE(world.run_until([&] { return !store.find(name); }, seconds(35)));
  EXPECT_THAT(failure_of(backup), HasSubstr("no request for 30 seconds"));
}

TEST_F(BackupTest, AHoldEndsWithItsCoordinator) {
  const std::string name = object_name(pull(begin()).value());
  ASSERT_TRUE(world.run(kClient, cluster.remove("a")));
  node(kFirst).crash();
  EXPECT_TRUE(world.run_until([&] { return !store.find(name); }, seconds(15)));
}

TEST_F(BackupTest, AKilledClientStartsAgainAtOnce) {
  hold_uploads(true);
  const core::Index first = begin();
  const auto begun = ask(HttpMethod::post, "/begin", R"({"location":"/to","run":2})").json();
  const core::Index second{begun["backup"].get<std::uint64_t>()};
  hold_uploads(false);
  EXPECT_THAT(failure_of(first, core::Errc::conflict), HasSubstr("same location"));
  EXPECT_THAT(pull(second).value().values("a"), ElementsAre("one"));
  EXPECT_EQ(view(kFirst).backups.running.size(), 1u);
}

TEST_F(BackupTest, AClientMayRetryAfterItsOwnDelayedBegin) {
  const core::Index first = begin();
  begin();
  EXPECT_THAT(failure_of(first), HasSubstr("another attempt"));
}

TEST_F(BackupTest, AnAttemptFailsIfANodeDiesAndALaterOneHasItsRecords) {
  hold_uploads(true);
  const core::Index backup = begin();
  node(kSecond).crash();
  EXPECT_THAT(failure_of(backup), HasSubstr("node 2 stopped or restarted"));
  ASSERT_TRUE(world.run_until([&] { return owner(kFirst, "a") == kFirst; }, seconds(15)));
  const auto again = world.run(kClient, backups.begin(node(kFirst), "/to"));
  EXPECT_THAT(pull(again.value()).value().values("a"), ElementsAre("one"));
}

TEST_F(BackupTest, AClientOfAnEarlierReleaseGetsNoPartialCut) {
  drivers::EngineContext& context = node(kSecond).engine()->context();
  const core::StreamId id = *view(kSecond).names.find("a");
  context.active.set_aside(*context.active.find(id), "stream a: bad checksum");
  context.damaged_streams.insert(id);
  const auto backup = world.run(kClient, backups.begin(node(kFirst), "/to"));
  EXPECT_THAT(failure_of(backup.value()), HasSubstr("cannot make a partial backup"));
}

TEST_F(BackupTest, TheRoutesServeABackupAndRecordIt) {
  EXPECT_TRUE(ask(HttpMethod::get, "").json()["age_ms"].is_null());
  EXPECT_THAT(metrics(), Not(HasSubstr("backup_age_seconds")));
  const auto begun = ask(HttpMethod::post, "/begin", R"({"location":"/to"})").json();
  const core::Index backup{begun["backup"].get<std::uint64_t>()};
  const PulledBackup pulled = pull(backup).value();
  const auto status = post(backup, "renew").json();
  EXPECT_EQ(status["state"], "ready");
  EXPECT_GT(status["snapshot_parts"].get<std::size_t>(), 0u);
  EXPECT_FALSE(post(backup, "snapshot", R"({"part":0})").body.empty());
  const auto& [id, bytes] = *pulled.objects.begin();
  EXPECT_EQ(status["object_bytes"], bytes.size());
  const std::string range = fmt::format(R"({{"object":{},"position":3,"length":9}})", raw(id));
  EXPECT_EQ(post(backup, "object", range).body, bytes.view().substr(3, 9));
  EXPECT_EQ(ask(HttpMethod::get, "").json()["running"][0]["node"], 1);
  EXPECT_THAT(metrics(), HasSubstr("\nclouduler_backups_running 1\n"));

  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(post(backup, "end", R"({"completed":{"id":"x","bytes":7}})").status, 200u);
  }
  const auto list = ask(HttpMethod::get, "").json();
  EXPECT_TRUE(list["running"].empty());
  ASSERT_EQ(list["completed"].size(), 1u);
  EXPECT_EQ(list["completed"][0]["location"], "/to");
  EXPECT_EQ(list["completed"][0]["streams"], 1);
  EXPECT_TRUE(list["age_ms"].is_number());
  EXPECT_THAT(metrics(), HasSubstr("\nclouduler_backup_age_seconds "));
  EXPECT_THAT(metrics(), HasSubstr("\nclouduler_log_archive_has_base 1\n"));
  EXPECT_EQ(post(backup, "object", range).status, 410u);
}

TEST_F(BackupTest, BadRequestsAreRefusedAndChangeNothing) {
  const core::Index backup = begin();
  const PulledBackup pulled = pull(backup).value();
  const std::uint64_t id = raw(pulled.objects.begin()->first);
  const std::uint64_t size = pulled.objects.begin()->second.size();
  const auto read = [&](std::uint64_t object, std::uint64_t position, std::uint64_t length) {
    const nlohmann::json body{{"object", object}, {"position", position}, {"length", length}};
    return post(backup, "object", body.dump()).status;
  };
  EXPECT_EQ(read(id + 100, 0, 1), 404u);
  EXPECT_EQ(read(id, 0, 0), 400u);
  EXPECT_EQ(read(id, 1, size), 400u);
  EXPECT_EQ(read(id, ~std::uint64_t{0}, 2), 400u);
  for (const char* body : {"", "[]", "{}", R"({"part":-1})", R"({"part":99})"}) {
    EXPECT_EQ(post(backup, "snapshot", body).status, 400u) << body;
  }
  for (const char* body : {R"({"completed":1})", R"({"completed":{"id":"","bytes":1}})"}) {
    EXPECT_EQ(post(backup, "end", body).status, 400u) << body;
  }
  const nlohmann::json long_location{{"location", std::string(1'025, 'x')}};
  EXPECT_EQ(ask(HttpMethod::post, "/begin", long_location.dump()).status, 400u);
  EXPECT_EQ(post(backup, "other").status, 404u);
  EXPECT_EQ(post(next(backup), "renew").json()["error"], "backup_failed");
  EXPECT_EQ(ask(HttpMethod::post, "").status, 405u);
  EXPECT_EQ(ask(HttpMethod::get, "x").status, 404u);
  EXPECT_EQ(read(id, 0, size), 200u);

  store.erase(object_name(pulled));
  EXPECT_EQ(read(id, 0, size), 500u);
  EXPECT_EQ(post(backup, "end").status, 200u);
  EXPECT_EQ(view(kFirst).backups, stream::BackupState());
}

TEST_F(BackupTest, BackupDataNeedsTheAdminRightAndIsClosedToOtherOrigins) {
  const core::Index backup = begin();
  ASSERT_TRUE(pull(backup));
  const std::string path = fmt::format("/{}/snapshot", raw(backup));
  EXPECT_EQ(ask(HttpMethod::post, path, R"({"part":0})", "https://other.example").status, 403u);
  EXPECT_EQ(ask(HttpMethod::get, path, R"({"part":0})", "https://other.example").status, 405u);

  core::HttpRequest request;
  request.method = HttpMethod::post;
  request.target = "/admin/backups" + path;
  EXPECT_EQ(drivers::admin_needs(request, {}).at(0).right, permit::Right::admin);
  request.method = HttpMethod::get;
  request.target = "/admin/backups";
  EXPECT_EQ(drivers::admin_needs(request, {}).at(0).right, permit::Right::view);
}

class BackupOldFormatTest : public BackupTest {
  void configure(StreamNodeOptions& how) override { how.newest_format = 7; }
};

TEST_F(BackupOldFormatTest, ABackupIsRefusedUntilTheUpgradeIsFinalized) {
  const Response refused = ask(HttpMethod::post, "/begin", R"({"location":"/to"})");
  EXPECT_EQ(refused.status, 409u);
  EXPECT_THAT(refused.body, HasSubstr("finalize-upgrade"));
}

class BackupSlowNodeTest : public BackupTest {
  void configure(StreamNodeOptions& how) override {
    how.node_timeout = seconds(60);
    how.proposer.snapshot_entries = 10;
    how.proposer.kept_entries = 1;
  }
};

TEST_F(BackupSlowNodeTest, ANodeThatSkipsTheBarrierFailsTheAttempt) {
  node(kSecond).set_log_faults({.is_cut = true});
  const auto backup = world.run(kClient, backups.begin(node(kFirst), "/to"));
  world.run_for(seconds(10));
  node(kSecond).set_log_faults({});
  EXPECT_THAT(failure_of(backup.value()), HasSubstr("skipped the start of the backup"));
  EXPECT_THAT(pull(begin()).value().values("a"), ElementsAre("one"));
}

}  // namespace
}  // namespace backup_test
}  // namespace sim
