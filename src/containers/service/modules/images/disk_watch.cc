#include "containers/service/modules/images/disk_watch.h"

#include <algorithm>
#include <cstdint>

#include "containers/model/health/problem_kinds.h"
#include "containers/service/api/names.h"

namespace drivers {
namespace {

// A disk is full below 1 % of its size, or below these amounts if they are smaller.
constexpr std::uint64_t kMinFreeDiskBytes = std::uint64_t{256} << 20;
constexpr std::uint64_t kMinFreeInodes = 1'000;
// A disk is low below a tenth of its size, or below this amount if it is smaller.
constexpr std::uint64_t kLowDiskBytes = std::uint64_t{10} << 30;

bool is_low(const ports::DiskSpace& disk) {
  return disk.free_bytes < std::min(disk.total_bytes / 10, kLowDiskBytes) ||
         disk.free_inodes < disk.total_inodes / 20;
}

}  // namespace

bool is_full(const ports::DiskSpace& disk, bool was_full) {
  const std::uint64_t factor = was_full ? 2 : 1;
  return disk.free_bytes < factor * std::min(disk.total_bytes / 100, kMinFreeDiskBytes) ||
         disk.free_inodes < factor * std::min(disk.total_inodes / 100, kMinFreeInodes);
}

cluster::Problems DiskWatch::problems() const {
  if (!is_docker_low_ || is_docker_full_) return {};
  const std::string self = node_name(*context_.service.view(), context_.service.status().self);
  return {make_problem(container::problem::kDiskLow, self,
                       "Docker's disk on node " + self + " is almost full")};
}

ports::Task<void> DiskWatch::check() {
  const bool was_full = is_docker_full_ || is_log_full_;
  const auto has_room = co_await context_.has_log_room();
  if (has_room) is_log_full_ = !*has_room;
  const auto disks = co_await images_.disks();
  if (disks) {
    is_docker_low_ = is_low(disks->data_root) || is_low(disks->images);
    is_docker_full_ =
        is_full(disks->data_root, is_docker_full_) || is_full(disks->images, is_docker_full_);
  }
  const bool is_any_full = is_docker_full_ || is_log_full_;
  context_.set_disk_full(is_any_full);
  if (is_any_full == was_full) co_return;
  if (is_any_full) {
    context_.log_warning(is_docker_full_
                             ? "Docker's disk is full, so this node gets no new work"
                             : "the data directory's disk is full, so this node gets no new work");
  } else {
    context_.log_line("the disk has free space again");
  }
}

}  // namespace drivers
