#include "streams/cli/kafka/produce_input.h"

#include <fmt/format.h>

#include <algorithm>

#include "streams/protocol/kafka/client/batch.h"

namespace app {
namespace {

std::size_t size_of(const ProduceBatch& batch) {
  std::size_t size = 0;
  for (const auto& record : batch.records) size += record.key.size() + record.value.size();
  return size;
}

}  // namespace

std::vector<ProduceBatch> ProduceInput::feed(std::string_view piece) {
  rest_ += piece;
  std::vector<ProduceBatch> batches;
  std::size_t from = 0;
  for (std::size_t end = 0; (end = rest_.find('\n', from)) != std::string::npos; from = end + 1) {
    take_line(std::string_view(rest_).substr(from, end - from), batches);
  }
  rest_.erase(0, from);
  // Without keys what comes together stays together, and the next partition has the next turn.
  if (!batches.empty()) turn_ = (turn_ + 1) % options_.partitions;
  return batches;
}

std::vector<ProduceBatch> ProduceInput::finish() {
  std::vector<ProduceBatch> batches;
  if (!rest_.empty()) take_line(rest_, batches);
  rest_.clear();
  return batches;
}

core::Result<void> ProduceInput::error() const {
  if (why_.empty()) return {};
  return core::fail(core::Errc::invalid, why_);
}

std::int32_t ProduceInput::place(const std::string& key) const {
  if (options_.partition >= 0) return options_.partition;
  return options_.has_keys ? kafka::partition_of_key(key, options_.partitions) : turn_;
}

void ProduceInput::take_line(std::string_view line, std::vector<ProduceBatch>& batches) {
  ++line_;
  if (!why_.empty()) return;
  ProduceBatch::Record record;
  if (options_.has_keys) {
    const std::size_t tab = line.find('\t');
    if (tab == std::string_view::npos) {
      why_ = fmt::format("line {} has no tab between key and value", line_);
      return;
    }
    record.key = line.substr(0, tab);
    line.remove_prefix(tab + 1);
  }
  record.value = line;
  const std::int32_t partition = place(record.key);
  // The newest batch of that partition, unless it is full: order is kept within a partition.
  const auto last = std::find_if(batches.rbegin(), batches.rend(), [partition](const auto& batch) {
    return batch.partition == partition;
  });
  if (last != batches.rend() && size_of(*last) + line.size() <= kBatchBytes) {
    last->records.push_back(std::move(record));
  } else {
    batches.push_back({partition, {std::move(record)}});
  }
}

}  // namespace app
