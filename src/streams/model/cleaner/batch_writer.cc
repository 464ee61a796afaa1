#include "streams/model/cleaner/batch_writer.h"

#include "base/core/encoding/crc32c.h"
#include "base/core/encoding/fixed.h"
#include "streams/model/record/batch_layout.h"
#include "streams/model/record/gap_batch.h"
#include "streams/model/record/pack_batch.h"

namespace stream {

void BatchWriter::write(std::string_view batch) {
  end_gap();
  output_ += batch;
}

void BatchWriter::write_gap(const BatchHeader& header) {
  if (gap_ && header.end - gap_->base > kMaxGapOffsets) end_gap();
  gap_ = Gap{.base = gap_ ? gap_->base : header.base, .end = header.end, .epoch = header.epoch};
}

/// Writes `batch` with `records_`, in the same codec. The offset range, the base timestamp and the
/// producer's fields stay, so the encoded records need no change.
core::Result<void> BatchWriter::write_with_records(const BatchHeader& header,
                                                   std::string_view batch) {
  std::string plain(batch.substr(0, kBatchHeaderSize));
  plain += records_;
  char* const at = plain.data();
  core::store_be(at + kLengthAt, static_cast<std::int32_t>(plain.size() - kLengthExcludes));
  core::store_be(at + kAttributesAt, static_cast<std::int16_t>(header.attributes & ~kCodecBits));
  core::store_be(at + kMaxTimestampAt, header.max_timestamp);
  core::store_be(at + kRecordCountAt, static_cast<std::int32_t>(header.records));
  core::store_be(at + kCrcAt, core::crc32c(std::string_view(plain).substr(kCheckedFrom)));
  if (header.is_compressed) {
    TRY(plain, pack_batch(plain, header.attributes & kCodecBits));
  }
  write(plain);
  return {};
}

void BatchWriter::end_gap() {
  if (gap_) append_gap_batch(output_, gap_->base, gap_->end, gap_->epoch);
  gap_.reset();
}

core::Bytes BatchWriter::take() {
  core::Bytes taken{std::string(output_)};
  output_.clear();
  return taken;
}

}  // namespace stream
