#include "streams/engine/storage/block_reader.h"

#include <algorithm>
#include <span>
#include <utility>

#include "base/ports/concurrency.h"
#include "streams/engine/audit/object_index.h"
#include "streams/engine/audit/object_inspection.h"
#include "streams/model/object/layout.h"
#include "streams/ports/checked_reads.h"

namespace drivers {
namespace {

namespace asio = ports::asio;

constexpr core::Time kUnread = std::chrono::minutes(1);

/// Whether a few more reads like this one pass the block's end. Who looks at some records in its
/// middle is not worth the blocks behind it.
bool is_soon_through(const stream::BlockInfo& block, core::Offset from, std::size_t max_bytes) {
  constexpr std::uint64_t kFewReads = 4;
  const std::uint64_t record_bytes =
      block.length / std::max<std::uint64_t>(block.end - block.base, 1);
  const std::uint64_t left = block.end - std::max(from, block.base);
  return left <= kFewReads || left * record_bytes / kFewReads <= max_bytes;
}

/// An unmounted directory or a deleted bucket also reports every object as not found.
ports::Task<core::Result<void>> confirm_missing(ports::ObjectStore& store,
                                                stream::DataObject object) {
  CO_TRY_VOID(co_await check_store_identity(store, object.cluster));
  const auto again = co_await store.head(name_of(object));
  if (!again && again.error().code == core::Errc::not_found) co_return core::Result<void>{};
  co_return core::fail(core::Errc::unavailable,
                       again ? "the object has reappeared; retry" : again.error().context);
}

}  // namespace

BlockReader::BlockReader(asio::any_io_executor executor, ports::ObjectStore& store,
                         ObjectLookup lookup, std::size_t cache_bytes, std::size_t readahead_blocks)
    : executor_(std::move(executor)),
      store_(store),
      lookup_(std::move(lookup)),
      limit_(cache_bytes),
      readahead_(readahead_blocks) {}

ports::Task<core::Result<std::vector<stream::BatchSlice>>> BlockReader::read(
    core::StreamId id, stream::Extent extent, core::Offset from, core::Offset until,
    std::size_t max_bytes) {
  CO_TRY(const auto found, co_await index(extent.object));
  const stream::ObjectStream* part = found->find(id);
  if (part == nullptr) {
    CO_TRY(const stream::DataObject object, look_up(extent.object));
    co_return core::fail(
        core::Errc::corrupt,
        name_of(object) + ": its index does not list stream ID " + std::to_string(raw(id)));
  }
  const std::span<const stream::BlockInfo> blocks = found->blocks(*part);
  auto at = static_cast<std::size_t>(
      std::partition_point(blocks.begin(), blocks.end(),
                           [from](const stream::BlockInfo& block) { return block.end <= from; }) -
      blocks.begin());

  std::vector<stream::BatchSlice> slices;
  std::size_t bytes = 0;
  for (; at < blocks.size() && blocks[at].base < until && (bytes == 0 || bytes < max_bytes); ++at) {
    const std::size_t further = is_soon_through(blocks[at], from, max_bytes) ? readahead_ : 0;
    for (std::size_t ahead = at; ahead < std::min(at + 1 + further, blocks.size()); ++ahead) {
      if (blocks[ahead].base >= extent.end) break;  // The block was abandoned.
      if (find(Key{extent.object, blocks[ahead].position}) == nullptr) {
        (void)start_block(extent.object, {id, blocks[ahead]});
      }
    }
    const stream::BlockInfo wanted = blocks[at];
    const StreamBlock located{id, wanted};
    auto content = co_await block(extent.object, located);
    if (!content) {
      if (slices.empty()) co_return tl::unexpected<core::Error>(std::move(content).error());
      break;  // The next read begins at the bad block and says so.
    }
    const core::Offset last = std::min(until, wanted.end);
    const std::size_t room = max_bytes > bytes ? max_bytes - bytes : 0;
    stream::BatchSlice slice{
        .batches = std::move(*content), .first = std::max(from, wanted.base), .end = last};
    const bool is_part = from > wanted.base || last < wanted.end || slice.batches.size() > room;
    if (is_part) narrow(Key{extent.object, wanted.position}, room, slice);
    bytes += slice.batches.size();
    slices.push_back(std::move(slice));
    if (slices.back().end < last) break;
  }
  if (slices.empty()) co_return no_block(extent.object, id, from);
  co_return slices;
}

ports::Task<core::Result<stream::BatchSlice>> BlockReader::read_uncached(core::StreamId id,
                                                                         core::ObjectId object,
                                                                         core::Offset from) {
  CO_TRY(const auto found, co_await index(object));
  const stream::BlockInfo* info = found->find_block(id, from);
  if (info == nullptr) co_return no_block(object, id, from);
  stream::BatchSlice slice{.batches = {}, .first = info->base, .end = info->end};
  if (const auto held = held_.find(Key{object, info->position}); held != held_.end()) {
    slice.batches = held->second.block;
    co_return slice;
  }
  const StreamBlock wanted{id, *info};
  CO_TRY(slice.batches, co_await read_block(object, wanted));
  co_return slice;
}

tl::unexpected<core::Error> BlockReader::no_block(core::ObjectId object, core::StreamId id,
                                                  core::Offset offset) const {
  const auto known = look_up(object);
  if (!known) return tl::unexpected<core::Error>(known.error());
  return core::fail(core::Errc::corrupt, name_of(*known) + ": no block holds record " +
                                             std::to_string(offset) + " of stream ID " +
                                             std::to_string(raw(id)));
}

/// Who wants a few records of a block that is kept gets the batches around them.
void BlockReader::narrow(const Key& key, std::size_t max_bytes, stream::BatchSlice& slice) {
  Held* const held = find(key);
  if (held == nullptr) return;
  if (!held->marks) held->marks = std::make_unique<const BlockMarks>(held->block.view());
  held->marks->narrow(slice, max_bytes);
}

ports::Task<core::Result<std::shared_ptr<const stream::ObjectIndex>>> BlockReader::index(
    core::ObjectId object) {
  const Key key{object, kIndex};
  if (const Held* held = find(key)) co_return held->index;
  std::shared_ptr<Fetch> fetch = fetches_[key];
  if (!fetch) {
    fetch = std::make_shared<Fetch>(executor_);
    fetches_[key] = fetch;  // One that fails at once has left before the next line is over.
    ports::spawn(executor_, fetch_index(object, fetch));
  }
  while (!fetch->is_done) co_await fetch->done.wait();
  co_return fetch->index;
}

ports::Task<core::Result<core::Bytes>> BlockReader::block(core::ObjectId object,
                                                          StreamBlock wanted) {
  if (const Held* held = find(Key{object, wanted.info.position})) {
    stats_.block_hits += 1;
    co_return held->block;
  }
  const std::shared_ptr<Fetch> fetch = start_block(object, wanted);
  while (!fetch->is_done) co_await fetch->done.wait();
  co_return fetch->block;
}

std::shared_ptr<BlockReader::Fetch> BlockReader::start_block(core::ObjectId object,
                                                             const StreamBlock& wanted) {
  const Key key{object, wanted.info.position};
  std::shared_ptr<Fetch> fetch = fetches_[key];
  if (!fetch) {
    stats_.block_misses += 1;
    fetch = std::make_shared<Fetch>(executor_);
    fetches_[key] = fetch;  // As above.
    ports::spawn(executor_, fetch_block(object, wanted, fetch));
  }
  return fetch;
}

ports::Task<void> BlockReader::fetch_block(core::ObjectId object, StreamBlock wanted,
                                           std::shared_ptr<Fetch> fetch) {
  const Key key{object, wanted.info.position};
  auto content = co_await read_block(object, wanted);
  if (content)
    hold(key, Held{.block = *content, .index = nullptr, .bytes = content->size(), .age = {}});
  fetch->block = std::move(content);
  fetch->is_done = true;
  fetch->done.notify_all();
  fetches_.erase(key);
}

ports::Task<void> BlockReader::fetch_index(core::ObjectId object, std::shared_ptr<Fetch> fetch) {
  fetch->index = co_await load_index(object);
  core::Error* const failure = fetch->index ? nullptr : &fetch->index.error();
  co_await note(object, std::nullopt, failure);
  const Key key{object, kIndex};
  if (fetch->index) {
    const auto& parsed = *fetch->index;
    std::uint64_t bytes = sizeof(stream::ObjectIndex);
    for (const stream::ObjectStream& part : parsed->streams()) {
      bytes += sizeof part + part.producers.size() + part.block_count * sizeof(stream::BlockInfo);
    }
    hold(key, Held{.block = {}, .index = parsed, .bytes = bytes, .age = {}});
  }
  fetch->is_done = true;
  fetch->done.notify_all();
  fetches_.erase(key);
}

ports::Task<core::Result<std::shared_ptr<const stream::ObjectIndex>>> BlockReader::load_index(
    core::ObjectId object) {
  CO_TRY(const stream::DataObject wanted, look_up(object));
  const std::string name = name_of(wanted);
  CO_TRY(const ports::ObjectInfo info, co_await store_.head(name));
  CO_TRY(auto parsed, co_await drivers::load_index(store_, wanted, info.size));
  co_return std::make_shared<const stream::ObjectIndex>(std::move(parsed));
}

ports::Task<core::Result<core::Bytes>> BlockReader::read_block(core::ObjectId object,
                                                               StreamBlock wanted) {
  auto content = co_await load_block(object, wanted.info);
  core::Error* const failure = content ? nullptr : &content.error();
  co_await note(object, wanted, failure);
  co_return content;
}

ports::Task<void> BlockReader::recheck(core::ObjectId object) {
  if (damaged_.find(object) == nullptr) co_return;
  const DamagedObjects::Damage damage = *damaged_.find(object);
  if (damage.is_whole()) {
    auto loaded = co_await load_index(object);
    core::Error* const failure = loaded ? nullptr : &loaded.error();
    co_await note(object, std::nullopt, failure);
    if (!loaded) co_return;
  }
  for (const auto& [position, corrupt] : damage.blocks) {
    const auto content = co_await read_block(object, corrupt);
    if (!content) co_return;
  }
}

/// Records the result of a read. Turns `failure` into `unavailable` if the store does not confirm
/// that the object is missing.
ports::Task<void> BlockReader::note(core::ObjectId object, DamagedObjects::Part part,
                                    core::Error* failure) {
  if (failure == nullptr) co_return damaged_.clear(object, part);
  const std::optional<stream::DataObject> known = lookup_(object);
  if (!known) co_return;  // It was deleted after a merge or a trim.
  const DamagedObjects::Damage* damage = damaged_.find(object);
  if (failure->code == core::Errc::not_found && (damage == nullptr || !damage->is_missing)) {
    const core::Result<void> confirmed = co_await confirm_missing(store_, *known);
    if (!confirmed) {
      *failure = {core::Errc::unavailable, failure->context + ": " + confirmed.error().context};
    }
  }
  damaged_.add(object, part, *failure);
}

core::Result<stream::DataObject> BlockReader::look_up(core::ObjectId object) const {
  const auto found = lookup_(object);
  if (found) return *found;
  return core::fail(core::Errc::not_found,
                    "the command log has no object " + std::to_string(raw(object)));
}

ports::Task<core::Result<core::Bytes>> BlockReader::load_block(core::ObjectId object,
                                                               stream::BlockInfo info) {
  CO_TRY(const stream::DataObject wanted, look_up(object));
  if (auto* checked = dynamic_cast<ports::CheckedReads*>(&store_)) {
    CO_TRY(auto range, co_await checked->get_checked(name_of(wanted), info.position, info.length));
    stats_.bytes_fetched += range.bytes.size();
    const bool is_it = range.bytes.size() == info.length && range.crc32c == info.crc32c;
    if (!is_it) {  // It says what differs.
      CO_TRY_VOID(stream::check_block(wanted, info, range.bytes.view()));
    }
    co_return std::move(range.bytes);
  }
  CO_TRY(core::Bytes content,
         co_await store_.get_range(name_of(wanted), info.position, info.length));
  stats_.bytes_fetched += content.size();
  CO_TRY_VOID(stream::check_block(wanted, info, content.view()));
  co_return content;
}

BlockReader::Held* BlockReader::find(const Key& key) {
  const auto found = held_.find(key);
  if (found == held_.end()) return nullptr;
  by_age_.splice(by_age_.end(), by_age_, found->second.age);
  found->second.read_at = now_;
  return &found->second;
}

void BlockReader::hold(const Key& key, Held held) {
  if (held_.contains(key)) return;
  bytes_ += held.bytes;
  held.age = by_age_.insert(by_age_.end(), key);
  held.read_at = now_;
  held_.emplace(key, std::move(held));
  while (bytes_ > limit_ && by_age_.size() > 1) drop_oldest();
}

void BlockReader::drop_oldest() {
  const auto oldest = held_.find(by_age_.front());
  bytes_ -= oldest->second.bytes;
  held_.erase(oldest);
  by_age_.pop_front();
}

void BlockReader::forget_unread(core::Time now) {
  now_ = now;
  while (!by_age_.empty() && held_.find(by_age_.front())->second.read_at < now - kUnread) {
    drop_oldest();
  }
}

}  // namespace drivers
