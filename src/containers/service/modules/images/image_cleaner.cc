#include "containers/service/modules/images/image_cleaner.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

namespace drivers {

using core::Result;
using ports::Task;

core::Time ImageCleaner::interval() const {
  return std::chrono::milliseconds(std::clamp<std::uint64_t>(policy_.min_age_ms, 1'000, 60'000));
}

Task<void> ImageCleaner::clean() {
  const auto done = co_await remove_all();
  const std::string error = done ? "" : done.error().context;
  if (!done && error != last_error_) context_.log_warning("image clean-up failed: " + error);
  last_error_ = error;
}

Task<Result<void>> ImageCleaner::remove_all() {
  CO_TRY_VOID(co_await ledger_.refresh());
  while (policy_.threshold_percent && !ledger_.owned().empty()) {
    CO_TRY(const bool is_removed, co_await remove_one());
    if (!is_removed) break;
  }
  co_return Result<void>();
}

Task<Result<bool>> ImageCleaner::remove_one() {
  container::CleanupInputs inputs;
  CO_TRY(const ports::DockerDisks disks, co_await images_.disks());
  inputs.disk_percent = disks.images.used_percent();
  if (inputs.disk_percent <= policy_.threshold_percent) co_return false;
  const std::set<std::string> names = container::images_in_specs(*context_.service.view());
  CO_TRY(inputs.needed, co_await images_.in_use());
  for (const std::string& name : names) {
    const auto id = co_await images_.find(name);
    // Docker rejects a malformed name, and no image can have one.
    if (!id && id.error().code != core::Errc::invalid) co_return std::unexpected(id.error());
    if (id && *id) inputs.needed.insert(**id);
  }
  CO_TRY(inputs.present, co_await images_.list());
  // Without a quorum the view may lack a stack.
  const ContainerStatus status = context_.service.status();
  if (!status.has_quorum || status.is_fenced) co_return false;
  if (names != container::images_in_specs(*context_.service.view())) co_return false;
  inputs.now_ms = context_.timers.wall_now();
  const auto id = container::plan_image_removal(policy_, ledger_.owned(), inputs);
  if (!id) co_return false;
  CO_TRY_VOID(co_await ledger_.remove(*id));
  const container::Words& references = inputs.present.at(*id);
  context_.log_line(fmt::format("removed unused image {} because Docker's disk is {}% full",
                                references.empty() ? *id : references.front(),
                                inputs.disk_percent));
  co_return true;
}

}  // namespace drivers
