#include "streams/format1/verification.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "streams/format1/input_file.h"
#include "streams/format1/progress.h"
#include "streams/model/object/index.h"
#include "streams/model/record/record_batch.h"
#include "streams/model/record/record_reader.h"
#include "streams/model/state/snapshot.h"

namespace format1 {
namespace {

core::Result<stream::ObjectIndex> read_new_index(const InputFile& file,
                                                 const stream::DataObject& object) {
  TRY(const std::string head, file.read(0, stream::kObjectHeaderSize));
  TRY_VOID(stream::check_object_header(object, head));
  TRY(const std::string tail,
      file.read(file.size() - stream::kObjectFooterSize, stream::kObjectFooterSize));
  TRY(const stream::ObjectFooter footer, stream::parse_footer(object, tail, file.size()));
  TRY(std::string index, file.read(footer.index_position, footer.index_length));
  return stream::parse_index(footer, core::Bytes(std::move(index)));
}

core::Result<void> add_batches(std::string_view bytes, Digest& digest) {
  while (!bytes.empty()) {
    TRY(const stream::BatchHeader header, stream::check_batch(bytes));
    TRY(auto reader, stream::RecordReader::open(bytes));
    for (stream::Record record; reader.next(record);) {
      digest.add_record(record.offset, record.timestamp, record.value.value_or(""));
    }
    bytes.remove_prefix(header.size);
  }
  return {};
}

bool has_extent(const stream::StreamRow& row, core::ObjectId object,
                const stream::ObjectStream& run) {
  const auto is_before = [&run](const stream::Extent& extent) { return extent.base < run.base; };
  const auto found = std::partition_point(row.extents.begin(), row.extents.end(), is_before);
  return found != row.extents.end() && found->object == object && found->base == run.base &&
         found->end == run.end && found->position == run.position && found->bytes == run.bytes;
}

core::Result<void> add_object(const stream::View& state, const std::string& objects,
                              const stream::DataObject& object, Digests& digests) {
  TRY(const InputFile file, InputFile::open(objects + "/" + stream::name_of(object)));
  TRY(const stream::ObjectIndex index, read_new_index(file, object));
  if (index.streams().size() != state.objects.find(object.id)->extents) {
    return corrupt_file(file.path(), "its index differs from the new command log");
  }
  for (const stream::ObjectStream& run : index.streams()) {
    const stream::StreamRow* row = state.find(run.id);
    if (row == nullptr || !has_extent(*row, object.id, run)) {
      return corrupt_file(file.path(), "its index differs from the new command log");
    }
    Digest& digest = digests[run.id];
    for (const stream::BlockInfo& block : index.blocks(run)) {
      TRY(const std::string bytes, file.read(block.position, block.length));
      TRY_VOID(stream::check_block(object, block, bytes));
      TRY_VOID(add_batches(bytes, digest));
    }
    if (run.end != row->end) continue;
    TRY(const stream::ProducerTable producers, index.producers(run));
    digest.set_producers(producers);
  }
  return {};
}

}  // namespace

core::Result<void> verify(const std::vector<std::string>& snapshot, const std::string& objects,
                          const Digests& expected) {
  // Decoding checks the invariants of the state, such as that extents leave no gaps.
  TRY(const stream::View state, stream::decode_snapshot(snapshot));
  std::uint64_t bytes = 0;
  for (const auto& [id, row] : state.objects) bytes += row.bytes;
  Progress progress("verified", bytes);
  Digests found;
  for (const auto& [id, row] : state.objects) {
    TRY_VOID(add_object(state, objects, {state.nodes.cluster.identity, row.life, id}, found));
    progress.add(row.bytes);
  }
  const auto [wanted, actual] =
      std::mismatch(expected.begin(), expected.end(), found.begin(), found.end());
  if (wanted == expected.end() && actual == found.end()) return {};
  const core::StreamId id = wanted != expected.end() ? wanted->first : actual->first;
  return core::fail(
      core::Errc::corrupt,
      fmt::format("the copy of stream {} differs from the original", state.find(id)->name));
}

}  // namespace format1
