#include "streams/engine/repair/object_repairer.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/drivers/slice.h"
#include "streams/engine/audit/object_inspection.h"
#include "streams/engine/storage/object_writer.h"
#include "streams/model/cleaner/cleaner_rules.h"
#include "streams/model/erasure/removed_records.h"
#include "streams/model/features.h"
#include "streams/model/loss/object_damage.h"
#include "streams/model/object/whole_object.h"

namespace drivers {

using core::Errc;
using ports::Task;

namespace {

// One scan ends after either amount, so that its response comes within seconds.
constexpr std::uint64_t kRepairScanBytes = 32u << 20;
constexpr std::uint64_t kRepairScanObjects = 32;
// Each upload holds about one data object in memory.
constexpr std::size_t kMaxRepairUploads = 4;
constexpr core::Time kRepairUploadExpiry = std::chrono::seconds(30);
// A rebuilt object can have a larger index than the damaged one.
constexpr std::uint64_t kRepairIndexAllowance = 16u << 20;

stream::DataObject object_to_repair(const stream::RepairTarget& target) {
  return {target.cluster, target.object.life, target.object.id};
}

const stream::ObjectRow* find_needed_row(const stream::View& view, core::ObjectId id) {
  const stream::ObjectRow* row = view.objects.find(id);
  return row != nullptr && row->is_needed() ? row : nullptr;
}

std::unexpected<core::Error> wrong_replacement(const std::string& reason) {
  return core::fail(Errc::invalid, "the replacement does not match the damaged object: " + reason);
}

std::unexpected<core::Error> expired_repair_upload() {
  return core::fail(Errc::fenced, "this node does not have the earlier parts of the upload");
}

stream::RepairTarget make_repair_target(const stream::View& view, core::ObjectId id,
                                        const stream::ObjectDamage& damage) {
  const stream::ObjectRow& object = *view.objects.find(id);
  stream::RepairTarget target{.cluster = view.nodes.cluster.identity,
                              .object = {id, object.life, object.reserved_ms, object.bytes},
                              .reason = damage.reason,
                              .ranges = stream::affected_ranges(view, damage.losses)};
  for (const stream::ExtentLoss& loss : damage.losses) {
    const stream::StreamRow& row = *view.find(loss.stream);
    stream::RemovedRanges removed = stream::removed_ranges(view, loss.stream);
    if (view.erasure.round == 0 || !stream::overlaps(removed, loss.from.base, loss.from.end)) {
      removed.clear();
    }
    target.extents.push_back({loss.stream, row.name, row.created_ms, row.epochs, loss.from,
                              stream::cleaner_row(row).revision, std::move(removed)});
  }
  return target;
}

}  // namespace

Task<core::Result<ObjectRepairer::Inspection>> ObjectRepairer::inspect(core::ObjectId id) {
  Inspection found;
  const stream::ViewPtr view = context_.view();
  const stream::ObjectRow* row = find_needed_row(*view, id);
  if (row == nullptr) co_return found;
  const stream::DataObject object{context_.cluster(), row->life, id};
  const auto read = co_await context_.ports.store.get_range(name_of(object), 0, row->bytes + 1);
  const core::Result<void> checked = read.and_then(
      [&](const core::Bytes& bytes) { return stream::check_whole_object(object, bytes); });
  if (checked) co_return found;
  const core::Error& error = checked.error();
  if (error.code != Errc::not_found && error.code != Errc::corrupt) {
    co_return core::fail(Errc::unavailable, error.context);
  }

  const std::vector<stream::StreamExtent> live = stream::live_extents(*view)[id];
  auto damage = co_await inspect_object(context_.ports.store, object, live);
  const bool is_unreadable = !read && error.code == Errc::corrupt;
  if (is_unreadable && !damage && damage.error().code == Errc::corrupt) {
    damage = stream::ObjectDamage{error.context, stream::whole_losses(live)};
  }
  if (!damage) co_return core::fail(Errc::unavailable, damage.error().context);
  // Garbage collection may have deleted the object after an entry that the view lacks.
  CO_TRY_VOID(co_await context_.ports.proposer.sync());
  if (damage->losses.empty() || find_needed_row(*context_.view(), id) == nullptr) co_return found;
  if (error.code == Errc::corrupt) found.stored = read.value_or(core::Bytes());
  found.damage = make_repair_target(*view, id, *damage);
  co_return found;
}

Task<core::Result<stream::RepairScan>> ObjectRepairer::scan(core::ObjectId from) {
  CO_TRY_VOID(co_await context_.ports.proposer.sync());
  const stream::ViewPtr view = context_.view();
  const auto page = stream::page_of_objects(*view, from, kRepairScanObjects, kRepairScanBytes);
  stream::RepairScan scan{.checked = page.objects.size(), .next = page.next};
  for (const core::ObjectId id : page.objects) {
    CO_TRY(Inspection found, co_await inspect(id));
    if (found.damage) scan.damaged.push_back(std::move(*found.damage));
  }
  if (scan.next) co_return scan;
  Slice slice(context_.ports.executor);
  for (const auto& [id, row] : view->streams) {
    for (const stream::OffsetRange& range : stream::lost_ranges(*view, id)) {
      scan.abandoned.push_back({row.name, range.base, range.end});
    }
    if (slice.is_full()) co_await slice.pause();
  }
  co_return scan;
}

core::Result<void> ObjectRepairer::receive(const stream::RepairChunk& chunk) {
  const stream::ViewPtr view = context_.view();
  const stream::ObjectRow* row = find_needed_row(*view, chunk.object);
  if (row == nullptr) return {};  // `apply` has nothing to do either.
  if (!uploads_.contains(chunk.upload)) {
    if (chunk.position > 0) return expired_repair_upload();
    if (uploads_.size() == kMaxRepairUploads) {
      return core::fail(
          Errc::unavailable,
          fmt::format("{} repairs are in progress, which is the limit", uploads_.size()));
    }
  }
  Upload& upload = uploads_[chunk.upload];
  if (chunk.position > upload.bytes.size()) return expired_repair_upload();
  const std::uint64_t limit = row->bytes + kRepairIndexAllowance;
  if (chunk.position + chunk.bytes.size() > limit) {
    return wrong_replacement(fmt::format("it has more than {} bytes", limit));
  }
  upload.bytes.replace(chunk.position, chunk.bytes.size(), chunk.bytes);
  upload.used = context_.ports.timers.now();
  return {};
}

void ObjectRepairer::expire_uploads() {
  const core::Time now = context_.ports.timers.now();
  std::erase_if(uploads_,
                [now](const auto& one) { return now - one.second.used >= kRepairUploadExpiry; });
}

Task<core::Result<ObjectRepairer::Damage>> ObjectRepairer::apply(stream::RepairOrder order) {
  if (is_applying_)
    co_return core::fail(Errc::unavailable, "this node is repairing another object");
  core::Bytes bytes(std::move(uploads_[order.upload].bytes));
  uploads_.erase(order.upload);
  is_applying_ = true;
  auto remaining = co_await replace(order, std::move(bytes));
  is_applying_ = false;
  co_return remaining;
}

Task<core::Result<ObjectRepairer::Damage>> ObjectRepairer::replace(stream::RepairOrder order,
                                                                   core::Bytes bytes) {
  CO_TRY_VOID(co_await context_.ports.proposer.sync());
  CO_TRY(const Inspection before, co_await inspect(order.object));
  if (!before.damage) co_return Damage();
  if (bytes.empty()) co_return expired_repair_upload();
  const stream::DataObject object = object_to_repair(*before.damage);
  const auto checked = stream::check_whole_object(object, bytes);
  if (!checked) co_return wrong_replacement(checked.error().context);
  std::vector<stream::LostRange> restorable;
  if (order.is_copy) {
    CO_TRY_VOID(co_await put_back(before, bytes));
  } else {
    CO_TRY(restorable, co_await rebuild(before, bytes, order.accepts_loss));
  }
  CO_TRY(Inspection after, co_await inspect(order.object));
  if (after.damage != before.damage) {
    context_.log_line("repaired records from a backup in data object " + name_of(object));
  }
  if (after.damage) after.damage->restorable = std::move(restorable);
  co_return std::move(after.damage);
}

/// A crash between the deletion and the write loses nothing, because the backup has the copy.
Task<core::Result<void>> ObjectRepairer::put_back(Inspection found, core::Bytes bytes) {
  const stream::DataObject object = object_to_repair(*found.damage);
  if (bytes.size() != found.damage->object.size) co_return wrong_replacement("its size differs");
  const std::vector<stream::StreamExtent> live = stream::live_extents(*context_.view())[object.id];
  CO_TRY(const stream::ObjectDamage lacking, stream::find_damage(object, bytes, live));
  if (!lacking.losses.empty()) co_return wrong_replacement(lacking.reason);
  ports::ObjectStore& store = context_.ports.store;
  if (found.stored) {
    // The footer has the checksum of the index, which has those of all blocks.
    const auto footer = stream::parse_footer(object, found.stored->view(), found.stored->size());
    if (footer && footer != stream::parse_footer(object, bytes.view(), bytes.size())) {
      co_return wrong_replacement("it has other records");
    }
    CO_TRY_VOID(co_await store.remove(name_of(object)));
  }
  std::vector<core::Bytes> parts(1, bytes);
  auto written = co_await store.put_if_absent(name_of(object), std::move(parts));
  if (!written && written.error().code == Errc::conflict) co_return core::Result<void>();
  co_return written;
}

Task<core::Result<std::vector<stream::LostRange>>> ObjectRepairer::rebuild(Inspection found,
                                                                           core::Bytes bytes,
                                                                           bool accepts_loss) {
  if (accepts_loss) {
    CO_TRY_VOID(context_.view()->nodes.cluster.require(stream::feature::kRecordedLoss));
  }
  ObjectWriter writer(context_);
  CO_TRY(const core::ObjectId id, co_await writer.reserve());
  const stream::DataObject object = writer.object(id);
  const auto plan = stream::plan_rebuild(*found.damage, found.stored.value_or(core::Bytes()), bytes,
                                         object, accepts_loss);
  const bool has_work = plan && !plan->rewrites.empty();
  core::Result<void> committed;
  if (has_work) committed = co_await commit(object, *plan);
  if (has_work && committed) {
    writer.done(id);
  } else {
    co_await writer.abandon(id);  // This has no effect on an object that was committed after all.
  }
  if (!plan) co_return wrong_replacement(plan.error().context);
  CO_TRY_VOID(committed);
  co_return plan->restorable;
}

/// After a crash between the two commands, the next repair finds the split extent in the backup.
Task<core::Result<void>> ObjectRepairer::commit(stream::DataObject object,
                                                const stream::RebuildPlan& plan) {
  ObjectWriter writer(context_);
  CO_TRY_VOID(co_await writer.store(object.id, plan.built));
  CO_TRY(const core::Bytes copy,
         co_await context_.ports.store.get_range(name_of(object), 0, plan.built.size));
  CO_TRY_VOID(stream::check_whole_object(object, copy));
  std::vector<stream::Command> commands;
  if (!plan.losses.empty())
    commands.emplace_back(stream::AbandonRecords{context_.life, plan.losses});
  commands.emplace_back(
      stream::CompactObjects{context_.life, object.id, plan.built.size, plan.rewrites});
  for (const stream::Command& command : commands) {
    CO_TRY(const cmdlog::Outcome outcome,
           co_await context_.ports.proposer.propose_until_known(command));
    if (outcome.holds()) continue;
    co_return core::fail(Errc::unavailable,
                         "the streams changed or this node was fenced during the repair");
  }
  for (const stream::LostRange& range : stream::affected_ranges(*context_.view(), plan.losses)) {
    context_.log_line("an operator abandoned the records of " + describe(range));
  }
  co_return co_await context_.make_durable();
}

}  // namespace drivers
