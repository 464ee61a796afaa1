#include "streams/engine/storage/block_reader.h"

#include <algorithm>
#include <numeric>
#include <span>
#include <string>

#include "base/core/encoding/crc32c.h"
#include "base/drivers/slice.h"
#include "base/ports/concurrency.h"
#include "streams/engine/audit/damage.h"
#include "streams/model/loss/object_damage.h"

namespace drivers {
namespace {

constexpr core::Time kSequentialReaderLifetime = std::chrono::seconds(5);
// Background work loads this much at a time, so that clients wait for no more than that.
constexpr std::uint64_t kUncachedBytesAtOnce = 16u << 20;

/// Returns the block if the index came with the whole object, and the block is intact there.
std::optional<core::Bytes> block_in_small_object(const CachedPart& index,
                                                 const stream::BlockInfo& block) {
  if (block.position + block.length > index.bytes.size()) return std::nullopt;
  core::Bytes bytes = index.bytes.slice(block.position, block.length);
  return core::crc32c(bytes.view()) == block.crc32c ? std::optional(std::move(bytes))
                                                    : std::nullopt;
}

void narrow_slice(CachedPart& part, stream::BatchSlice& slice, std::size_t max_bytes) {
  if (!part.marks) part.marks = std::make_unique<const BlockMarks>(part.bytes.view());
  slice.batches = part.bytes;
  part.marks->narrow(slice, max_bytes);
}

}  // namespace

BlockReader::BlockReader(const ports::asio::any_io_executor& executor, ports::ObjectStore& store,
                         ObjectLookup lookup, std::size_t cache_bytes, const ReadOptions& options)
    : executor_(executor),
      options_(options),
      cache_(cache_bytes),
      loader_(executor, store, std::move(lookup), cache_, options),
      readahead_(options.readahead_bytes, loader_.readahead_budget()) {}

ports::Task<core::Result<std::vector<stream::BatchSlice>>> BlockReader::read(
    stream::StoredRange range, std::size_t min_bytes, std::size_t max_bytes) {
  CO_TRY(const CachedPtr index, co_await index_part(range.extent.object));
  std::vector<stream::BatchSlice> slices;
  std::size_t bytes = 0;
  while (range.from < range.until && (bytes == 0 || bytes < max_bytes)) {
    BlockGroup group = group_at(*index->index, range);
    const std::size_t owed = min_bytes - std::min(min_bytes, bytes);
    core::Result<CachedPtr> part = group.blocks.empty()
                                       ? no_block(group.object, range.holder, range.from)
                                       : core::Result<CachedPtr>(find(*index, group));
    if (part && *part) loader_.stats().block_hits += 1;
    if (part && !*part) part = co_await load(group, range.from, owed > 0);
    if (!part && slices.empty()) co_return std::unexpected(std::move(part).error());
    if (!part || !*part) break;  // The next read begins here, and reports the error.
    auto slice = take(**part, group, range, owed, max_bytes - std::min(max_bytes, bytes));
    if (!slice) break;
    bytes += slice->batches.size();
    range.from = slice->end;
    slices.push_back(std::move(*slice));
    if (range.from < group.blocks.back().end) break;
  }
  co_return slices;
}

/// Returns the blocks around the first record of `range`, or none if the index lacks it. Each batch
/// of a segment object is a block, so these are grouped to about the size of other blocks.
BlockGroup BlockReader::group_at(const stream::ObjectIndex& index,
                                 const stream::StoredRange& range) const {
  BlockGroup group{range.extent.object, range.holder, {}};
  const stream::BlockInfo* block = index.find_block(range.holder, range.from);
  if (block == nullptr) return group;
  group.blocks = {block, 1};
  if (!index.is_segment() || !loader_.gathers()) return group;
  const stream::ObjectStream& part = *index.find(range.holder);
  const std::span<const stream::BlockInfo> all = index.blocks(part);
  const std::size_t size = std::max<std::size_t>(stream::kBlockTarget * all.size() / part.bytes, 1);
  const std::size_t first = static_cast<std::size_t>(block - all.data()) / size * size;
  group.blocks = all.subspan(first, std::min(size, all.size() - first));
  return group;
}

CachedPtr BlockReader::find(const CachedPart& index, const BlockGroup& group) {
  if (CachedPtr cached = cache_.find(group.key())) return cached;
  if (group.blocks.size() > 1) return nullptr;
  auto bytes = block_in_small_object(index, group.blocks.front());
  return bytes ? std::make_shared<CachedPart>(CachedPart{std::move(*bytes), index.buffer})
               : nullptr;
}

/// Returns null if the blocks are not required and the cache has no room. If another block of the
/// group is corrupt, it reduces the group to the block with the record `from`.
ports::Task<core::Result<CachedPtr>> BlockReader::load(BlockGroup& group, core::Offset from,
                                                       bool is_required) {
  BlockLoader::LoadPtr load =
      loader_.load(group, is_required ? LoadReason::required : LoadReason::planned);
  if (!load) co_return CachedPtr();
  core::Result<CachedPtr> part = co_await load->result();
  if (part || part.error().code != core::Errc::corrupt || group.blocks.size() == 1) co_return part;
  while (group.blocks.front().end <= from) group.blocks = group.blocks.subspan(1);
  group.blocks = group.blocks.first(1);
  load = loader_.load(group, LoadReason::uncached);
  co_return co_await load->result();
}

/// Returns the batches of `part` that the read needs. If readers hold too much of the cache, it
/// returns a copy of about `min_bytes` instead, or nothing if that is 0.
std::optional<stream::BatchSlice> BlockReader::take(CachedPart& part, const BlockGroup& group,
                                                    const stream::StoredRange& range,
                                                    std::size_t min_bytes, std::size_t max_bytes) {
  const core::Offset end = group.blocks.back().end;
  stream::BatchSlice slice{part.bytes, range.from, std::min(range.until, end)};
  if (slice.first > group.blocks.front().base || slice.end < end || part.bytes.size() > max_bytes) {
    narrow_slice(part, slice, max_bytes);
  }
  if (std::optional<core::Bytes> lent = cache_.lend(part, slice.batches)) {
    slice.batches = std::move(*lent);
  } else if (min_bytes > 0) {
    narrow_slice(part, slice, std::min(min_bytes, max_bytes));
    slice.batches = cache_.copy(slice.batches);
  } else {
    return std::nullopt;
  }
  // A Kafka fetch drops the batches beyond its limit, and the next one reads them again.
  const bool may_return = slice.batches.size() > max_bytes && max_bytes < part.bytes.size() / 2;
  if (slice.end == end) cache_.mark_read(group.key(), options_.keeps_read_blocks || may_return);
  return slice;
}

void BlockReader::prefetch(const stream::ReadPlan& plan, LoadReason reason) {
  for (const stream::StoredRange& range : plan.ranges) {
    const core::ObjectId object = range.extent.object;
    if (const CachedPtr index = cache_.find({object, BlockKey::kIndex})) {
      if (!prefetch(*index, range, reason)) return;
    } else if (index_loads_.contains(object) || index_loads_.size() < stream::kMaxPlannedRanges) {
      start_index(object)->prefetches.emplace_back(range, reason);
    }
  }
}

/// Returns false if the cache has no room.
bool BlockReader::prefetch(const CachedPart& index, const stream::StoredRange& range,
                           LoadReason reason) {
  if (!index.bytes.empty()) return true;
  for (stream::StoredRange rest = range; rest.from < rest.until;) {
    const BlockGroup group = group_at(*index.index, rest);
    if (group.blocks.empty()) break;
    if (!cache_.find(group.key()) && !loader_.load(group, reason)) return false;
    rest.from = group.blocks.back().end;
  }
  return true;
}

ports::Task<core::Result<std::vector<core::Bytes>>> BlockReader::read_uncached(
    std::vector<ObjectBlock> blocks) {
  // Neighbors can share a request only if they are queued together.
  std::vector<std::size_t> order(blocks.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::sort(order, {}, [&blocks](std::size_t i) {
    return std::pair(blocks[i].object, blocks[i].block.info.position);
  });
  std::vector<core::Bytes> found(blocks.size());
  Slice slice(executor_);
  for (std::size_t next = 0; next < order.size();) {
    std::vector<std::pair<std::size_t, BlockLoader::LoadPtr>> loads;
    for (std::uint64_t bytes = 0; next < order.size() && bytes < kUncachedBytesAtOnce; ++next) {
      if (slice.is_full()) co_await slice.pause();
      const auto& [object, block] = blocks[order[next]];
      const CachedPtr index = cache_.find({object, BlockKey::kIndex});
      if (auto known = index ? block_in_small_object(*index, block.info) : std::nullopt) {
        found[order[next]] = std::move(*known);
        continue;
      }
      const BlockGroup group{object, block.stream, {&block.info, 1}};
      loads.emplace_back(order[next], loader_.load(group, LoadReason::uncached));
      bytes += block.info.length;
    }
    for (auto& [place, load] : loads) {
      CO_TRY(const CachedPtr part, co_await load->result());
      found[place] = part->bytes;
      load.reset();  // Its memory belongs to the caller now, and must not displace cached blocks.
    }
  }
  co_return found;
}

ports::Task<core::Result<BlockReader::IndexPtr>> BlockReader::index(core::ObjectId object) {
  CO_TRY(const CachedPtr part, co_await index_part(object));
  co_return part->index;
}

ports::Task<std::vector<core::Result<BlockReader::IndexPtr>>> BlockReader::indexes(
    std::vector<core::ObjectId> objects) {
  std::vector<core::Result<IndexPtr>> found;
  for (std::size_t first = 0; first < objects.size(); first += options_.max_requests) {
    std::vector<std::pair<CachedPtr, std::shared_ptr<IndexLoad>>> loads;
    for (std::size_t i = first; i < std::min(first + options_.max_requests, objects.size()); ++i) {
      const CachedPtr cached = cache_.find({objects[i], BlockKey::kIndex});
      loads.emplace_back(cached, cached ? nullptr : start_index(objects[i]));
    }
    for (const auto& [cached, load] : loads) {
      core::Result<CachedPtr> part = cached;
      if (load) part = co_await load->result.wait();
      found.push_back(part.transform([](const CachedPtr& one) { return one->index; }));
    }
  }
  co_return found;
}

ports::Task<core::Result<CachedPtr>> BlockReader::index_part(core::ObjectId object) {
  if (CachedPtr cached = cache_.find({object, BlockKey::kIndex})) co_return cached;
  const std::shared_ptr<IndexLoad> load = start_index(object);
  co_return co_await load->result.wait();
}

std::shared_ptr<BlockReader::IndexLoad> BlockReader::start_index(core::ObjectId object) {
  if (const auto found = index_loads_.find(object); found != index_loads_.end()) {
    return found->second;
  }
  auto load = std::make_shared<IndexLoad>(executor_);
  index_loads_.emplace(object, load);
  ports::spawn(executor_, run_index(object, load));
  return load;
}

ports::Task<void> BlockReader::run_index(core::ObjectId object, std::shared_ptr<IndexLoad> load) {
  const std::weak_ptr<void> alive = alive_;
  const core::Result<CachedPtr> index = co_await loader_.load_index(object);
  if (alive.expired()) co_return;
  index_loads_.erase(object);
  load->result.set(index);
  if (!index) co_return;
  cache_.insert({object, BlockKey::kIndex}, *index, false);
  for (const auto& [range, reason] : load->prefetches) (void)prefetch(**index, range, reason);
}

ports::Task<void> BlockReader::recheck(core::ObjectId object) {
  if (damaged().find(object) == nullptr) co_return;
  const DamagedObjects::Damage damage = *damaged().find(object);
  if (damage.is_whole()) {
    const core::Result<CachedPtr> index = co_await loader_.load_index(object);
    if (!index) co_return;
  }
  for (const auto& [position, corrupt] : damage.blocks) {
    const BlockGroup group{object, corrupt.stream, {&corrupt.info, 1}};
    const BlockLoader::LoadPtr load = loader_.load(group, LoadReason::uncached);
    const core::Result<CachedPtr> part = co_await load->result();
    if (!part) co_return;
  }
}

ports::Task<bool> BlockReader::examine(core::ObjectId object,
                                       std::vector<stream::StreamExtent> extents) {
  const core::Result<CachedPtr> index = co_await loader_.load_index(object);
  if (!index) co_return is_damage(index.error());
  std::vector<BlockLoader::LoadPtr> loads;
  for (const stream::StreamExtent& live : extents) {
    for (const stream::BlockInfo& block : stream::blocks_of(*(*index)->index, live)) {
      loads.push_back(loader_.load({object, live.stream, {&block, 1}}, LoadReason::uncached));
    }
  }
  bool is_complete = true;
  for (BlockLoader::LoadPtr& load : loads) {
    const core::Result<CachedPtr> part = co_await load->result();
    is_complete = is_complete && (part || is_damage(part.error()));
    load.reset();
  }
  co_return is_complete;
}

void BlockReader::forget_unread(core::Time now) {
  cache_.expire(now);
  readahead_.forget_before(now - kSequentialReaderLifetime);
}

std::unexpected<core::Error> BlockReader::no_block(core::ObjectId object, core::StreamId id,
                                                   core::Offset offset) const {
  const auto known = loader_.look_up(object);
  if (!known) return std::unexpected<core::Error>(known.error());
  return core::fail(core::Errc::corrupt, name_of(known->name) + ": no block holds record " +
                                             std::to_string(offset) + " of stream ID " +
                                             std::to_string(raw(id)));
}

}  // namespace drivers
