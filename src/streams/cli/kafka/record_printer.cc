#include "streams/cli/kafka/record_printer.h"

#include <nlohmann/json.hpp>

#include "base/cli/client/client_flags.h"
#include "streams/model/record/plain_batch.h"

namespace app {
namespace {

using Json = nlohmann::ordered_json;

Json printed_text(const std::optional<std::string_view>& field) {
  return field ? Json(std::string(*field)) : Json();
}

}  // namespace

std::string line_of(std::int32_t partition, const stream::Record& record, const PrintOptions& how) {
  if (!how.json) {
    std::string line;
    if (how.keys) line = std::string(record.key.value_or("")) + "\t";
    line += record.value.value_or("");
    return line + "\n";
  }
  Json object{{"partition", partition}, {"offset", record.offset}, {"time_ms", record.timestamp}};
  object["key"] = printed_text(record.key);
  object["value"] = printed_text(record.value);
  Json headers = Json::array();
  stream::HeaderReader reader(record.headers);
  for (stream::RecordHeader header; reader.next(header);) {
    Json pair = Json::array();  // A name may come twice.
    pair.push_back(std::string(header.key));
    pair.push_back(printed_text(header.value));
    headers.push_back(std::move(pair));
  }
  if (!headers.empty()) object["headers"] = std::move(headers);
  return object.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n";
}

core::Result<void> RecordPrinter::print_batch(std::int32_t partition, std::string_view batch,
                                              std::int64_t stop, std::int64_t next) {
  TRY(const stream::BatchHeader header, stream::check_batch(batch));
  if ((header.attributes & stream::kControlBit) != 0) return {};  // Ends of transactions.
  TRY(const stream::PlainBatch plain, stream::PlainBatch::open(batch));
  stream::RecordReader reader = plain.records();
  std::string text;
  for (stream::Record record; left_ > 0 && reader.next(record);) {
    const auto offset = static_cast<std::int64_t>(record.offset);
    if (offset < next || offset >= stop) continue;
    text += line_of(partition, record, options_);
    --left_;
  }
  if (!reader.ok()) {
    return core::fail(core::Errc::corrupt, "the broker returned a malformed record");
  }
  const auto printed = print(text);
  is_closed_ = !printed && printed.error().code == core::Errc::conflict;
  return printed;
}

core::Result<void> RecordPrinter::print_batches(std::int32_t partition, std::string_view batches,
                                                std::int64_t stop, std::int64_t& next) {
  for (bool is_first = true; left_ > 0 && next < stop && !batches.empty(); is_first = false) {
    const auto header = stream::peek_batch(batches);
    if (!header && is_first) return std::unexpected<core::Error>(header.error());
    if (!header) return {};
    TRY_VOID(print_batch(partition, batches.substr(0, header->size), stop, next));
    next = std::max(next, static_cast<std::int64_t>(header->end));
    batches.remove_prefix(header->size);
  }
  return {};
}

}  // namespace app
