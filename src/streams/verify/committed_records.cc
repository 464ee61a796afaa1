#include "streams/verify/committed_records.h"

#include <algorithm>

#include "streams/model/record/marker.h"
#include "streams/model/record/plain_batch.h"

namespace app::verify {

core::Result<std::vector<TopicRecord>> committed_records(const kafka::Fetched& fetched,
                                                         std::int64_t& next) {
  std::vector<TopicRecord> records;
  std::vector<kafka::AbortedTransaction> aborted = fetched.aborted;
  for (std::string_view rest = fetched.records; !rest.empty();) {
    const auto header = stream::peek_batch(rest);
    if (!header && rest.size() < fetched.records.size()) break;  // The last one may be cut.
    if (!header) return std::unexpected<core::Error>(header.error());
    const std::string_view batch = rest.substr(0, header->size);
    rest.remove_prefix(header->size);
    TRY_VOID(stream::check_batch(batch));
    const auto end = static_cast<std::int64_t>(header->end);
    const auto is_its = [&](const kafka::AbortedTransaction& one) {
      return stream::is_transactional(batch) && one.producer == header->producer && one.first < end;
    };
    if (const auto marker = stream::read_marker(batch)) {
      if (!marker->commits) std::erase_if(aborted, is_its);
    } else if (std::none_of(aborted.begin(), aborted.end(), is_its)) {
      TRY(const stream::PlainBatch plain, stream::PlainBatch::open(batch));
      stream::RecordReader reader = plain.records();
      for (stream::Record record; reader.next(record);) {
        const auto offset = static_cast<std::int64_t>(record.offset);
        if (offset < next) continue;
        records.push_back(record_of(fetched.partition, offset, record.value.value_or("")));
      }
    }
    next = std::max(next, end);
  }
  return records;
}

}  // namespace app::verify
