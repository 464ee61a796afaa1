#include "tests/containers/support/container_world.h"

#include <gtest/gtest.h>

#include "containers/model/apply/apply.h"
#include "containers/model/apply/check_state.h"
#include "containers/model/apply/generation.h"
#include "containers/model/state/format.h"

namespace tests {

using namespace container;
using cmdlog::Outcome;
using cmdlog::Verdict;

ContainerWorld::ContainerWorld(std::uint32_t nodes) {
  apply(FoundCluster{
      .identity = {1, 2}, .label = "test", .node = "a", .address = "a:1", .key = "key-a"});
  for (std::uint32_t id = 2; id <= nodes; ++id) {
    const std::string name(1, static_cast<char>('a' + id - 1));
    apply(IssueToken{.hash = name, .role = NodeRole::voter, .expires_ms = 1000});
    apply(AddNode{.token_hash = name, .name = name, .address = name + ":1", .key = "key-" + name});
  }
  for (std::uint32_t id = 1; id <= nodes; ++id) {
    apply(StartNode{.node = core::NodeId{id}, .token = id, .facts = facts(id)});
  }
  apply(TakeLead{.life = life(1), .term = 1});
}

NodeFacts ContainerWorld::facts(std::uint32_t node) {
  const std::string name(1, static_cast<char>('a' + node - 1));
  NodeFacts facts;
  facts.address = name + ":1";
  facts.hostname = name;
  facts.drives = {{"shared", {.is_replicated = true, .id = "7"}}};
  facts.capacity = {.nano_cpus = 4'000'000'000, .memory_bytes = 8'000'000'000};
  facts.has_guard = true;
  facts.has_engine = true;
  return facts;
}

Outcome ContainerWorld::run(const Command& command) {
  const State before = state_;
  const Outcome outcome = container::apply(state_, command);
  if (outcome.verdict != Verdict::applied) {
    EXPECT_EQ(state_, before) << "refused (" << name_of(outcome.verdict) << ") and left a trace";
  }
  state_.applied = next(state_.applied);
  EXPECT_EQ(check_state(state_), "");
  return outcome;
}

std::uint64_t ContainerWorld::apply(const Command& command) {
  const Outcome outcome = run(command);
  EXPECT_EQ(outcome.verdict, Verdict::applied)
      << "kind " << command.index() << ": " << name_of(outcome.verdict);
  return outcome.value;
}

core::Life ContainerWorld::life(std::uint32_t node) const {
  return state_.nodes.at(core::NodeId{node}).life(core::NodeId{node});
}

const InstanceRow& ContainerWorld::row(const std::string& instance) const {
  return state_.instances.at(*parse_instance_key(instance));
}

Run ContainerWorld::run_of(const std::string& instance) const {
  return {*parse_instance_key(instance), row(instance).epoch};
}

void ContainerWorld::deploy(const std::string& name, StackSpec spec) {
  apply(DeployStack{.name = name, .spec = std::move(spec), .source = "", .variables = {}});
}

PlaceInstance ContainerWorld::placing(const std::string& instance, std::uint32_t node) const {
  return {.lead = lead(),
          .instance = *parse_instance_key(instance),
          .epoch = row(instance).epoch,
          .node = core::NodeId{node}};
}

Run ContainerWorld::place(const std::string& instance, std::uint32_t node) {
  apply(placing(instance, node));
  return run_of(instance);
}

core::Index ContainerWorld::withdraw(const std::string& instance) {
  apply(WithdrawInstance{
      .lead = lead(), .instance = *parse_instance_key(instance), .epoch = row(instance).epoch});
  return state_.applied;
}

core::Index ContainerWorld::set_reachable(std::uint32_t node, bool reachable) {
  const core::NodeId id{node};
  apply(SetReachable{.lead = lead(),
                     .node = id,
                     .reachable = reachable,
                     .seen = state_.nodes.at(id).flagged,
                     .silent_ms = 31'000});
  return state_.applied;
}

void ContainerWorld::upgrade(std::uint32_t level) {
  const auto nodes = state_.nodes;
  for (const auto& [id, node] : nodes) {
    NodeFacts facts = node.facts;
    facts.newest_format = level;
    run(DescribeNode{.life = node.life(id), .facts = facts});
  }
  apply(SetFormatLevel{.level = level});
}

void ContainerWorld::fall_back_to(std::uint32_t node, bool learners_follow) {
  const core::NodeId id{node};
  state_ = begin_generation(std::move(state_),
                            {.survivor = id, .learners_follow = learners_follow, .at_ms = 9});
  EXPECT_EQ(check_state(state_), "");
  NodeFacts started = facts(node);
  started.newest_format = state_.nodes.at(id).facts.newest_format;
  apply(StartNode{.node = id, .token = 100 + node, .facts = started});
  apply(TakeLead{.life = life(node), .term = 1});
}

ServiceSpec service(const std::string& name) {
  ServiceSpec spec;
  spec.name = name;
  spec.image = "busybox";
  return spec;
}

ServiceSpec writer(const std::string& name, const std::string& path) {
  ServiceSpec spec = service(name);
  Mount mount;
  mount.kind = MountKind::drive;
  mount.source = "shared";
  mount.path = path;
  mount.target = "/data";
  spec.mounts.push_back(mount);
  return spec;
}

StackSpec stack(std::vector<ServiceSpec> services) {
  StackSpec spec;
  for (ServiceSpec& one : services) {
    std::string name = one.name;
    spec.services.emplace(std::move(name), std::move(one));
  }
  return spec;
}

}  // namespace tests
