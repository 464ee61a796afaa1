#include "streams/model/cleaner/record_filter.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace stream {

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
      output_.write(batch);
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
  output_.end_gap();
  flush_output();
  return std::exchange(run_, {});
}

void RecordFilter::take_marker(const BatchHeader& header, std::string_view batch) {
  const bool is_needed = producers_with_records_.erase(header.producer) > 0;
  if (is_needed || !has_expired(header.base)) {
    output_.write(batch);
    return;
  }
  run_.removed_records += 1;
  run_.changed_end = header.end;
  output_.write_gap(header);
}

core::Result<void> RecordFilter::take_records(const BatchHeader& header, std::string_view batch) {
  const bool is_aborted = is_transaction_data(header) && rules_.transactions != nullptr &&
                          rules_.transactions->is_aborted(header.producer, header.base) &&
                          !rules_.transactions->is_in_doubt(header.producer, header.base);
  const auto stays = [&](const Record& record) { return keeps(record, is_aborted); };
  TRY(const std::uint32_t kept, output_.write_filtered(header, batch, stays));
  run_.removed_records += header.records - kept;
  if (kept < header.records) run_.changed_end = header.end;
  if (kept > 0 && is_transaction_data(header)) producers_with_records_.insert(header.producer);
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

void RecordFilter::flush_output() {
  core::Bytes batches = output_.take();
  if (batches.empty()) return;
  run_.bytes += batches.size();
  run_.batches.push_back(std::move(batches));
}

}  // namespace stream
