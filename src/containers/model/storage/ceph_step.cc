#include "containers/model/storage/ceph_step.h"

#include <fmt/format.h>

#include <algorithm>

namespace container {
namespace {

using Kind = CephStep::Kind;

void record_in_member(SetCeph& command, const CephStep& step) {
  const auto found = command.row.members.find(step.node);
  if (found == command.row.members.end()) return;
  CephMember& member = found->second;
  const auto disk = std::ranges::find(member.disks, step.disk.uuid, &CephDisk::uuid);
  const bool has_disk = disk != member.disks.end();
  if (step.kind == Kind::add_host && member.phase == CephPhase::adding) {
    member.phase = CephPhase::active;
  } else if (step.kind == Kind::add_disk && has_disk && disk->phase == CephPhase::adding) {
    disk->phase = CephPhase::active;
  } else if (step.kind == Kind::purge_disk && has_disk) {
    command.event = fmt::format("{} of node {} has left the storage", step.subject, step.node);
    member.disks.erase(disk);
  } else if (step.kind == Kind::remove_host && member.phase == CephPhase::removing) {
    command.row.members.erase(found);
  }
}

const char* ceph_daemon_text(CephDaemon daemon) {
  switch (daemon) {
    case CephDaemon::monitor: return "monitor";
    case CephDaemon::manager: return "manager";
    case CephDaemon::disks: return "OSDs";
    case CephDaemon::metadata_server: return "metadata server";
    case CephDaemon::gateway: break;
  }
  return "S3 gateway";
}

}  // namespace

bool is_cancelled(const CephRow& row, const CephStep& step) {
  const auto member = row.members.find(step.node);
  if (step.kind != Kind::add_host && step.kind != Kind::add_disk) return !row.exists();
  if (member == row.members.end() || member->second.phase == CephPhase::removing) return true;
  return step.kind == Kind::add_disk &&
         std::ranges::none_of(member->second.disks, [&](const CephDisk& disk) {
           return disk.uuid == step.disk.uuid && disk.phase == CephPhase::adding;
         });
}

SetCeph record_step(CephRow row, const CephStep& step) {
  SetCeph command{.row = std::move(row), .event = {}};
  CephRow& next = command.row;
  if (!next.exists()) return command;
  switch (step.kind) {
    case Kind::found: next.stage = std::max(next.stage, CephStage::founded); break;
    case Kind::create_file_system:
      next.stage = std::max(next.stage, CephStage::has_file_system);
      break;
    case Kind::finish:
      next.stage = CephStage::ready;
      command.event = "the storage is ready";
      break;
    case Kind::create_gateway_pools: next.gateways = CephGateways::on; break;
    case Kind::restart: std::erase(next.restarts, CephRestart{step.node, step.daemon}); break;
    case Kind::cancel_restarts:
      next.restarts.clear();
      command.event = "the restart of Ceph was cancelled, because a node is unreachable";
      break;
    case Kind::record_warnings:
      next.warnings = step.warnings;
      command.event = step.warnings.empty() ? "the storage is healthy again"
                                            : fmt::to_string(fmt::join(step.warnings, "; "));
      break;
    default: record_in_member(command, step);
  }
  return command;
}

std::string describe(const CephStep& step) {
  switch (step.kind) {
    case Kind::configure: return "write Ceph's configuration";
    case Kind::found: return "create the first monitor on node " + step.node;
    case Kind::install_keys: return "fetch Ceph's keys";
    case Kind::add_host: return "start Ceph on node " + step.node;
    case Kind::add_disk: return fmt::format("set up {} of node {}", step.disk.device, step.node);
    case Kind::add_drive: return "add the drive";
    case Kind::add_gateway: return "start the S3 gateway";
    case Kind::stop_disk: return "stop the OSD of a removed disk";
    case Kind::stop_host: return "stop Ceph on node " + step.node;
    case Kind::restart:
      return fmt::format("restart the {} of node {}", ceph_daemon_text(step.daemon), step.node);
    case Kind::update_files: return "update Ceph's systemd and needrestart files";
    case Kind::link_disk: return "point an OSD to its renamed disk " + step.disk.device;
    case Kind::wipe_disk: return "wipe " + step.disk.path;
    case Kind::protect_drive: return "close the drive to local users";
    case Kind::update_settings: return "update Ceph's settings";
    case Kind::evict_client:
      return fmt::format("evict client {} of the failed node {}", step.subject, step.node);
    case Kind::scrub_group: return "start a deep scrub of placement group " + step.subject;
    case Kind::repair_group: return "start the repair of placement group " + step.subject;
    case Kind::create_file_system: return "create the file system";
    case Kind::create_gateway_pools: return "create the pools for S3";
    case Kind::drain_disk:
    case Kind::purge_disk: return fmt::format("remove {} of node {}", step.subject, step.node);
    case Kind::remove_host: return "remove the monitor of node " + step.node;
    case Kind::finish:
    case Kind::cancel_restarts:
    case Kind::record_warnings: break;
  }
  return "update the command log";
}

}  // namespace container
