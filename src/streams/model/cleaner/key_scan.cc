#include "streams/model/cleaner/key_scan.h"

#include "streams/model/cleaner/batch_records.h"

namespace stream {

core::Result<void> KeyScan::take(std::string_view batches, const TransactionScan* transactions) {
  while (!batches.empty()) {
    TRY(const BatchHeader header, peek_batch(batches));
    const std::string_view batch = batches.substr(0, header.size);
    batches.remove_prefix(header.size);
    if (header.end <= end_) continue;
    state_ = state_before(header, transactions);
    if (state_ != State::reading) break;
    const bool is_aborted =
        is_transaction_data(header) && transactions->is_aborted(header.producer, header.base);
    if (!is_marker(header) && !is_aborted) TRY_VOID(index_records(batch));
    if (state_ != State::reading) break;
    end_ = header.end;
    bytes_ += header.size;
  }
  return {};
}

KeyScan::State KeyScan::state_before(const BatchHeader& header,
                                     const TransactionScan* transactions) const {
  const bool has_new_timestamp = newest_ms_ && header.max_timestamp > *newest_ms_;
  if (has_new_timestamp && header.end > aged_end_) return State::blocked;
  if (!is_transaction_data(header)) return State::reading;
  if (transactions == nullptr) return State::needs_transactions;
  if (header.base < transactions->decided_end()) return State::reading;
  return transactions->is_done() ? State::full : State::blocked;
}

core::Result<void> KeyScan::index_records(std::string_view batch) {
  return for_each_record(batch, [this](const Record& record, std::string_view) {
    if (record.offset < end_ || !record.key || index_.put(*record.key, record.offset)) return true;
    end_ = record.offset;
    state_ = State::full;
    return false;
  });
}

}  // namespace stream
