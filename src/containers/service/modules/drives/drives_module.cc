#include "containers/service/modules/drives/drives_module.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "containers/model/drives/mount_plan.h"
#include "containers/model/drives/mounts.h"
#include "containers/model/health/problem_kinds.h"
#include "containers/model/placement/drives.h"
#include "containers/service/api/names.h"
#include "containers/service/modules/node_poll.h"

namespace drivers {

using container::DriveState;
using container::DriveStatus;
using container::DriveStatuses;
using container::MountPhase;

namespace {

constexpr core::Time kDriveListTimeout = std::chrono::seconds(3);

const char* mount_state_name(MountPhase phase, DriveState state, bool has_responded) {
  if (phase != MountPhase::active) return phase == MountPhase::fenced ? "fenced" : "fencing";
  if (!has_responded) return "unknown";
  switch (state) {
    case DriveState::unmounted: return "unmounted";
    case DriveState::mounted: return "mounted";
    case DriveState::full: return "full";
    case DriveState::hung: return "hung";
  }
  return "unknown";
}

/// The drives that the command log lists for a node that did not respond.
DriveStatuses logged_drives(const container::NodeRow& node, const core::Error& error) {
  DriveStatuses statuses;
  for (const auto& [name, drive] : node.facts.drives) {
    statuses[name].is_replicated = drive.is_replicated;
  }
  for (const auto& [name, mount] : node.mounts) {
    statuses[name] = {
        .is_replicated = true, .is_managed = !mount.client.empty(), .client = mount.client};
  }
  for (auto& [name, status] : statuses) status.problem = error.context;
  return statuses;
}

api::DriveMount drive_mount(const container::State& state, core::NodeId node,
                            const std::string& drive, const DriveStatus& status,
                            bool has_responded) {
  const container::MountRow& row = mount_of(state, node, drive);
  const bool has_size = status.responds() && status.total_bytes != 0;
  return {.node = state.nodes.at(node).name,
          .state = mount_state_name(row.phase, status.state, has_responded),
          .free_bytes = has_size ? std::optional(status.free_bytes) : std::nullopt,
          .total_bytes = has_size ? std::optional(status.total_bytes) : std::nullopt,
          .client = row.client,
          .problem = mount_problem(state, node, drive, status)};
}

api::DriveList drive_list(const container::State& state,
                          const NodeReplies<DriveStatuses>& replies) {
  std::map<std::string, api::Drive> drives;
  for (const auto& [id, received] : replies) {
    const DriveStatuses statuses =
        received ? *received : logged_drives(state.nodes.at(id), received.error());
    for (const auto& [name, status] : statuses) {
      const api::Drive first{.name = name,
                             .replicated = status.is_replicated || state.drive_ids.contains(name),
                             .default_ = state.default_drive == name,
                             .fence = can_be_fenced(state, name) ? "command" : "none"};
      api::Drive& drive = drives.try_emplace(name, first).first->second;
      if (status.is_managed) drive.fence = "cephfs";
      drive.nodes.push_back(drive_mount(state, id, name, status, received.has_value()));
    }
  }
  api::DriveList list;
  for (auto& [name, drive] : drives) list.drives.push_back(std::move(drive));
  return list;
}

}  // namespace

ports::Task<core::Result<api::DriveList>> DrivesModule::list() {
  const container::StatePtr view = context_.service.view();
  const auto replies =
      co_await poll_nodes(context_, member_ids(*view), DrivesRequest(), kDriveListTimeout);
  co_return drive_list(*view, replies);
}

cluster::Problems DrivesModule::find_problems() {
  constexpr std::uint64_t kLowSpaceShare = 10;
  const std::string self = node_name(*context_.service.view(), context_.service.status().self);
  cluster::Problems found;
  for (const auto& [name, status] : drives_.statuses()) {
    if (!status.responds() || status.free_bytes >= status.total_bytes / kLowSpaceShare) continue;
    const std::string drive =
        status.is_replicated ? name : fmt::format("{} on node {}", name, self);
    auto& low = add(found, container::problem::kDriveLow,
                    status.is_replicated ? name : fmt::format("{}/{}", self, name),
                    fmt::format("drive {} has less than a tenth of its space left", drive));
    if (status.state == DriveState::full) low.severity = cluster::Severity::critical;
  }
  return found;
}

std::vector<Sample> DrivesModule::samples() const {
  const container::StatePtr view = context_.service.view();
  const core::NodeId self = context_.service.status().self;
  std::vector<Sample> samples;
  if (!view->nodes.contains(self)) return samples;
  const auto add = [&](const char* name, const char* help, core::NodeId node,
                       const std::string& drive, std::uint64_t value) {
    samples.push_back(sample_of(std::string("clouduler_container_drive_") + name, help,
                                Sample::Kind::gauge, static_cast<double>(value)));
    samples.back().labels = {{"drive", drive}, {"node", view->nodes.at(node).name}};
  };
  const auto add_fenced = [&](core::NodeId node, const std::string& drive) {
    add("fenced", "1 if the node's mount of the drive is fenced or being fenced, otherwise 0", node,
        drive, mount_of(*view, node, drive).phase != MountPhase::active);
  };
  for (const auto& [name, status] : drives_.statuses()) {
    add("mounted", "1 if containers on the node can use the drive, otherwise 0", self, name,
        drives_.usable().contains(name));
    add("hung", "1 if the drive does not respond on the node, otherwise 0", self, name,
        status.state == DriveState::hung);
    add("full", "1 if the drive has no free space, otherwise 0", self, name,
        status.state == DriveState::full);
    add_fenced(self, name);
    if (!status.responds() || status.total_bytes == 0) continue;
    add("free_bytes", "Free space of the drive", self, name, status.free_bytes);
    add("size_bytes", "Capacity of the drive", self, name, status.total_bytes);
  }
  // A fenced node is often down, and cannot report that itself.
  for (const auto& [id, node] : view->nodes) {
    for (const auto& [name, mount] : node.mounts) {
      if (id != self && mount.phase != MountPhase::active) add_fenced(id, name);
    }
  }
  std::ranges::sort(samples, {}, [](const Sample& one) { return std::tie(one.name, one.labels); });
  return samples;
}

}  // namespace drivers
