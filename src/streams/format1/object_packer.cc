#include "streams/format1/object_packer.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "base/adapters/files/file.h"
#include "base/adapters/files/whole_file.h"
#include "streams/format1/new_state.h"
#include "streams/model/object/builder.h"

namespace format1 {
namespace {

constexpr std::size_t kObjectBytes = 16 << 20;  // The default of --upload-bytes.
constexpr std::size_t kBytesPerEntry = 128;     // Memory of one run or one producer, roughly.

void add_extent(stream::View& state, core::StreamId id, const stream::Extent& extent) {
  std::vector<stream::Extent>& extents = state.streams.mutate(id).extents;
  const auto is_before = [&extent](const stream::Extent& other) {
    return other.base < extent.base;
  };
  extents.insert(std::partition_point(extents.begin(), extents.end(), is_before), extent);
}

}  // namespace

core::Result<void> ObjectPacker::add(
    core::StreamId id, const OldBatch& batch,
    const std::shared_ptr<const stream::ProducerTable>& producers) {
  // An object holds one run of consecutive records for each stream.
  const auto pending = runs_.find(id);
  if (pending != runs_.end() && pending->second.end != batch.header.base) TRY_VOID(flush());
  // Framed again to drop the record headers of format 1, which Kafka consumers would receive.
  std::string bytes = stream::frame_batch(batch.values, batch.header.first_timestamp).bytes;
  stream::set_place(bytes, batch.header.base, kConvertedEpoch);
  const auto [run, is_new] = runs_.try_emplace(id);
  bytes_ += bytes.size() + (is_new ? kBytesPerEntry : 0);
  // Capped, so that a very large table does not make each batch an object of its own.
  if (is_new) bytes_ += std::min(producers->size() * kBytesPerEntry, kObjectBytes / 2);
  run->second.batches += bytes;
  run->second.end = batch.header.end;
  run->second.producers = producers;
  return bytes_ >= kObjectBytes ? flush() : core::Result<void>();
}

core::Result<void> ObjectPacker::flush() {
  if (runs_.empty()) return {};
  const stream::DataObject object{options_.identity, life_, state_.next_object};
  stream::ObjectBuilder builder(object);
  for (auto& [id, run] : runs_) {
    TRY_VOID(
        builder.add(id, kConvertedEpoch, {core::Bytes(std::move(run.batches))}, *run.producers));
  }
  runs_.clear();
  bytes_ = 0;
  const stream::BuiltObject built = builder.finish();
  std::string bytes;
  bytes.reserve(built.size);
  for (const core::Bytes& part : built.parts) bytes += part.view();
  TRY_VOID(write_object(options_.stores.objects, stream::name_of(object), bytes));

  stream::ObjectRow row{.state = stream::ObjectState::committed,
                        .life = life_,
                        .bytes = built.size,
                        .reserved_ms = options_.now_ms};
  for (const auto& [id, extent] : built.extents) {
    add_extent(state_, id, extent);
    row.extents += 1;
    row.live += extent.bytes;
  }
  state_.objects.put(object.id, row);
  state_.next_object = core::ObjectId{raw(object.id) + 1};
  return {};
}

core::Result<void> write_object(const std::string& objects, const std::string& name,
                                std::string_view bytes) {
  const std::filesystem::path path(objects + "/" + name);
  const std::string directory = path.parent_path();
  if (const int error = adapters::make_directories(directory); error != 0) {
    return std::unexpected(adapters::disk_error("cannot create directory", directory, error));
  }
  return adapters::replace_file(directory, path.filename(), bytes);
}

}  // namespace format1
