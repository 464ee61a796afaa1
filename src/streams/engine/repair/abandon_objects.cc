#include "streams/engine/repair/abandon_objects.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "base/drivers/slice.h"
#include "streams/engine/audit/object_inspection.h"
#include "streams/engine/local_node.h"
#include "streams/model/features.h"
#include "streams/model/rejection_text.h"
#include "streams/ports/object_store.h"

namespace drivers {
namespace {

// A page ends after the object that reaches one of these limits. They bound its memory, its
// duration, and the size of its command.
constexpr std::size_t kMaxPageObjects = 256;
constexpr core::Time kMaxPageTime = std::chrono::seconds(2);
constexpr std::size_t kMaxPageLosses = 4'096;

using PageExtents = std::map<core::ObjectId, std::vector<stream::StreamExtent>>;

/// The live extents of the listed objects.
ports::Task<PageExtents> extents_of_page(const stream::View& view, const stream::ObjectPage& listed,
                                         Slice& slice) {
  PageExtents page;
  for (const core::ObjectId id : listed.objects) page.try_emplace(id);
  for (const auto& [id, row] : view.streams) {
    for (const stream::Extent& extent : row.extents) {
      const auto found = page.find(extent.object);
      if (found != page.end() && !extent.is_lost()) found->second.push_back({id, extent});
    }
    if (slice.is_full(1 + row.extents.size())) co_await slice.pause();
  }
  co_return page;
}

/// False if the extent was merged, trimmed or deleted, which may be why its object is gone.
bool has_extent(const stream::View& view, core::StreamId id, const stream::Extent& extent) {
  const stream::StreamRow* row = view.find(id);
  return row != nullptr && std::ranges::find(row->extents, extent) != row->extents.end();
}

/// Returns the ranges that are abandoned now.
ports::Task<core::Result<std::vector<stream::LostRange>>> commit_losses(
    const LocalNode& local, std::vector<stream::ExtentLoss> losses) {
  CO_TRY_VOID(local.view()->nodes.cluster.require(stream::feature::kRecordedLoss));
  const stream::Command command = stream::AbandonRecords{local.life(), losses};
  CO_TRY(const cmdlog::Outcome outcome, co_await local.proposer().propose(command));
  if (!outcome.holds()) {
    co_return core::fail(core::Errc::unavailable, stream::rejection_text(outcome.verdict));
  }
  const stream::ViewPtr view = local.view();
  std::erase_if(losses, [&view](const stream::ExtentLoss& loss) {
    return std::ranges::none_of(
        loss.to, [&](const stream::Extent& part) { return has_extent(*view, loss.stream, part); });
  });
  std::vector<stream::LostRange> ranges = stream::affected_ranges(*view, losses);
  for (const stream::LostRange& range : ranges) {
    local.log("an operator abandoned the records of " + describe(range));
  }
  CO_TRY_VOID(co_await local.make_durable());
  co_return ranges;
}

}  // namespace

ports::Task<core::Result<AbandonObjectsPage>> abandon_objects(const LocalNode& local,
                                                              AbandonObjectsRequest request) {
  ports::Timers& timers = local.timers();
  const core::Time deadline = timers.now() + request.timeout;
  CO_TRY_VOID(co_await local.proposer().sync());
  CO_TRY_VOID(co_await check_store_identity(local.store(), local.cluster()));
  const stream::ViewPtr view = local.view();
  Slice slice(local.executor());
  const auto listed = stream::page_of_objects(*view, request.from, kMaxPageObjects);
  const PageExtents objects = co_await extents_of_page(*view, listed, slice);

  const core::Time page_end = std::min(deadline, timers.now() + kMaxPageTime);
  AbandonObjectsPage page;
  std::vector<stream::ExtentLoss> losses;
  for (const auto& [id, extents] : objects) {
    const stream::DataObject object{local.cluster(), view->objects.find(id)->life, id};
    CO_TRY(auto damage, co_await inspect_object(local.store(), object, extents));
    std::erase_if(damage.losses, [&local](const stream::ExtentLoss& loss) {
      return !has_extent(*local.view(), loss.stream, loss.from);
    });
    if (!damage.losses.empty()) page.objects.push_back({name_of(object), damage.reason});
    losses.insert(losses.end(), damage.losses.begin(), damage.losses.end());
    page.checked += 1;
    page.next = core::ObjectId{raw(id) + 1};
    if (losses.size() >= kMaxPageLosses || timers.now() >= page_end) break;
  }
  if (page.checked == objects.size() && !listed.next) page.next.reset();

  if (!request.accepts_loss || losses.empty()) {
    page.ranges = stream::affected_ranges(*local.view(), losses);
  } else if (timers.now() >= deadline) {
    co_return core::fail(core::Errc::unavailable,
                         "the timeout ended while data objects were being checked");
  } else {
    CO_TRY(page.ranges, co_await commit_losses(local, std::move(losses)));
  }
  co_return page;
}

}  // namespace drivers
