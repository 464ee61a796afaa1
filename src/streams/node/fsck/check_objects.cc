#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/this_coro.hpp>
#include <utility>

#include "base/drivers/slice.h"
#include "streams/engine/audit/object_index.h"
#include "streams/engine/storage/damaged_objects.h"
#include "streams/model/object/data_object.h"
#include "streams/node/fsck/checker.h"
#include "streams/ports/store_claim.h"

namespace drivers {

using ports::Task;

namespace {

constexpr std::size_t kBytesPerSliceStep = 1'024;

Finding damaged_object(const stream::DataObject& object, std::string rule,
                       std::vector<std::string> streams) {
  return Finding{true, "data object", stream::name_of(object), std::move(rule), std::move(streams)};
}

std::vector<StreamBlock> blocks_by_position(const stream::ObjectIndex& index) {
  std::vector<StreamBlock> blocks;
  for (const stream::ObjectStream& part : index.streams()) {
    for (const stream::BlockInfo& block : index.blocks(part)) blocks.push_back({part.id, block});
  }
  std::ranges::sort(blocks, {}, [](const StreamBlock& one) { return one.info.position; });
  return blocks;
}

/// Reads the blocks of an object, in ascending order, with few requests.
class BlockWindow {
 public:
  BlockWindow(ports::ObjectStore& store, std::string name)
      : store_(store), name_(std::move(name)) {}

  Task<core::Result<core::Bytes>> read(stream::BlockInfo block) {
    if (block.position + block.length > end_) {
      const std::uint64_t length = std::max<std::uint64_t>(block.length, kWindowBytes);
      auto bytes = co_await store_.get_range(name_, block.position, length);
      if (!bytes && !is_damage(bytes.error())) co_return bytes;
      bytes_ = bytes.value_or(core::Bytes());
      start_ = block.position;
      end_ = start_ + length;
    }
    if (block.position + block.length <= start_ + bytes_.size()) {
      co_return bytes_.slice(block.position - start_, block.length);
    }
    // An unreadable sector must be reported only for its own block.
    co_return co_await store_.get_range(name_, block.position, block.length);
  }

 private:
  static constexpr std::uint64_t kWindowBytes = 4u << 20;

