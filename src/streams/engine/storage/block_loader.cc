#include "streams/engine/storage/block_loader.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>
#include <string>
#include <utility>

#include "base/core/encoding/crc32c.h"
#include "base/drivers/slice.h"
#include "base/ports/concurrency.h"
#include "streams/engine/audit/object_index.h"
#include "streams/engine/audit/object_inspection.h"

namespace drivers {
namespace {

// Bounds the time for verifying one response on the logic thread.
constexpr std::size_t kMaxLoadsPerRequest = 1'024;
// The bytes that count as one step of a slice, which then takes less time than a flush.
constexpr std::size_t kChecksumStep = 128;

bool is_optional_load(LoadReason reason) {
  return reason == LoadReason::readahead || reason == LoadReason::planned;
}

/// An unmounted directory or a deleted bucket also reports every object as not found. Returns
/// `error` if the object is really missing, and otherwise `unavailable`.
ports::Task<core::Error> confirm_missing(ports::ObjectStore& store, stream::DataObject object,
                                         core::Error error) {
  const core::Result<void> identified = co_await check_store_identity(store, object.cluster);
  std::string doubt = identified ? "the object has reappeared; retry" : identified.error().context;
  if (identified) {
    const auto again = co_await store.head(name_of(object));
    if (!again && again.error().code == core::Errc::not_found) co_return error;
    if (!again) doubt = again.error().context;
  }
  co_return core::Error{core::Errc::unavailable, error.context + ": " + doubt};
}

/// Trusts the size in the command log, which saves a request, unless the object looks corrupt.
ports::Task<core::Result<ObjectTail>> read_object_tail(ports::ObjectStore& store,
                                                       StoredObject object) {
  auto tail = co_await load_tail(store, object.name, object.bytes);
  if (tail || tail.error().code != core::Errc::corrupt) co_return tail;
  CO_TRY(const ports::ObjectInfo info, co_await store.head(name_of(object.name)));
  if (info.size == object.bytes) co_return tail;
  co_return co_await load_tail(store, object.name, info.size);
}

/// Reads the ranges together with their gaps. Other work runs between the steps of the checksums.
ports::Task<core::Result<ports::CheckedReads::Content>> read_object_range(
    ports::ObjectStore& store, std::string name, std::uint64_t length,
    std::vector<ports::CheckedReads::Range> ranges) {
  const std::uint64_t start = ranges.front().position;
  ports::CheckedReads::Content content;
  CO_TRY(content.bytes, co_await store.get_range(std::move(name), start, length));
  Slice slice(co_await ports::asio::this_coro::executor);
  for (const ports::CheckedReads::Range& range : ranges) {
    if (range.position - start + range.length > content.bytes.size()) break;
    std::string_view rest = content.bytes.view().substr(range.position - start, range.length);
    std::uint32_t& checksum = content.crc32c.emplace_back(0);
    while (!rest.empty()) {
      const std::string_view step = rest.substr(0, kChecksumStep * Slice::kSteps);
      if (slice.is_full(step.size() / kChecksumStep)) co_await slice.pause();
      checksum = core::extend_crc32c(checksum, step);
      rest.remove_prefix(step.size());
    }
  }
  co_return content;
}

}  // namespace

BlockLoader::Load::Load(const ports::asio::any_io_executor& executor, const BlockGroup& group,
                        LoadReason reason)
    : object_(group.object),
      stream_(group.stream),
      blocks_(group.blocks.begin(), group.blocks.end()),
      reason_(reason),
      is_urgent_(reason != LoadReason::readahead),
      result_(executor) {
  for (const stream::BlockInfo& block : blocks_) bytes_ += block.length;
}

BlockLoader::BlockLoader(ports::asio::any_io_executor executor, ports::ObjectStore& store,
                         ObjectLookup lookup, BlockCache& cache, const ReadOptions& options)
    : executor_(std::move(executor)),
      store_(store),
      gatherer_(dynamic_cast<ports::CheckedReads*>(&store)),
      lookup_(std::move(lookup)),
      cache_(cache),
      options_(options) {}

BlockLoader::LoadPtr BlockLoader::load(const BlockGroup& group, LoadReason reason) {
  const bool is_cached = reason != LoadReason::uncached;
  if (const auto found = shared_.find(group.key()); is_cached && found != shared_.end()) {
    const LoadPtr& load = found->second;
    if (reason != LoadReason::readahead && !std::exchange(load->is_urgent_, true) &&
        load->is_queued_) {
      urgent_.push_back(load);
    }
    return load;
  }
  const std::uint64_t budget =
      reason == LoadReason::readahead ? readahead_budget() : cache_.limit() / 2;
  if (is_optional_load(reason) && optional_bytes_ + cache_.unread_bytes() >= budget) return nullptr;
  LoadPtr load = std::make_shared<Load>(executor_, group, reason);
  if (is_optional_load(reason)) optional_bytes_ += load->bytes_;
  if (is_cached) {
    shared_.emplace(load->key(), load);
    stats_.block_misses += 1;
  }
  enqueue(load);
  return load;
}

void BlockLoader::enqueue(const LoadPtr& load) {
  load->place_ = queued_.emplace(load->key(), load);
  load->is_queued_ = true;
  (load->is_urgent_ ? urgent_ : later_).push_back(load);
  schedule();
}

/// The reads that are ready to run go first, so that their blocks can share requests.
void BlockLoader::schedule() {
  if (std::exchange(is_scheduled_, true)) return;
  ports::asio::post(executor_, [this, alive = std::weak_ptr(alive_)] {
    if (!alive.expired()) dispatch();
  });
}

void BlockLoader::dispatch() {
  is_scheduled_ = false;
  while (running_ < options_.max_requests && running_bytes_ <= cache_.limit() / 4) {
    const LoadPtr first = next_queued();
    if (!first) return;
    Request request = take_with_neighbors(first);
    running_ += 1;
    running_bytes_ += request.bytes;
    cache_.reserve(running_bytes_);
    ports::spawn(executor_, run(std::move(request)));
  }
}

BlockLoader::LoadPtr BlockLoader::next_queued() {
  for (auto* order : {&urgent_, &later_}) {
    while (!order->empty()) {
      LoadPtr load = order->front().lock();
      order->pop_front();
      if (load && load->is_queued_) return load;
    }
  }
  return nullptr;
}

BlockLoader::Request BlockLoader::take_with_neighbors(const LoadPtr& first) {
  Request request{{}, first->bytes_};
  std::uint64_t start = first->key().position;
  std::uint64_t end = first->end();
  std::size_t count = 1;
  const auto add = [&](const Load& load) {
    if (load.object_ != first->object_ || load.is_alone_ || first->is_alone_) return false;
    const std::uint64_t position = load.key().position;
    const std::uint64_t range = std::max(end, load.end()) - std::min(start, position);
    const std::uint64_t bytes = gathers() ? request.bytes + load.bytes_ : range;
    const bool is_near = gathers() || range <= request.bytes + load.bytes_ + options_.gap_bytes;
    if (!is_near || bytes > options_.request_bytes || count == kMaxLoadsPerRequest) return false;
    start = std::min(start, position);
    end = std::max(end, load.end());
    request.bytes = bytes;
    count += 1;
    return true;
  };
  auto from = first->place_;
  auto until = std::next(from);
  while (until != queued_.end() && add(*until->second)) ++until;
  while (from != queued_.begin() && add(*std::prev(from)->second)) --from;
  for (; from != until; from = queued_.erase(from)) {
    from->second->is_queued_ = false;
    request.loads.push_back(from->second);
  }
  return request;
}

ports::Task<void> BlockLoader::run(Request request) {
  const std::weak_ptr<void> alive = alive_;
  const core::ObjectId object = request.loads.front()->object_;
  core::Result<Content> content = co_await send(request);
  if (alive.expired()) co_return;
  if (!content && must_confirm(object, content.error())) {
    const stream::DataObject name = look_up(object)->name;
    content.error() = co_await confirm_missing(store_, name, content.error());
    if (alive.expired()) co_return;
  }
  running_ -= 1;
  running_bytes_ -= request.bytes;
  cache_.reserve(running_bytes_);
  schedule();
  if (content) co_return deliver(request, *content);
  for (const LoadPtr& load : request.loads) {
    finish(load, std::unexpected(content.error()), request.loads.size() > 1);
  }
}

/// Uses no member after it has suspended.
ports::Task<core::Result<BlockLoader::Content>> BlockLoader::send(const Request& request) {
  const BlockKey first = request.loads.front()->key();
  CO_TRY(const StoredObject object, look_up(first.object));
  std::string name = name_of(object.name);
  stats_.requests += 1;
  std::vector<ports::CheckedReads::Range> ranges;
  for (const LoadPtr& load : request.loads) {
    for (const stream::BlockInfo& block : load->blocks_) {
      ranges.push_back({block.position, block.length});
    }
  }
  if (gathers()) co_return co_await gatherer_->get_checked(std::move(name), std::move(ranges));
  co_return co_await read_object_range(store_, std::move(name), request.bytes, std::move(ranges));
}

bool BlockLoader::must_confirm(core::ObjectId object, const core::Error& error) const {
  const DamagedObjects::Damage* damage = damaged_.find(object);
  return error.code == core::Errc::not_found && lookup_(object) &&
         (damage == nullptr || !damage->is_missing);
}

void BlockLoader::deliver(const Request& request, const Content& content) {
  stats_.bytes_fetched += content.bytes.size();
  std::uint64_t wanted = 0;
  for (const LoadPtr& load : request.loads) wanted += load->bytes_;
  // The gaps must not stay in memory because of the blocks between them.
  const bool is_sparse = wanted < request.bytes / 8 * 7;
  const auto shared = is_sparse ? nullptr : cache_.adopt(content.bytes);
  const std::uint64_t start = request.loads.front()->key().position;
  std::span<const std::uint32_t> checksums = content.crc32c;
  std::uint64_t gathered = 0;
  for (const LoadPtr& load : request.loads) {
    const std::uint64_t at = gathers() ? gathered : load->key().position - start;
    core::Bytes bytes = content.bytes.slice(std::min(at, content.bytes.size()), load->bytes_);
    const core::Result<void> verified = verify(*load, bytes.view(), checksums);
    gathered += load->bytes_;
    checksums = checksums.subspan(std::min(load->blocks_.size(), checksums.size()));
    if (!verified) {
      finish(load, std::unexpected(verified.error()), request.loads.size() > 1);
      continue;
    }
    if (is_sparse) bytes = core::Bytes(std::string(bytes.view()));
    CachedPart part{bytes, is_sparse ? cache_.adopt(bytes) : shared};
    finish(load, std::make_shared<CachedPart>(std::move(part)), false);
  }
}

/// `checksums` are those that the read has computed, from the load's first block on.
core::Result<void> BlockLoader::verify(const Load& load, std::string_view bytes,
                                       std::span<const std::uint32_t> checksums) const {
  for (std::size_t i = 0; i < load.blocks_.size(); ++i) {
    const stream::BlockInfo& block = load.blocks_[i];
    const std::string_view content = bytes.substr(0, block.length);
    bytes.remove_prefix(content.size());
    const std::uint32_t checksum = i < checksums.size() ? checksums[i] : core::crc32c(content);
    if (content.size() == block.length && checksum == block.crc32c) continue;
    TRY(const StoredObject object, look_up(load.object_));
    TRY_VOID(stream::check_block(object.name, block, content));
  }
  return {};
}

void BlockLoader::finish(const LoadPtr& load, core::Result<CachedPtr> result, bool had_neighbors) {
  const bool is_corrupt = !result && result.error().code == core::Errc::corrupt;
  if (is_corrupt && had_neighbors) {
    load->is_alone_ = true;
    return enqueue(load);
  }
  // The reader of a corrupt group finds the corrupt block by loading single blocks.
  const bool is_located = !is_corrupt || load->blocks_.size() == 1;
  if (!result && is_located && lookup_(load->object_)) {
    damaged_.add(load->object_, StreamBlock{load->stream_, load->blocks_.front()}, result.error());
  }
  if (result && damaged_.find(load->object_) != nullptr) {
    for (const stream::BlockInfo& block : load->blocks_) {
      damaged_.clear(load->object_, StreamBlock{load->stream_, block});
    }
  }
  if (is_optional_load(load->reason_)) optional_bytes_ -= load->bytes_;
  if (load->reason_ != LoadReason::uncached) {
    shared_.erase(load->key());
    if (result) cache_.insert(load->key(), *result, is_optional_load(load->reason_));
  }
  load->result_.set(std::move(result));
}

ports::Task<core::Result<CachedPtr>> BlockLoader::load_index(core::ObjectId object) {
  const std::weak_ptr<void> alive = alive_;
  CO_TRY(const StoredObject stored, look_up(object));
  stats_.requests += 1;
  auto tail = co_await read_object_tail(store_, stored);
  if (!alive.expired() && !tail && must_confirm(object, tail.error())) {
    tail.error() = co_await confirm_missing(store_, stored.name, tail.error());
  }
  if (alive.expired()) co_return core::fail(core::Errc::unavailable, "the reader has stopped");
  if (!tail) {
    if (lookup_(object)) damaged_.add(object, std::nullopt, tail.error());
    co_return std::unexpected(tail.error());
  }
  damaged_.clear(object, std::nullopt);
  CachedPart part{tail->whole, cache_.adopt(tail->whole),
                  std::make_shared<const stream::ObjectIndex>(std::move(tail->index))};
  co_return std::make_shared<CachedPart>(std::move(part));
}

core::Result<StoredObject> BlockLoader::look_up(core::ObjectId object) const {
  const auto found = lookup_(object);
  if (found) return *found;
  return core::fail(core::Errc::not_found,
                    "the command log has no object " + std::to_string(raw(object)));
}

}  // namespace drivers
