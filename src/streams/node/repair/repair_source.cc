#include "streams/node/repair/repair_source.h"

#include <map>
#include <utility>

#include "streams/model/erasure/removed_records.h"
#include "streams/model/loss/object_damage.h"
#include "streams/model/object/builder.h"
#include "streams/model/object/whole_object.h"
#include "streams/model/repository/backup_loss.h"

namespace drivers {

using ports::Task;

namespace {

std::string join_object_parts(const std::vector<core::Bytes>& parts) {
  std::string bytes;
  for (const core::Bytes& part : parts) bytes += part.view();
  return bytes;
}

}  // namespace

/// An extent of the backup, and its content.
struct RepairSource::Piece {
  stream::StreamExtent source;
  std::vector<core::Bytes> blocks{};
  core::Epoch epoch{};
  stream::ProducerTable producers{};
};

Task<core::Result<void>> RepairSource::load(std::string id) {
  const std::string prefix = stream::kManifestPrefix;
  CO_TRY(manifest_, co_await repository_.read_manifest(prefix, id));
  CO_TRY(view_, co_await repository_.read_view(manifest_));
  CO_TRY(copies_, co_await repository_.list_copies(stream::copy_prefix(backup().cluster)));
  co_return stream::mark_backup_losses(view_, manifest_);
}

Task<core::Result<std::string>> RepairSource::copy_of(stream::RepairTarget target) {
  const stream::ManifestObject* same = stream::find_same_object(manifest_, view_, target);
  if (same == nullptr) co_return std::string();
  CO_TRY(const core::Bytes bytes, co_await repository_.read_object(backup(), *same, copies_));
  const stream::DataObject object{target.cluster, same->life, same->id};
  co_return join_object_parts(stream::rename_object(bytes, object));
}

Task<core::Result<std::string>> RepairSource::rebuild(stream::RepairTarget target) {
  std::map<core::StreamId, std::vector<Piece>> streams;
  for (const stream::DamagedExtent& damaged : target.extents) {
    if (streams.contains(damaged.stream)) continue;  // An object has one run of each stream.
    for (const stream::Extent& extent : stream::find_same_records(view_, damaged)) {
      streams[damaged.stream].push_back({{damaged.stream, extent}});
    }
  }
  if (streams.empty()) co_return std::string();
  std::map<core::ObjectId, std::vector<Piece*>> by_object;
  for (auto& of_stream : streams) {
    for (Piece& piece : of_stream.second) by_object[piece.source.extent.object].push_back(&piece);
  }
  for (const auto& one : by_object) CO_TRY_VOID(co_await read_pieces(one.first, one.second));

  const stream::DataObject object{target.cluster, target.object.life, target.object.id};
  stream::ObjectBuilder builder(object);
  for (const auto& [id, pieces] : streams) {
    builder.begin();
    const auto damaged = std::ranges::find(target.extents, id, &stream::DamagedExtent::stream);
    for (const Piece& piece : pieces) {
      for (const core::Bytes& block : piece.blocks) {
        CO_TRY(const core::Bytes remaining, stream::erase_records(block, damaged->removed));
        CO_TRY_VOID(builder.append(id, {remaining}));
      }
    }
    builder.end(id, pieces.back().epoch, pieces.back().producers);
  }
  co_return join_object_parts(builder.finish().parts);
}

/// Copies the blocks, so that only one object of the backup is in memory at a time.
Task<core::Result<void>> RepairSource::read_pieces(core::ObjectId id, std::vector<Piece*> pieces) {
  const stream::ManifestObject listed = *stream::find_listed_object(manifest_, id);
  CO_TRY(const core::Bytes bytes, co_await repository_.read_object(backup(), listed, copies_));
  const stream::DataObject object{backup().cluster, listed.life, id};
  CO_TRY(const stream::ObjectIndex index, stream::parse_whole_index(object, bytes));
  for (Piece* piece : pieces) {
    for (const stream::BlockInfo& block : stream::blocks_of(index, piece->source)) {
      const std::string_view content = bytes.view().substr(block.position, block.length);
      CO_TRY_VOID(stream::check_block(object, block, content));
      piece->blocks.emplace_back(std::string(content));
    }
    if (piece->blocks.empty()) {
      co_return core::fail(core::Errc::corrupt, "the copy of " + name_of(object) +
                                                    " does not match the backup's snapshot");
    }
    const stream::ObjectStream& part = *index.find(piece->source.stream);
    piece->epoch = part.epoch;
    CO_TRY(piece->producers, index.producers(part));
  }
  co_return core::Result<void>();
}

}  // namespace drivers
