#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <iostream>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "containers/model/state/features.h"
#include "sim/base/draw.h"
#include "sim/base/released_levels.h"
#include "tests/base/sim/setting.h"
#include "tests/base/support/seeds.h"
#include "tests/containers/sim/volumes/stack_operator.h"

namespace sim::volume_history_test {
namespace {

using core::HttpMethod;
using std::chrono::milliseconds;
using std::chrono::seconds;
using Json = ApiCluster::Json;
using Counts = std::map<std::string, std::uint64_t>;

#if defined(__SANITIZE_ADDRESS__) || defined(__clang__)
constexpr std::uint64_t kHistories = 3;
#else
constexpr std::uint64_t kHistories = 40;
#endif
constexpr std::uint64_t kSeedsPerHistory =
    3;  // 3,000 histories would exceed the limit of one test.
constexpr std::uint64_t kHistoriesToReachAll = 30;
constexpr int kRounds = 14;

/// One random history. In each round the operator runs a few commands, during which a node may be
/// drained or killed. The cluster must then become healthy.
class History {
 public:
  /// None: the command does not apply at present. Otherwise whether the cluster has accepted it.
  using Outcome = std::optional<bool>;
  struct Step {
    const char* name;
    Outcome (History::*run)();
  };

  History(std::uint64_t seed, Counts& counts) : operator_(seed), counts_(counts) {
    // Earlier levels refuse the relative binds of these projects.
    cluster_.format_level =
        starting_level(seed, kReleasedContainerLevels, container::feature::kOperations.level,
                       container::kNewestFormat);
  }

  static const std::vector<Step>& steps() {
    static const std::vector<Step> kSteps{
        {"deploy", &History::deploy},       {"deploy without a service", &History::omit_service},
        {"rename", &History::rename},       {"edit in the web UI", &History::edit_in_web_ui},
        {"opt in", &History::opt_in},       {"scale", &History::scale},
        {"stop", &History::stop},           {"start", &History::start},
        {"roll back", &History::roll_back}, {"remove", &History::remove},
        {"restore", &History::restore},     {"move", &History::move},
        {"move", &History::move},           {"default drive", &History::change_default_drive}};
    return kSteps;
  }

  /// Returns the first problem; empty: there was none.
  std::string run() {
    if (const auto done = cluster_.found(); !done) return done.error().context;
    for (const char* stack : {"shop", "blog"}) projects_[stack] = draw_project(stack);
    if (random_.chance(50)) change_default_drive();
    std::string problem = run_all_services(1);
    for (int round = 0; round < kRounds && problem.empty(); ++round) problem = run_round();
    if (problem.empty()) problem = run_all_services(2);
    for (const auto& [what, times] : operator_.checker.reached()) counts_[what] += times;
    return problem;
  }

  const std::string& trace() const { return cluster_.trace(); }

 private:
  template <class T>
  T pick(const std::vector<T>& all) {
    return all.at(random_.below(all.size()));
  }
  std::uint32_t pick_node() { return pick<std::uint32_t>({1, 2, 3}); }
  void pause(core::Time longest) { cluster_.world().run_for(draw_time(random_, {}, longest)); }

  ApiCluster::Response post(const std::string& target, const Json& body = {}) {
    return operator_.change_with_advice(HttpMethod::post, target, body);
  }

  Json draw_project(const std::string& stack) {
    std::vector<std::string> roles{"db", "cache"};
    if (stack == "shop") roles = {"db", "api", "worker"};
    const bool has_network = random_.chance(25);  // It keeps the services on one node.
    Json services;
    for (const std::string& role : roles) {
      std::vector<std::string> kinds;
      for (const char* kind : {"named", "anonymous", "bind", "path"}) {
        if (random_.chance(role == "cache" ? 15 : 45)) kinds.emplace_back(kind);
      }
      if (role == "api" || role == "worker") kinds.emplace_back("shared");
      services[role] = marking_service(stack, role, kinds);
      if (has_network) services[role].erase("network_mode");
    }
    return marking_project(services);
  }

