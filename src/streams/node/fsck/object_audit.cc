#include "streams/node/fsck/object_audit.h"

#include <fmt/format.h>

#include "streams/model/loss/object_damage.h"
#include "streams/model/record/record_batch.h"

namespace drivers {

ExpectedRuns expected_runs(const stream::View& view) {
  ExpectedRuns runs;
  for (const auto& [id, row] : view.streams) {
    for (const stream::Extent& extent : row.extents) {
      if (!extent.is_lost()) runs[extent.object].push_back(ExpectedRun{id, row.name, extent});
    }
  }
  return runs;
}

std::vector<std::string> names_of(const std::vector<ExpectedRun>& runs) {
  std::vector<std::string> names;
  for (const ExpectedRun& run : runs) names.push_back(run.name);
  return names;
}

std::vector<Finding> check_runs(const stream::DataObject& object, const stream::ObjectIndex& index,
                                const std::vector<ExpectedRun>& runs) {
  std::vector<Finding> found;
  for (const ExpectedRun& run : runs) {
    const stream::ObjectStream* part = index.find(run.stream);
    std::string rule;
    if (part == nullptr) {
      rule = fmt::format("its index does not list stream ID {}", raw(run.stream));
    } else if (stream::blocks_of(index, {run.stream, run.extent}).empty()) {
      rule = fmt::format(
          "its index has records {} to {} ({} bytes at position {}), but the command log expects "
          "{} to {} ({} bytes at position {})",
          part->base, part->end, part->bytes, part->position, run.extent.base, run.extent.end,
          run.extent.bytes, run.extent.position);
    }
    if (!rule.empty()) {
      found.push_back(
          Finding{true, "data object", stream::name_of(object), std::move(rule), {run.name}});
    }
  }
  return found;
}

std::string broken_batches(const stream::BlockInfo& block, std::string_view bytes) {
  core::Offset next = block.base;
  for (std::size_t at = 0; at < bytes.size();) {
    const auto batch = stream::check_batch(bytes.substr(at));
    const std::uint64_t position = block.position + at;
    if (!batch) return fmt::format("the batch at byte {}: {}", position, batch.error().context);
    if (batch->base != next) {
      return fmt::format("the batch at byte {} starts with record {}, but record {} was expected",
                         position, batch->base, next);
    }
    next = batch->end;
    at += batch->size;
  }
  if (next == block.end) return {};
  return fmt::format(
      "the block at byte {} ends before record {}, but the index expects it to end before record "
      "{}",
      block.position, next, block.end);
}

}  // namespace drivers
