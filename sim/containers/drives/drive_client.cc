#include "sim/containers/drives/drive_client.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/encoding/duration.h"

namespace sim {

using container::DriveState;
using core::Errc;
using core::Result;
using ports::Task;

namespace {

constexpr core::Time kWriteBackDelay = std::chrono::seconds(30);  // Linux's default.
constexpr core::Time kStorageCall = std::chrono::milliseconds(50);

}  // namespace

SimDriveClient::SimDriveClient(SimWorld& world, core::NodeId node, SimMachine& machine,
                               SimHostFiles& files, SimStorageFence* storage)
    : world_(world), node_(node), machine_(machine), files_(files), storage_(storage) {
  files_.responds = [this](const std::string& drive) {
    return state_of(drive) == DriveState::mounted;
  };
  machine_.is_blocked = [this](std::size_t span) {
    record_new_uses();
    return std::ranges::any_of(writes_, [&](const Use& one) {
      if (one.span != span) return false;
      return mounts_[one.drive].client == one.client && state_of(one.drive) == DriveState::hung;
    });
  };
}

std::optional<core::Time> SimDriveClient::fenced_at(const std::string& drive,
                                                    const std::string& client) const {
  if (storage_ == nullptr) return std::nullopt;
  if (!client.empty()) {
    const auto entry = storage_->blocklist.find(client);
    return entry == storage_->blocklist.end() ? std::nullopt : std::optional(entry->second);
  }
  const auto entry = storage_->shut_out_of.find({drive, node_});
  return entry == storage_->shut_out_of.end() ? std::nullopt : std::optional(entry->second);
}

DriveState SimDriveClient::state_of(const std::string& drive) const {
  const Mount& mount = mounts_[drive];
  if (mount.is_managed && mount.client.empty()) return DriveState::unmounted;
  if (mount.is_hung) return DriveState::hung;
  const bool works = files_.mounted.contains(drive) && !fenced_at(drive, mount.client);
  return works ? DriveState::mounted : DriveState::unmounted;
}

container::DriveStatuses SimDriveClient::statuses() const {
  for (const auto& [name, drive] : files_.drives()) {
    if (drive.generation <= files_.generation) mounts_[name].probed = world_.now();
  }
  container::DriveStatuses all;
  for (const auto& [name, drive] : files_.mounted) {
    Mount& mount = mounts_[name];
    if (drive.is_replicated) mount.root = drive.path;
    container::DriveStatus& status = all[name];
    status = {state_of(name), drive.is_replicated, mount.is_managed, mount.client, drive.id};
    if (mount.probed && keeps_records) status.silent_ms = core::ms_of(world_.now() - *mount.probed);
    if (status.state == DriveState::hung) status.problem = "the mount hangs";
    // A client that reaches the storage finds that it is blocklisted.
    if (status.state == DriveState::unmounted) status.client.clear();
  }
  return all;
}

// ---- the cache ---------------------------------------------------------------------------------

void SimDriveClient::record_new_uses() {
  for (; known_spans_ < machine_.spans().size(); ++known_spans_) {
    const SimMachine::Span& span = machine_.spans()[known_spans_];
    for (const auto& bind : span.config.mounts) {
      for (const auto& [name, mount] : mounts_) {
        if (mount.root.empty() || !bind.source.starts_with(mount.root + "/")) continue;
        std::vector<Use>& uses = bind.read_only ? reads_ : writes_;
        uses.push_back({known_spans_, name, bind.source, mount.client});
        if (mount.is_managed && mount.client.empty()) uses.back().cut_off = span.began;
      }
    }
  }
}

void SimDriveClient::advance() {
  record_new_uses();
  const core::Time now = world_.now();
  for (Use& one : writes_) {
    if (!one.is_dirty || one.cut_off) continue;
    one.cut_off = fenced_at(one.drive, one.client);
    const SimMachine::Span& span = machine_.spans()[one.span];
    const core::Time until = one.cut_off.value_or(now);
    if (mounts_[one.drive].is_hung || until < span.began) continue;
    const core::Time clean_at = std::max(advanced_, span.ended.value_or(now) + kWriteBackDelay);
    one.last_landed = std::min(until, clean_at);
    one.is_dirty = until < clean_at;
  }
  for (Use& one : reads_) {
    if (!one.cut_off) one.cut_off = fenced_at(one.drive, one.client);
  }
  advanced_ = now;
}

const std::vector<SimDriveClient::Use>& SimDriveClient::writes() {
  advance();
  return writes_;
}

const std::vector<SimDriveClient::Use>& SimDriveClient::reads() {
  advance();
  return reads_;
}

void SimDriveClient::set_hung(const std::string& drive, bool is_hung) {
  advance();
  mounts_[drive].is_hung = is_hung;
  machine_.finish_blocked_exits();
}

void SimDriveClient::lose_mount(const std::string& drive) {
  advance();
  mounts_[drive].client.clear();
  machine_.finish_blocked_exits();
}

void SimDriveClient::power_off() {
  advance();
  for (Use& one : writes_) one.is_dirty = false;
  for (auto& [name, mount] : mounts_) {
    mount.client.clear();
    mount.probed.reset();
  }
}

// ---- the ports ---------------------------------------------------------------------------------

Task<Result<void>> SimDriveClient::flush(std::string drive, std::vector<std::string> paths) {
  const core::Time began = world_.now();
  const Mount& mount = mounts_[drive];
  const std::string client = mount.client;
  co_await world_.pass(flush_takes);
  while (state_of(drive) == DriveState::hung) co_await world_.pass(kStorageCall);
  if (flush_fails || state_of(drive) != DriveState::mounted || mount.client != client) {
    co_return core::fail(Errc::unavailable, "Input/output error");
  }
  advance();
  for (Use& one : writes_) {
    const auto is_its = [&](const std::string& path) {
      return one.path == mount.root + "/" + path;
    };
    const std::optional<core::Time>& ended = machine_.spans()[one.span].ended;
    if (one.client == client && ended && *ended <= began && std::ranges::any_of(paths, is_its)) {
      one.is_dirty = false;
    }
  }
  co_return Result<void>();
}

Task<Result<void>> SimDriveClient::mount(std::string drive) {
  co_await world_.pass(kStorageCall);
  if (mounts_[drive].is_hung) co_return core::fail(Errc::unavailable, "the storage is unreachable");
  advance();
  mounts_[drive].client = fmt::format("node-{}/{}", core::raw(node_), ++last_nonce_);
  co_return Result<void>();
}

Task<Result<void>> SimDriveClient::unmount(std::string drive) {
  co_await world_.pass(kStorageCall);
  lose_mount(drive);
  co_return Result<void>();
}

bool SimDriveClient::covers(const std::string& drive) const {
  return storage_ != nullptr && storage_->covers(drive);
}

Task<Result<void>> SimDriveClient::shut_out(std::string drive, ports::SilentNode node) {
  co_await world_.pass(kStorageCall);
  if (mounts_[drive].is_hung) co_return core::fail(Errc::unavailable, "the storage is unreachable");
  co_return co_await storage_->shut_out(std::move(drive), std::move(node));
}

}  // namespace sim