  /// Every volume gets a container, which checks its marks.
  std::string run_all_services(int replicas) {
    for (auto& [stack, project] : projects_) {
      auto done = operator_.deploy(stack, project);
      if (!done && done.error().context.ends_with("and retry"))
        done = operator_.deploy(stack, project);
      cluster_.world().run_for(milliseconds(500));  // Another node may get the next request.
      if (done && cluster_.has_volume_rows()) done = post("/v1/stacks/" + stack + "/start");
      if (!done) return "stack " + stack + " is refused: " + done.error().context;
      for (const auto& service : project["services"].items()) {
        // A service that writes to a replicated drive keeps its one replica.
        (void)post(fmt::format("/v1/services/{}.{}/scale", stack, service.key()),
                   {{"replicas", replicas}});
      }
    }
    return operator_.settle();
  }

  /// Most steps keep the data only if the cluster records its volumes.
  Step pick_step() {
    if (cluster_.format_level < container::kNewestFormat && random_.chance(30)) {
      return {"finalize", &History::finalize};
    }
    return cluster_.has_volume_rows() ? pick(steps()) : Step{"deploy", &History::deploy};
  }

  std::string run_round() {
    if (cluster_.has_volume_rows() && random_.chance(6)) {
      counts_["restore into a new cluster"] += 1;
      return operator_.rebuild();
    }
    if (cluster_.has_volume_rows() && random_.chance(15)) {
      return operator_.lose_node(pick_node(), counts_["survived as forecast"]);
    }
    const std::uint32_t drained =
        cluster_.has_volume_rows() && random_.chance(20) ? pick_node() : 0;
    const bool kills = random_.chance(35);
    core::Time end = cluster_.world().now();
    if (kills) end = schedule_kill();
    if (drained != 0 && random_.chance(50)) move_volumes_away(drained, kills);
    if (drained != 0) count("drain", drain(drained), kills);
    for (auto left = 1 + random_.below(3); left > 0; --left) {
      const Step step = pick_step();
      stack_ = pick<std::string>({"shop", "blog"});
      cluster_.note(fmt::format("---- {}: {}", step.name, stack_));
      count(step.name, (this->*step.run)(), kills);
      pause(pick<core::Time>({milliseconds(20), seconds(1), seconds(5)}));
    }
    cluster_.world().run_for(std::max(end - cluster_.world().now(), core::Time()));
    cluster_.start_all();
    for (int tries = 0; drained != 0 && tries < 20; ++tries) {
      if (cluster_.post(fmt::format("/v1/nodes/n{}", drained), {{"availability", "active"}})) break;
      cluster_.world().run_for(seconds(1));
    }
    return operator_.settle();
  }

  void count(const std::string& step, Outcome outcome, bool has_fault) {
    if (outcome && !has_fault) counts_[step + (*outcome ? " accepted" : " refused")] += 1;
  }

  /// Returns the time at which the node may start again.
  core::Time schedule_kill() {
    const std::uint32_t node = pick_node();
    const bool cuts_power = random_.chance(50);
    const auto longest = pick<core::Time>({milliseconds(50), seconds(1), seconds(3)});
    const core::Time when = cluster_.world().now() + draw_time(random_, {}, longest);
    cluster_.world().at(when, [this, node, cuts_power] {
      operator_.checker.allow_failover(node);
      cuts_power ? cluster_.cut_power(node) : cluster_.kill_daemon(node);
    });
    counts_[cuts_power ? "power cut" : "daemon killed"] += 1;
    return when + draw_time(random_, milliseconds(1), seconds(20));
  }

  /// A move cannot take along the volumes of a service that is not deployed. That service would
  /// wait later, until the operator has moved its volumes too.
  bool has_all_services(const std::string& stack) {
    const auto deployed = cluster_.get("/v1/stacks/" + stack);
    return deployed && deployed->at("services").size() == projects_.at(stack)["services"].size();
  }

  /// The first part of `node drain --move-volumes`.
  void move_volumes_away(std::uint32_t node, bool has_fault) {
    const std::string name = fmt::format("n{}", node);
    const Json held = cluster_.get("/v1/nodes/" + name + "/volumes").value_or(Json::object());
    for (const Json& volume : held.value("volumes", Json::array())) {
      const auto user = volume.at("instances").at(0).get<std::string>();
      if (!has_all_services(user.substr(0, user.find('.')))) continue;
      const auto job = operator_.move_and_wait({{"volume", volume.at("name")}, {"node", name}});
      if (!job && job.error().code == core::Errc::not_found) continue;  // It moved with another.
      count("move for a drain", job.has_value(), has_fault);
    }
  }