  ports::ObjectStore& store_;
  const std::string name_;
  core::Bytes bytes_;
  std::uint64_t start_ = 0;
  std::uint64_t end_ = 0;
};

}  // namespace

Task<core::Result<void>> Checker::check_objects(ports::ObjectStore& store) {
  if (!view().nodes.cluster.identity.is_known()) co_return core::Result<void>();
  // Names hold the cluster: objects can be looked for whatever the marker says.
  CO_TRY_VOID(co_await check_object_marker(store));
  const ExpectedRuns runs = expected_runs(view());
  for (const auto& [id, row] : view().objects) {
    if (!row.is_needed()) continue;
    const stream::DataObject object{view().nodes.cluster.identity, row.life, id};
    const auto found = runs.find(id);
    std::vector<ExpectedRun> mine =
        found == runs.end() ? std::vector<ExpectedRun>() : found->second;
    CO_TRY_VOID(co_await check_object(store, object, row.bytes, std::move(mine)));
    if (!sink_.goes_on()) co_return core::Result<void>();
  }
  co_return co_await note_other_objects(store);
}

Task<core::Result<void>> Checker::check_object_marker(ports::ObjectStore& store) {
  const ports::StoreClaim claim{core::StoreKind::objects, view().nodes.cluster.identity, {}, false};
  const auto marker = co_await ports::claim_store(store, claim);
  if (marker) co_return core::Result<void>();
  if (!is_damage(marker.error())) co_return std::unexpected<core::Error>(marker.error());
  sink_.add(Finding{
      true, "marker", core::marker_name(claim.cluster, claim.kind), marker.error().context, {}});
  co_return core::Result<void>();
}

Task<core::Result<void>> Checker::check_object(ports::ObjectStore& store, stream::DataObject object,
                                               std::uint64_t bytes, std::vector<ExpectedRun> runs) {
  sink_.counts().objects += 1;
  const auto info = co_await store.head(stream::name_of(object));
  if (!info) {
    if (!is_damage(info.error())) co_return std::unexpected<core::Error>(info.error());
    sink_.add(damaged_object(object, "it is missing: " + info.error().context, names_of(runs)));
    co_return core::Result<void>();
  }
  if (info->size != bytes) {
    const std::string rule =
        fmt::format("it has {} bytes, but the command log expects {}", info->size, bytes);
    sink_.add(damaged_object(object, rule, names_of(runs)));
    co_return core::Result<void>();  // Where its index was is not known any more.
  }
  auto index = co_await load_index(store, object, bytes);
  if (!index) {
    if (!is_damage(index.error())) co_return std::unexpected<core::Error>(index.error());
    sink_.add(damaged_object(object, index.error().context, names_of(runs)));
    co_return core::Result<void>();
  }
  if (!index->is_segment()) {
    const auto header = co_await check_header(store, object);
    if (!header && !is_damage(header.error())) co_return header;
    if (!header) {
      note("data object", stream::name_of(object),
           header.error().context + "; no record depends on the header");
    }
  }
  add_all(check_runs(object, *index, runs));
  co_return co_await check_blocks(store, object, std::move(*index), std::move(runs));
}

Task<core::Result<void>> Checker::check_blocks(ports::ObjectStore& store, stream::DataObject object,
                                               stream::ObjectIndex index,
                                               std::vector<ExpectedRun> runs) {
  const std::string name = stream::name_of(object);
  const std::vector<StreamBlock> blocks = blocks_by_position(index);
  BlockWindow window(store, name);
  Slice slice(co_await ports::asio::this_coro::executor);
  for (const StreamBlock& one : blocks) {
    const stream::BlockInfo& block = one.info;
    if (slice.is_full(1 + block.length / kBytesPerSliceStep)) co_await slice.pause();
    const auto bytes = co_await window.read(block);
    if (!bytes && !is_damage(bytes.error())) co_return std::unexpected<core::Error>(bytes.error());
    std::string rule;
    if (!bytes) {
      rule = bytes.error().context;
    } else if (const auto sound = stream::check_block(object, block, bytes->view()); !sound) {
      rule = sound.error().context;
    } else {
      rule = broken_batches(block, bytes->view());
    }
    sink_.counts().bytes += block.length;
    if (rule.empty()) continue;
    rule += fmt::format(", records {} to {}", block.base, block.end);
    const auto live = std::ranges::find_if(runs, [&](const ExpectedRun& run) {
      return run.stream == one.stream && run.extent.base < block.end && block.base < run.extent.end;
    });
    if (live != runs.end()) {
      sink_.add(damaged_object(object, rule, {live->name}));
    } else {
      note("data object", name,
           fmt::format("{} of stream ID {}, which were deleted, moved or abandoned", rule,
                       raw(one.stream)));
    }
  }
  co_return core::Result<void>();
}

Task<core::Result<void>> Checker::note_other_objects(ports::ObjectStore& store) {
  const core::ClusterIdentity cluster = view().nodes.cluster.identity;
  CO_TRY(const auto objects, co_await store.list(stream::data_prefix(cluster)));
  std::uint64_t count = 0;
  std::uint64_t bytes = 0;
  for (const ports::ObjectInfo& info : objects) {
    const auto object = stream::data_object_of(cluster, info.name);
    const stream::ObjectRow* row = object ? view().objects.find(object->id) : nullptr;
    if (row != nullptr && row->life == object->life) continue;
    count += 1;
    bytes += info.size;
  }
  if (count > 0) {
    note("data objects", stream::data_prefix(cluster),
         fmt::format("{} objects ({} bytes) are not referenced by the command log", count, bytes));
  }
  co_return core::Result<void>();
}

}  // namespace drivers
