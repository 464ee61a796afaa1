#include "tests/containers/sim/volumes/stack_operator.h"

#include <fmt/format.h>

#include <array>
#include <sstream>
#include <utility>

#include "base/core/encoding/codec.h"
#include "containers/model/compose/project/project_paths.h"
#include "containers/service/api/deploy_request.h"

namespace sim {
namespace {

constexpr core::Time kSettleTimeout = std::chrono::seconds(120);
constexpr core::Time kSettlePause = std::chrono::milliseconds(500);

/// The five words after each occurrence of `phrase`.
std::vector<std::array<std::string, 5>> find_advice(const std::string& text,
                                                    std::string_view phrase) {
  std::vector<std::array<std::string, 5>> found;
  for (std::size_t at = text.find(phrase); at != std::string::npos; at = text.find(phrase, at)) {
    at += phrase.size();
    std::istringstream rest(text.substr(at));
    for (std::string& word : found.emplace_back()) rest >> word;
  }
  return found;
}

/// `words` are `VOLUME --to NODE --node NODE` and the quote that ends the command.
ApiCluster::Json advised_move(const std::array<std::string, 5>& words) {
  return {{"volume", words[0]}, {"to", words[2]}, {"node", words[4].substr(0, words[4].find('`'))}};
}

}  // namespace

ApiCluster::Json marking_service(const std::string& stack, const std::string& role,
                                 const std::vector<std::string>& kinds) {
  std::vector<std::string> mounts;
  for (const std::string& kind : kinds) {
    const std::string target = fmt::format("/{}/{}", role, kind);
    if (kind == "named") mounts.push_back(fmt::format("{}:{}", role, target));
    if (kind == "anonymous") mounts.push_back(target);
    if (kind == "bind") mounts.push_back(fmt::format("./{}:{}", role, target));
    if (kind == "path")
      mounts.push_back(fmt::format("drive:shared/paths/{}-{}:{}", stack, role, target));
    if (kind == "shared") mounts.emplace_back("shared:/shared");
  }
  return {{"image", role},
          {"pull_policy", "never"},
          {"restart", "always"},
          {"network_mode", "none"},
          {"volumes", mounts}};
}

ApiCluster::Json marking_project(ApiCluster::Json services) {
  ApiCluster::Json project{{"services", std::move(services)}};
  for (const char* role : {"db", "cache", "api", "worker"}) {
    project["volumes"][role] = ApiCluster::Json::object();
  }
  // This keeps it off the default drive of a stack without the failover defaults.
  project["volumes"]["shared"]["driver"] = "local";
  return project;
}

ApiCluster::Response StackOperator::move_and_wait(Json request) {
  request["kind"] = "move";
  Response job = cluster.post("/v1/volume-jobs", std::move(request));
  for (int polls = 0; job && job->at("state") != "done"; ++polls) {
    if (polls == 20) return core::fail(core::Errc::unknown, "the move is not done");
    cluster.world().run_for(kSettlePause);
    job = cluster.get("/v1/volume-jobs/" + job->at("id").dump());
  }
  return job;
}

ApiCluster::Response StackOperator::change_with_advice(core::HttpMethod method,
                                                       const std::string& target, Json body) {
  Response response = cluster.change(method, target, body);
  for (int tries = 0; !response && tries < 3; ++tries) {
    const auto successors =
        find_advice(response.error().context, "its successor. Pass --adopt-volume ");
    const auto moves =
        find_advice(response.error().context, "has data. Run `clouduler volume move ");
    if (successors.empty() && moves.empty()) break;
    for (const auto& words : successors) body["adopt_volumes"].push_back(words[0]);
    for (const auto& words : moves) (void)move_and_wait(advised_move(words));
    response = cluster.change(method, target, body);
  }
  return response;
}

ApiCluster::Response StackOperator::deploy(const std::string& stack, const Json& project,
                                           const std::string& content) {
  container::Upload upload;
  upload.entries[""] = {.kind = container::UploadEntry::Kind::directory, .mode = 0755};
  upload.entries["file"] = {.mode = 0644, .content = content};
  const std::string text = project.dump();
  Json body{{"compose", text}, {"cluster_network", false}};
  for (const auto& service : project["services"].items()) {
    const std::string role = role_of(service.key());
    if (text.find("./" + role + ":") == std::string::npos) continue;
    body["files"][container::compose::tree_upload_name(role)] =
        core::json_of(drivers::deploy_file({.content = core::encoded(upload)}));
  }
  return change_with_advice(core::HttpMethod::put, "/v1/stacks/" + stack, std::move(body));
}

std::string StackOperator::find_failure() const {
  return checker.failure().empty() ? cluster.failure() : checker.failure();
}

std::string StackOperator::find_unsettled() {
  const Response stacks = cluster.get("/v1/stacks");
  const Response nodes = cluster.get("/v1/nodes");
  const Response volumes = cluster.get("/v1/volumes");
  if (!stacks || !nodes || !volumes) return "the API does not respond";
  for (const Json& node : nodes->at("nodes")) {
    if (node.at("reachable") != true || node.at("fenced") == true) return node.dump();
  }
  for (const Json& volume : volumes->at("volumes")) {
    const std::string phase = volume.value("phase", "");
    const bool has_job = !volume.value("job", Json()).is_null();
    if (has_job || phase == "staged" || phase == "retiring") return volume.dump();
  }
  std::multiset<std::string> wanted;
  for (const Json& listed : stacks->at("stacks")) {
    const auto name = listed.at("name").get<std::string>();
    const Response stack = cluster.get("/v1/stacks/" + name);
    if (!stack) return stack.error().context;
    for (const Json& instance : stack->at("instances")) {
      const bool is_up = instance.at("state") == "running" && instance.at("outdated") == false;
      if (!is_up && instance.at("desired") == "running") return instance.dump();
    }
    for (const Json& service : stack->at("services")) {
      if (stack->at("stopped") == true || service.at("stopped") == true) continue;
      for (int slot = 1; slot <= service.at("replicas").get<int>(); ++slot) {
        wanted.insert(fmt::format("{}.{}.{}", name, service.at("name").get<std::string>(), slot));
      }
    }
  }
  const std::multiset<std::string> running = checker.running();
  if (running == wanted) return "";
  return fmt::format("[{}] run instead of [{}]", fmt::join(running, " "), fmt::join(wanted, " "));
}

void StackOperator::follow_waiting_advice(const std::string& instance) {
  for (const auto& words : find_advice(instance, "data together, run `clouduler volume move ")) {
    (void)move_and_wait(advised_move(words));
  }
  // Any other way to scatter the volumes of a group is a fault.
  for (const auto& words : find_advice(instance, ": run `clouduler volume move ")) {
    if (unconfirmed_.contains(words[0])) (void)move_and_wait(advised_move(words));
  }
}

std::string StackOperator::settle() {
  const core::Time deadline = cluster.world().now() + kSettleTimeout;
  std::string problem;
  do {
    cluster.world().run_for(kSettlePause);
    problem = find_unsettled();
    follow_waiting_advice(problem);
  } while (!problem.empty() && find_failure().empty() && cluster.world().now() < deadline);
  const Json events = cluster.get("/v1/events?after=0&limit=1000").value_or(Json::object());
  for (const Json& event : events.value("events", Json::array())) {
    if (event.at("what") != "volume-left-behind") continue;
    checker.add_left_behind_event(event.at("text").get<std::string>());
  }
  if (problem.empty()) checker.check_at_rest();
  const Json volumes = cluster.get("/v1/volumes").value_or(Json::object());
  if (problem.empty() && find_failure().empty()) {
    unconfirmed_.clear();
    for (const Json& row : volumes.value("volumes", Json::array())) {
      if (row.value("phase", "") == "missing") unconfirmed_.insert(row.value("name", ""));
    }
    cluster.note("the cluster is healthy");
    return "";
  }
  for (const Json& row : volumes.value("volumes", Json::array())) cluster.note(row.dump());
  return find_failure().empty() ? "the cluster does not become healthy: " + problem
                                : find_failure();
}

std::string StackOperator::lose_node(std::uint32_t node, std::uint64_t& moved_stacks) {
  std::set<std::string> survivors;
  const Json stacks = cluster.get("/v1/stacks").value_or(Json::object());
  for (const Json& stack : stacks.value("stacks", Json::array())) {
    const auto name = stack.at("name").get<std::string>();
    const Response survival = cluster.get("/v1/stacks/" + name + "/survival");
    if (!survival) return survival.error().context;
    cluster.note(survival->at("text").get<std::string>());
    if (survival->at("survives") == true) survivors.insert(name);
  }
  std::multiset<std::string> wanted = checker.running();
  std::erase_if(wanted, [&survivors](const std::string& id) {
    return !survivors.contains(id.substr(0, id.find('.')));
  });
  checker.allow_failover(node, survivors);
  cluster.cut_power(node);
  const auto all_run = [&] { return std::ranges::includes(checker.running(), wanted); };
  if (!all_run()) moved_stacks += 1;
  const core::Time deadline = cluster.world().now() + kSettleTimeout;
  while (!all_run() && cluster.world().now() < deadline) cluster.world().run_for(kSettlePause);
  if (!all_run()) {
    return fmt::format("[{}] were said to survive, but only [{}] run", fmt::join(wanted, " "),
                       fmt::join(checker.running(), " "));
  }
  cluster.start_all();
  return settle();
}

ApiCluster::Json StackOperator::stack_states() {
  Json states = Json::object();
  const Json stacks = cluster.get("/v1/stacks").value_or(Json::object());
  for (const Json& stack : stacks.value("stacks", Json::array())) {
    states[stack.at("name").get<std::string>()] = {stack.at("stopped"), stack.at("up")};
  }
  return states;
}

std::string StackOperator::rebuild() {
  const core::Time deadline = cluster.world().now() + kSettleTimeout;
  while (cluster.get("/v1/backup").value_or(Json::object()).value("state", "") != "saved") {
    if (cluster.world().now() > deadline) return "the backup is not saved";
    cluster.world().run_for(kSettlePause);
  }
  const core::FileTree files = cluster.backups().back().made.files;
  const Json before = stack_states();
  auto done = cluster.found();
  if (!done) return done.error().context;
  done = cluster.restore(files);
  // A node that has not applied the previous step yet refuses a stack, and asks for a retry.
  if (!done && done.error().code == core::Errc::conflict) done = cluster.restore(files);
  if (!done) return "the restore has failed: " + done.error().context;
  std::string problem = settle();
  const Json after = stack_states();
  if (!problem.empty() || after == before) return problem;
  return fmt::format("the stacks were {} before the restore, and are {}", before.dump(),
                     after.dump());
}

}  // namespace sim
