#include "streams/format1/record_copy.h"

#include <fmt/format.h>

#include <memory>
#include <utility>
#include <vector>

#include "streams/format1/new_state.h"
#include "streams/format1/object_packer.h"
#include "streams/format1/old_object.h"
#include "streams/format1/progress.h"

namespace format1 {
namespace {

using Producers = std::shared_ptr<stream::ProducerTable>;

struct StreamExtent {
  core::StreamId stream{};
  const stream::Extent* extent = nullptr;
};

class RecordCopy {
 public:
  RecordCopy(const OldStores& old, const Options& options, stream::View& state)
      : old_(old),
        options_(options),
        packer_(options, converting_life(old, options), state),
        progress_("copied", old.bytes) {}

  core::Result<Digests> run() {
    // Object by object, so that each index is read once however many streams it lists.
    std::map<core::ObjectId, std::vector<StreamExtent>> by_object;
    for (const auto& [id, row] : old_.state.streams) {
      for (const stream::Extent& one : row.extents) by_object[one.object].push_back({id, &one});
    }
    for (const auto& [id, extents] : by_object) TRY_VOID(copy_object(id, extents));
    TRY_VOID(copy_wals());
    TRY_VOID(packer_.flush());
    return std::move(digests_);
  }

 private:
  core::Result<void> copy_object(core::ObjectId id, const std::vector<StreamExtent>& extents) {
    const auto naming_stream = [this](core::Error error, core::StreamId affected) {
      if (error.code == core::Errc::corrupt) {
        error.context += fmt::format(" (records of stream {})", old_.state.find(affected)->name);
      }
      return std::unexpected(std::move(error));
    };
    const auto object = OldObject::open(options_.stores.objects, id);
    if (!object) return naming_stream(object.error(), extents.front().stream);
    for (const StreamExtent& one : extents) {
      const auto copied = copy_extent(*object, one.stream, *one.extent);
      if (!copied) return naming_stream(copied.error(), one.stream);
    }
    return {};
  }

  core::Result<void> copy_extent(const OldObject& object, core::StreamId id,
                                 const stream::Extent& extent) {
    const OldRun* run = object.find(id);
    if (run == nullptr || run->blocks.front().base != extent.base ||
        run->blocks.back().end != extent.end) {
      return corrupt_file(object.path(), "its index differs from the command log");
    }
    auto table = decode_old_producers(run->producers, options_.now_ms);
    if (!table) return corrupt_file(object.path(), table.error().context);
    const Producers producers = std::make_shared<stream::ProducerTable>(std::move(*table));
    const stream::StreamRow& row = *old_.state.find(id);
    const auto tail = old_.tails.find(id);
    const core::Offset end = tail == old_.tails.end() ? row.end : tail->second.end;
    if (extent.end == end) {
      digests_[id].set_producers(*producers);
    } else if (extent.end == row.end) {
      tail_producers_[id] = producers;
    }
    // Trimmed records are left behind. The last batch of a stream is copied in any case, because
    // the producers are stored with it.
    const core::Offset from = std::min(row.kept, end - 1);
    for (const stream::BlockInfo& block : run->blocks) {
      if (block.end > from) TRY_VOID(copy_block(object, id, block, from, producers));
      progress_.add(block.length);
    }
    return {};
  }

  core::Result<void> copy_block(const OldObject& object, core::StreamId id,
                                const stream::BlockInfo& block, core::Offset from,
                                const Producers& producers) {
    TRY(const std::string bytes, object.read(block));
    core::Offset offset = block.base;
    for (std::string_view rest = bytes; !rest.empty() || offset != block.end;) {
      const auto batch = parse_old_batch(rest);
      if (!batch || batch->header.base != offset) {
        return corrupt_file(object.path(),
                            fmt::format("the block at {} is malformed", block.position));
      }
      offset = batch->header.end;
      rest.remove_prefix(batch->header.size);
      if (offset > from) TRY_VOID(copy_batch(id, *batch, producers));
    }
    return {};
  }

  core::Result<void> copy_wals() {
    const BatchVisitor copy = [this](core::StreamId id, const OldBatch& batch) {
      Producers& producers = tail_producers_[id];
      if (!producers) producers = std::make_shared<stream::ProducerTable>();
      (void)producers->apply(batch.identity, options_.now_ms);
      progress_.add(batch.header.size);
      return copy_batch(id, batch, producers);
    };
    TRY_VOID(replay_old_wals(options_.stores, old_, copy));
    for (const auto& [id, producers] : tail_producers_) digests_[id].set_producers(*producers);
    return {};
  }

  core::Result<void> copy_batch(core::StreamId id, const OldBatch& batch,
                                const Producers& producers) {
    Digest& digest = digests_[id];
    core::Offset offset = batch.header.base;
    for (const std::string_view value : batch.values) {
      digest.add_record(offset++, batch.header.first_timestamp, value);
    }
    return packer_.add(id, batch, producers);
  }

  const OldStores& old_;
  const Options& options_;
  ObjectPacker packer_;
  Progress progress_;
  Digests digests_;
  std::map<core::StreamId, Producers> tail_producers_;  // Of streams with records in the WALs.
};

}  // namespace

core::Result<Digests> copy_records(const OldStores& old, const Options& options,
                                   stream::View& state) {
  return RecordCopy(old, options, state).run();
}

}  // namespace format1
