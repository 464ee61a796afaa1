#include "streams/model/loss/object_damage.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "streams/model/object/whole_object.h"

namespace stream {
namespace {

void add_block(ExtentLoss& loss, const BlockInfo& block, bool is_lost) {
  if (loss.to.empty() || loss.to.back().is_lost() != is_lost) {
    loss.to.push_back({.object = loss.from.object,
                       .base = block.base,
                       .position = block.position,
                       .newest_ms = block.max_timestamp});
  }
  Extent& part = loss.to.back();
  part.end = block.end;
  part.bytes += is_lost ? 0 : block.length;
  part.newest_ms = std::max(part.newest_ms, block.max_timestamp);
}

}  // namespace

std::span<const BlockInfo> blocks_of(const ObjectIndex& index, const StreamExtent& live) {
  const Extent& extent = live.extent;
  const BlockInfo* first = index.find_block(live.stream, extent.base);
  const BlockInfo* last = index.find_block(live.stream, extent.end - 1);
  if (first == nullptr || last == nullptr) return {};
  const std::span<const BlockInfo> blocks(first, last + 1);
  std::uint64_t bytes = 0;
  for (const BlockInfo& block : blocks) bytes += block.length;
  const bool matches = first->base == extent.base && last->end == extent.end &&
                       first->position == extent.position && bytes == extent.bytes;
  return matches ? blocks : std::span<const BlockInfo>();
}

core::Result<ObjectDamage> find_damage(const DataObject& object, const core::Bytes& bytes,
                                       const std::vector<StreamExtent>& extents) {
  const auto index = parse_whole_index(object, bytes);
  if (!index && index.error().code != core::Errc::corrupt) return std::unexpected(index.error());
  if (!index) return ObjectDamage{index.error().context, whole_losses(extents)};

  ObjectDamage damage;
  const auto note = [&damage](const std::string& reason) {
    if (damage.reason.empty()) damage.reason = reason;
  };
  for (const StreamExtent& live : extents) {
    ExtentLoss loss{live.stream, live.extent, {}};
    for (const BlockInfo& block : blocks_of(*index, live)) {
      const auto intact =
          check_block(object, block, bytes.view().substr(block.position, block.length));
      if (!intact) note(intact.error().context);
      add_block(loss, block, !intact);
    }
    if (loss.to.empty()) {
      note(fmt::format("{}: its index does not list records {} to {} of stream ID {}",
                       name_of(object), live.extent.base, live.extent.end - 1, raw(live.stream)));
      loss = whole_losses({live}).front();
    }
    if (std::ranges::any_of(loss.to, &Extent::is_lost)) damage.losses.push_back(std::move(loss));
  }
  return damage;
}

ObjectDamage damage_of_missing(const DataObject& object, const std::vector<StreamExtent>& extents) {
  return {name_of(object) + " is missing from the object store", whole_losses(extents)};
}

ObjectPage page_of_objects(const View& view, core::ObjectId from, std::size_t max_objects,
                           std::uint64_t max_bytes) {
  ObjectPage page;
  std::uint64_t bytes = 0;
  for (auto at = view.objects.from(from); at != std::default_sentinel; ++at) {
    const auto [id, row] = *at;
    if (!row.is_needed()) continue;
    if (bytes >= max_bytes || page.objects.size() == max_objects) {
      page.next = id;
      break;
    }
    bytes += row.bytes;
    page.objects.push_back(id);
  }
  return page;
}

}  // namespace stream
