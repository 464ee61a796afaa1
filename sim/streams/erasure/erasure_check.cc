#include "sim/streams/erasure/erasure_check.h"

#include <fmt/format.h>

#include <chrono>

#include "streams/model/cleaner/batch_records.h"
#include "streams/model/features.h"
#include "streams/model/object/whole_object.h"

namespace sim {
namespace {

bool has_record_before(std::string_view batches, core::Offset end) {
  bool is_found = false;
  for (auto header = stream::peek_batch(batches); header; header = stream::peek_batch(batches)) {
    (void)stream::for_each_record(batches.substr(0, header->size),
                                  [&](const stream::Record& record, std::string_view) {
                                    is_found = is_found || record.offset < end;
                                    return false;
                                  });
    batches.remove_prefix(header->size);
  }
  return is_found;
}

}  // namespace

std::string find_unerased(const stream::View& view, const SimStore& store,
                          const drivers::EngineOptions& engine) {
  const bool erases = view.nodes.cluster.supports(stream::feature::kErasure) &&
                      engine.erase_within < std::chrono::minutes(1);
  if (!erases) return {};
  if (view.erasure.has_removals || view.erasure.is_running()) return "an erasure is pending";
  for (const auto& [id, row] : view.objects) {
    const stream::DataObject object{view.nodes.cluster.identity, row.life, id};
    const core::Bytes bytes = store.find(name_of(object)).value_or(core::Bytes());
    const auto index = stream::parse_whole_index(object, bytes);
    if (!index || !row.is_needed()) continue;
    for (const stream::ObjectStream& part : index->streams()) {
      const stream::StreamRow* owner = view.find(part.id);
      for (const stream::BlockInfo& block : index->blocks(part)) {
        const std::string_view batches = bytes.view().substr(block.position, block.length);
        if (!has_record_before(batches, owner == nullptr ? block.end : owner->kept)) continue;
        return fmt::format("object {} has removed records of stream {}", raw(id), raw(part.id));
      }
    }
  }
  return {};
}

}  // namespace sim
