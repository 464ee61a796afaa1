#include "containers/service/modules/images/image_ledger.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/core/future_time.h"

namespace drivers {

using core::Result;
using ports::Task;

namespace {

// Limits how often a running container causes a write of the record.
constexpr core::WallMs kUseResolutionMs = 600'000;

}  // namespace

Task<Result<bool>> ImageLedger::use(std::string name) {
  co_await load();
  for (;;) {
    const std::string was_removing = removing_;
    CO_TRY(const auto id, co_await images_.find(name));
    if (!id) co_return false;
    if (*id != removing_ && *id != was_removing) {
      if (owned_.contains(*id)) owned_[*id].used_ms = context_.timers.wall_now();
      co_return true;
    }
    while (*id == removing_) co_await removed_.wait();
  }
}

Task<Result<void>> ImageLedger::add(std::string name, Download download) {
  co_await load();
  auto before = co_await images_.list();
  CO_TRY_VOID(co_await download());
  Result<void> recorded;
  if (before) {
    recorded = co_await record(name, std::move(*before));
  } else {
    recorded = std::unexpected(before.error());
  }
  if (!recorded) {
    context_.log_warning(fmt::format("cannot record image {} for the image clean-up: {}", name,
                                     recorded.error().context));
  }
  co_return Result<void>();
}

Task<Result<void>> ImageLedger::record(std::string name, container::ImageReferences before) {
  CO_TRY(const auto id, co_await images_.find(std::move(name)));
  CO_TRY(const auto after, co_await images_.list());
  if (id) container::record_pull(owned_, *id, before, after, context_.timers.wall_now());
  co_return co_await save();
}

Task<Result<void>> ImageLedger::remove(std::string id) {
  removing_ = id;
  // A reference may have moved to another image since it was recorded, so the current ones count.
  const auto present = co_await images_.list();
  Result<void> done;
  if (!present) done = std::unexpected(present.error());
  container::Words references;
  if (present && present->contains(id)) references = present->at(id);
  if (references.empty()) references.push_back(id);
  for (const std::string& reference : references) {
    const container::Words& own = owned_[id].references;
    const bool is_own = reference == id || std::ranges::find(own, reference) != own.end();
    if (done && is_own) done = co_await images_.remove(reference);
  }
  removing_.clear();
  removed_.notify_all();
  if (!done) {
    owned_[id].used_ms = context_.timers.wall_now();  // The next attempt takes another image.
    co_return done;
  }
  owned_.erase(id);
  co_return co_await save();
}

Task<Result<void>> ImageLedger::refresh() {
  co_await load();
  if (owned_.empty()) co_return Result<void>();
  const container::OwnedImages known = owned_;  // The list may miss an image that is added later.
  CO_TRY(const auto present, co_await images_.list());
  CO_TRY(const auto in_use, co_await images_.in_use());
  std::erase_if(owned_, [&](const auto& image) {
    return known.contains(image.first) && !present.contains(image.first);
  });
  const core::WallMs now_ms = context_.timers.wall_now();
  for (auto& [id, image] : owned_) {
    if (core::is_from_the_future(image.used_ms, now_ms)) image.used_ms = now_ms;
    if (in_use.contains(id) && now_ms > image.used_ms + kUseResolutionMs) image.used_ms = now_ms;
  }
  co_return co_await save();
}

Task<void> ImageLedger::load() {
  if (saved_) co_return;
  const auto bytes = co_await file_.read();
  if (saved_) co_return;
  Result<container::OwnedImages> stored;
  if (!bytes) stored = std::unexpected(bytes.error());
  if (bytes && *bytes) stored = container::decode_owned_images(**bytes);
  if (stored) {
    owned_ = std::move(*stored);
  } else {
    context_.log_warning(fmt::format(
        "cannot read the file owned-images in the data directory ({}); the image clean-up will not "
        "remove images that were pulled earlier",
        stored.error().context));
  }
  saved_ = owned_;
}

Task<Result<void>> ImageLedger::save() {
  if (saved_ == owned_) co_return Result<void>();
  container::OwnedImages written = owned_;
  CO_TRY_VOID(co_await file_.write(container::encode_owned_images(written)));
  saved_ = std::move(written);
  co_return Result<void>();
}

}  // namespace drivers