  Outcome drain(std::uint32_t node) {
    operator_.checker.allow_failover(node);
    return cluster_.post(fmt::format("/v1/nodes/n{}", node), {{"availability", "drained"}})
        .has_value();
  }

  // ---- edits of a compose file ----

  std::string pick_service(const Json& project) {
    std::vector<std::string> names;
    for (const auto& service : project["services"].items()) names.push_back(service.key());
    return pick(names);
  }

  void rename_service(Json& project) {
    const std::string old = pick_service(project);
    std::string name = old;
    while (name == old) name = role_of(old) + pick<std::string>({"", "-a", "-b"});
    const Json service = project["services"][old];
    project["services"].erase(old);
    project["services"][name] = service;
  }

  void change_service(Json& project) {
    const std::string name = pick_service(project);
    project["services"][name]["environment"]["RELEASE"] = std::to_string(random_.below(1000));
    if (!cluster_.has_volume_rows() || !random_.chance(30)) return;
    Json& volume = project["volumes"][role_of(name)];
    volume = volume.empty() ? Json{{"driver", "local"}} : Json::object();
  }

  // ---- steps ----

  std::string stack_path() const { return "/v1/stacks/" + stack_; }

  Outcome deploy_project(const Json& project) {
    return operator_.deploy(stack_, project, pick<std::string>({"a", "a", "b"})).has_value();
  }

  /// Posts to one of the deployed services.
  Outcome post_to_service(const char* action, const Json& body) {
    const auto stack = cluster_.get(stack_path());
    if (!stack) return std::nullopt;
    const Json service = pick(stack->at("services").get<std::vector<Json>>());
    const auto name = service.at("name").get<std::string>();
    const auto done = post(fmt::format("/v1/services/{}.{}/{}", stack_, name, action), body);
    // A path on a drive allows only one replica.
    const bool has_drive =
        !done && done.error().context.find("several instances would write") != std::string::npos;
    return has_drive ? Outcome() : done.has_value();
  }

  Outcome post_to_stack(const char* action, const Json& body = {}) {
    if (!cluster_.get(stack_path())) return std::nullopt;
    return post(stack_path() + "/" + action, body).has_value();
  }

  Outcome deploy() {
    change_service(projects_[stack_]);
    return deploy_project(projects_[stack_]);
  }

  Outcome omit_service() {
    Json project = projects_[stack_];
    project["services"].erase(pick_service(project));
    return deploy_project(project);
  }

  Outcome rename() {
    rename_service(projects_[stack_]);
    return deploy_project(projects_[stack_]);
  }

  Outcome edit_in_web_ui() {
    const auto stack = cluster_.get(stack_path());
    if (!stack) return std::nullopt;
    Json project = Json::parse(stack->at("compose").get<std::string>());
    random_.chance(50) ? rename_service(project) : change_service(project);
    const Json body{
        {"compose", project.dump()}, {"variables", Json::object()}, {"keep_inputs", true}};
    return operator_.change_with_advice(HttpMethod::put, stack_path(), body).has_value();
  }

  Outcome opt_in() {
    const auto stack = cluster_.get(stack_path());
    if (!stack || stack->at("failover_defaults") == true ||
        cluster_.format_level < container::feature::kFailoverGroups.level) {
      return std::nullopt;
    }
    const Json body{
        {"compose", stack->at("compose")}, {"keep_inputs", true}, {"failover_defaults", true}};
    return operator_.change_with_advice(HttpMethod::put, stack_path(), body).has_value();
  }

  Outcome scale() { return post_to_service("scale", {{"replicas", pick<int>({0, 0, 1, 2, 2})}}); }
  Outcome stop() {
    return random_.chance(30) ? post_to_stack("stop") : post_to_service("stop", {});
  }
  Outcome start() {
    return random_.chance(70) ? post_to_stack("start") : post_to_service("start", {});
  }

