#pragma once

#include <gtest/gtest.h>

#include "containers/model/volumes/node_volumes.h"
#include "containers/model/volumes/plan/volume_plan.h"
#include "containers/model/volumes/volume_placement.h"
#include "tests/containers/support/container_world.h"

namespace container::volume_deploys {

inline const Storage kLocal{"", "shop_db"};
inline const Storage kOnDrive{"shared", "shop/db"};

inline StorageState left_by(const std::string& label, const std::string& project = "shop") {
  return {.exists = true, .labels = {{label, project}}};
}

inline StorageState left_by_compose() {
  return left_by("com.docker.compose.project");
}

/// A stack whose service mounts `storage`; an empty path is an anonymous volume.
inline StackSpec with_volume(const Storage& storage, const std::string& name = "db") {
  StackSpec spec = tests::stack({tests::service(name)});
  Mount& mount = spec.services.at(name).mounts.emplace_back();
  mount.target = "/data";
  if (!storage.path.empty()) point_mount_at(storage, "shop", spec, mount);
  return spec;
}

/// Three nodes, whose stored volumes the tests set in `stored_`.
class VolumeDeploys : public testing::Test {
 protected:
  VolumeDeploys() { world_.upgrade(); }

  const State& state() const { return world_.state(); }

  /// Every node except `silent_` responds with what `stored_` has for it.
  core::Result<VolumePlan> plan(StackSpec spec, VolumeChoices choices = {}) {
    VolumeRequest request{"shop", std::move(spec), folder_, std::move(choices), {}, old_};
    request.receiver = receiver_;
    VolumeSurvey survey;
    for (const char* node : {"a", "b", "c"}) {
      if (node == silent_) continue;
      for (const Storage& storage : storages_to_survey(state(), request)) {
        survey[node][storage] = stored_[storage.drive.empty() ? node : ""][storage];
      }
    }
    return plan_volumes(state(), request, survey);
  }

  std::string refusal(StackSpec spec, VolumeChoices choices = {}) {
    const auto planned = plan(std::move(spec), std::move(choices));
    return planned ? "(accepted)" : planned.error().context;
  }

  /// Returns the plan's outcomes as `ACTION LOCATION`.
  Words deploy(StackSpec spec, VolumeChoices choices = {}) {
    const auto planned = plan(std::move(spec), std::move(choices));
    if (!planned) return {planned.error().context};
    warnings_ = planned->warnings;
    EXPECT_TRUE(world_
                    .run(DeployStack{.name = "shop",
                                     .spec = planned->spec,
                                     .source = "",
                                     .variables = {},
                                     .volumes = planned->changes,
                                     .stops = planned->stops,
                                     .homes = planned->homes})
                    .holds());
    Words lines;
    for (const VolumeOutcome& one : planned->outcomes) {
      lines.push_back(name_of(one.action) + (one.location.empty() ? "" : " " + one.location));
    }
    return lines;
  }

  /// Places the instance, and lets its node create and report its volumes.
  void start(const std::string& instance, std::uint32_t node, Texts image_volumes = {}) {
    const container::Run run = world_.place(instance, node);
    image_volumes.merge(recorded_instance_volumes(state(), run));
    const VolumeRows found = volumes_to_confirm(state(), run, image_volumes);
    world_.run(ReportVolumes{
        .life = world_.life(node), .seen = state().applied, .found = found, .run = run});
    for (const auto& [key, row] : found) {
      stored_[key.node][row.storage] = left_by("io.clouduler.stack");
    }
  }

  void confirm_stops() {
    for (const auto& [run, row] : std::map(state().leaving)) {
      const auto node = static_cast<std::uint32_t>(core::raw(row.node));
      world_.apply(
          ConfirmStopped{.life = world_.life(node), .run = run, .withdrawn = row.withdrawn});
    }
  }

  void remove_stack() {
    world_.apply(RemoveStack{.name = "shop"});
    confirm_stops();
  }

  /// The names of the nodes on which apply would place the instance.
  Words possible_nodes(const std::string& instance) const {
    Words names;
    for (const auto& [id, node] : state().nodes) {
      tests::ContainerWorld trial = world_;
      const auto placing = trial.placing(instance, static_cast<std::uint32_t>(core::raw(id)));
      if (trial.run(placing).holds()) names.push_back(node.name);
    }
    return names;
  }

  Storage mounted(const std::string& instance = "shop.db.1") const {
    return volumes_of(state(), *parse_instance_key(instance)).at(0).storage;
  }

  tests::ContainerWorld world_;
  std::map<std::string, std::map<Storage, StorageState>> stored_;  // By node; "": the drive.
  std::map<std::string, ProjectContainers> old_;
  std::string silent_;
  std::string receiver_ = "a";
  std::string folder_;
  Words warnings_;
};

}  // namespace container::volume_deploys
