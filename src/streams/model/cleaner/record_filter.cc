#include "streams/model/cleaner/record_filter.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

#include "base/core/encoding/crc32c.h"
#include "base/core/encoding/fixed.h"
#include "streams/model/cleaner/batch_records.h"
#include "streams/model/record/batch_layout.h"
#include "streams/model/record/gap_batch.h"
#include "streams/model/record/pack_batch.h"

namespace stream {
namespace {

/// Returns `batch` with other records, in the same codec. The offset range, the base timestamp and
/// the producer's fields stay, so the encoded records need no change.
core::Result<std::string> with_records(const BatchHeader& header, std::string_view batch,
                                       std::string_view records) {
  std::string plain(batch.substr(0, kBatchHeaderSize));
  plain += records;
  char* const at = plain.data();
  core::store_be(at + kLengthAt, static_cast<std::int32_t>(plain.size() - kLengthExcludes));
  core::store_be(at + kAttributesAt, static_cast<std::int16_t>(header.attributes & ~kCodecBits));
  core::store_be(at + kMaxTimestampAt, header.max_timestamp);
  core::store_be(at + kRecordCountAt, static_cast<std::int32_t>(header.records));
  core::store_be(at + kCrcAt, core::crc32c(std::string_view(plain).substr(kCheckedFrom)));
  if (!header.is_compressed) return plain;
  return pack_batch(plain, header.attributes & kCodecBits);
}

}  // namespace

void FilteredRun::append(FilteredRun next) {
  if (empty()) base = next.base;
  end = next.end;
  std::move(next.batches.begin(), next.batches.end(), std::back_inserter(batches));
  bytes += next.bytes;
  removed_records += next.removed_records;
  changed_end = std::max(changed_end, next.changed_end);
}

RecordFilter::RecordFilter(const FilterRules& rules) : rules_(rules) {
  if (rules.inherited != nullptr) producers_with_records_ = rules.inherited->open_producers();
}

core::Result<void> RecordFilter::take(std::string_view batches) {
  while (!batches.empty()) {
    TRY(const BatchHeader header, peek_batch(batches));
    const std::string_view batch = batches.substr(0, header.size);
    batches.remove_prefix(header.size);
    if (run_.empty()) run_.base = header.base;
    run_.end = header.end;
    if (header.end <= rules_.floor || header.base >= rules_.end) {
      write_batch(batch);
    } else if (is_marker(header)) {
      take_marker(header, batch);
    } else {
      TRY_VOID(take_records(header, batch));
    }
  }
  flush_output();
  return {};
}

FilteredRun RecordFilter::finish_run() {
  flush_gap();
  flush_output();
  return std::exchange(run_, {});
}

void RecordFilter::take_marker(const BatchHeader& header, std::string_view batch) {
  const bool is_needed = producers_with_records_.erase(header.producer) > 0;
  if (is_needed || !has_expired(header.base)) {
    write_batch(batch);
    return;
  }
  run_.removed_records += 1;
  run_.changed_end = header.end;
  write_gap(header);
}

core::Result<void> RecordFilter::take_records(const BatchHeader& header, std::string_view batch) {
  const bool is_aborted = is_transaction_data(header) && rules_.transactions != nullptr &&
                          rules_.transactions->is_aborted(header.producer, header.base) &&
                          !rules_.transactions->is_in_doubt(header.producer, header.base);
  BatchHeader kept = header;
  kept.records = 0;
  kept.max_timestamp = std::numeric_limits<core::WallMs>::min();
  kept_.clear();
  TRY_VOID(for_each_record(batch, [&](const Record& record, std::string_view encoded) {
    if (!keeps(record, is_aborted)) return true;
    kept.records += 1;
    kept.max_timestamp = std::max(kept.max_timestamp, record.timestamp);
    kept_ += encoded;
    return true;
  }));
  run_.removed_records += header.records - kept.records;
  if (kept.records < header.records) run_.changed_end = header.end;
  if (kept.records == 0) {
    write_gap(header);
    return {};
  }
  if (is_transaction_data(header)) producers_with_records_.insert(header.producer);
  if (kept.records == header.records) {
    write_batch(batch);
    return {};
  }
  TRY(const std::string rewritten, with_records(kept, batch, kept_));
  write_batch(rewritten);
  return {};
}

bool RecordFilter::keeps(const Record& record, bool is_aborted) {
  if (!record.key || record.offset < rules_.floor || record.offset >= rules_.end) return true;
  if (is_aborted) return false;
  if (rules_.keys->find(*record.key).value_or(0) > record.offset) return false;
  if (record.value) return true;
  if (rules_.inherited != nullptr && rules_.inherited->may_hold(*record.key)) return true;
  return !has_expired(record.offset);
}

/// For a tombstone or marker that no other record depends on.
bool RecordFilter::has_expired(core::Offset offset) {
  if (offset == rules_.last_offset) return false;
  if (offset < rules_.expired_end) return true;
  if (!first_expirable_) first_expirable_ = offset;
  return false;
}

void RecordFilter::write_batch(std::string_view batch) {
  flush_gap();
  output_ += batch;
}

void RecordFilter::write_gap(const BatchHeader& header) {
  if (gap_ && header.end - gap_->base > kMaxGapOffsets) flush_gap();
  gap_ = Gap{.base = gap_ ? gap_->base : header.base, .end = header.end, .epoch = header.epoch};
}

void RecordFilter::flush_gap() {
  if (gap_) append_gap_batch(output_, gap_->base, gap_->end, gap_->epoch);
  gap_.reset();
}

/// Copies the output, so that the run holds no spare capacity and the buffer is reused.
void RecordFilter::flush_output() {
  if (output_.empty()) return;
  run_.bytes += output_.size();
  run_.batches.emplace_back(std::string(output_));
  output_.clear();
}

}  // namespace stream