  Outcome roll_back() {
    const auto history = cluster_.get(stack_path() + "/history");
    if (!history || history->at("versions").size() < 2) return std::nullopt;
    const Json& versions = history->at("versions");
    const Json& earlier = versions.at(1 + random_.below(versions.size() - 1));
    return post_to_stack("rollback", {{"version", earlier.at("version")}});
  }

  Outcome remove() {
    if (!cluster_.get(stack_path())) return std::nullopt;
    if (!cluster_.change(HttpMethod::remove, stack_path())) return false;
    if (random_.chance(30)) return true;  // A later step deploys or restores it.
    pause(seconds(2));
    return random_.chance(30) ? rename() : deploy();
  }

  Outcome restore() {
    if (cluster_.backups().empty()) return std::nullopt;
    return cluster_.restore(pick(cluster_.backups()).made.files).has_value();
  }

  Outcome move() {
    const auto listed = cluster_.get("/v1/volumes");
    if (!listed || !has_all_services(stack_)) return std::nullopt;
    auto volumes = listed->at("volumes").get<std::vector<Json>>();
    std::erase_if(volumes, [this](const Json& one) {
      return one.at("stack") != stack_ || one.at("used_by").empty() || !one.contains("phase");
    });
    if (volumes.empty()) return std::nullopt;
    const Json volume = pick(volumes);
    std::vector<std::string> places{"n1", "n2", "n3", "drive:ssd"};
    // Only a group can have two writers on a replicated drive.
    const auto stack = cluster_.get(stack_path());
    if (volume.at("name") != "shop_shared" || (stack && stack->at("failover_defaults") == true)) {
      places.insert(places.end(), {"drive:shared", "drive:other"});
    }
    Json request{{"kind", "move"}, {"volume", volume.at("name")}, {"to", pick(places)}};
    if (volume.at("node") != "") request["node"] = volume.at("node");
    return cluster_.post("/v1/volume-jobs", request).has_value();
  }

  Outcome finalize() {
    if (!cluster_.post("/v1/cluster/finalize-upgrade")) return false;
    cluster_.format_level = container::kNewestFormat;
    return true;
  }

  Outcome change_default_drive() {
    const auto drive = pick<std::string>({"", "", "shared", "other", "ssd"});
    // A stack from before volume rows is not pinned to such a drive's node
    // (docs/concepts/volumes.md).
    if (drive == "ssd" && !cluster_.has_volume_rows()) return std::nullopt;
    return cluster_.post("/v1/settings/volumes", {{"default_drive", drive}}).has_value();
  }

  StackOperator operator_;
  ApiCluster& cluster_ = operator_.cluster;
  core::Random& random_ = cluster_.world().random();
  Counts& counts_;
  std::map<std::string, Json> projects_;  // The operator's compose files, by stack.
  std::string stack_;                     // The subject of the present step.
};

void run_history(std::uint64_t seed, Counts& counts) {
  History history(seed, counts);
  const std::string problem = history.run();
  if (setting("SIM_PRINT", 0) > 0) std::cout << history.trace();
  ASSERT_EQ(problem, "") << history.trace();
}

// Q64, Q65
TEST(VolumeHistoryTest, AnyHistoryKeepsAllMarksAndOneWriter) {
  Counts counts;
  const SeedRange seeds = chosen_seeds(kHistories * kSeedsPerHistory, kSeedsPerHistory);
  if (run_seeds(seeds, counts, run_history) < kHistoriesToReachAll) return;
  for (const History::Step& step : History::steps()) {
    const std::string name = step.name;
    EXPECT_GT(counts[name + " accepted"], 2 * counts[name + " refused"]) << name;
  }
  for (const char* what : {"drain accepted",
                           "power cut",
                           "daemon killed",
                           "restore into a new cluster",
                           "shared by design",
                           "shared on a drive",
                           "survived as forecast",
                           "image left behind",
                           "named kept",
                           "anonymous kept",
                           "image kept",
                           "bind kept",
                           "path kept",
                           "shared kept",
                           "move for a drain accepted",
                           "named moved",
                           "anonymous moved",
                           "image moved",
                           "bind moved",
                           "path moved",
                           "shared moved",
                           "finalize accepted"}) {
    EXPECT_GT(counts[what], 0u) << "no history reached this: " << what;
  }
}

}  // namespace
}  // namespace sim::volume_history_test
