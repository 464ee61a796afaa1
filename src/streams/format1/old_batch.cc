#include "streams/format1/old_batch.h"

#include <optional>
#include <string>

#include "base/core/encoding/number.h"
#include "streams/model/record/record_reader.h"

namespace format1 {
namespace {

stream::AppendIdentity identity_in(std::string_view headers) {
  stream::AppendIdentity identity;
  std::string_view id;
  std::optional<std::uint64_t> epoch;
  std::optional<std::uint64_t> sequence;
  stream::HeaderReader reader(headers);
  for (stream::RecordHeader header; reader.next(header);) {
    const std::string_view value = header.value.value_or("");
    if (header.key == "ds-producer-id") id = value;
    if (header.key == "ds-producer-epoch") epoch = core::parse_number<std::uint64_t>(value);
    if (header.key == "ds-producer-seq") sequence = core::parse_number<std::uint64_t>(value);
    if (header.key == "ds-stream-seq") identity.stream_seq = std::string(value);
  }
  if (!id.empty() && epoch && sequence) {
    identity.producer = stream::ProducerClaim{std::string(id), *epoch, *sequence};
  }
  return identity;
}

}  // namespace

core::Result<OldBatch> parse_old_batch(std::string_view bytes) {
  OldBatch batch;
  TRY(batch.header, stream::check_batch(bytes));
  TRY(auto reader, stream::RecordReader::open(bytes));
  for (stream::Record record; reader.next(record);) {
    if (batch.values.empty()) batch.identity = identity_in(record.headers);
    batch.values.push_back(record.value.value_or(""));
  }
  // Format 1 had no gaps between offsets.
  if (reader.ok() && batch.values.size() == batch.header.end - batch.header.base) return batch;
  return core::fail(core::Errc::corrupt, "a record batch is malformed");
}

}  // namespace format1
