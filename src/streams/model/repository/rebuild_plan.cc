#include "streams/model/repository/rebuild_plan.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/core/check.h"
#include "streams/model/loss/object_damage.h"
#include "streams/model/object/whole_object.h"

namespace stream {
namespace {

/// The first records of an extent.
struct ExtentHead {
  std::vector<core::Bytes> batches{};
  core::Offset end = 0;
};

/// Lays `backed_up` over the start of the stored blocks, and returns the blocks up to the first one
/// that is still corrupt. None: the checksums prove that the backup has other records.
std::optional<ExtentHead> overlay_blocks(const DataObject& object, std::string_view stored,
                                         std::span<const BlockInfo> blocks,
                                         std::string_view backed_up) {
  ExtentHead head;
  for (const BlockInfo& block : blocks) {
    const std::string_view original = stored.substr(block.position, block.length);
    std::string bytes(backed_up.substr(0, block.length));
    const bool is_covered = bytes.size() == block.length;
    backed_up.remove_prefix(bytes.size());
    bytes += original.substr(bytes.size());
    if (!check_block(object, block, bytes)) {
      if (is_covered || check_block(object, block, original)) return std::nullopt;
      break;
    }
    head.batches.emplace_back(std::move(bytes));
    head.end = block.end;
  }
  return head;
}

/// Returns `loss` with `head` in place of the parts that it covers.
ExtentLoss loss_after_head(ExtentLoss loss, Extent head) {
  head.object = loss.from.object;
  head.position = loss.from.position;
  std::erase_if(loss.to, [&head](const Extent& part) { return part.end <= head.end; });
  loss.to.front().base = head.end;
  loss.to.insert(loss.to.begin(), head);
  return loss;
}

/// `losses` has the damage of each extent of `plan.built`.
void add_rebuild_commands(RebuildPlan& plan, const std::vector<ExtentLoss>& losses) {
  CHECK(plan.built.extents.size() == losses.size());
  for (std::size_t i = 0; i < losses.size(); ++i) {
    CHECK(plan.built.extents[i].first == losses[i].stream);
    const Extent& head = plan.built.extents[i].second;
    Extent from = losses[i].from;
    if (head.end < from.end)
      from = plan.losses.emplace_back(loss_after_head(losses[i], head)).to[0];
    plan.rewrites.push_back({losses[i].stream, {from}, head});
  }
}

}  // namespace

core::Result<RebuildPlan> plan_rebuild(const RepairTarget& target, const core::Bytes& stored,
                                       const core::Bytes& upload, const DataObject& to,
                                       bool accepts_loss) {
  const DataObject object{target.cluster, target.object.life, target.object.id};
  TRY(const ObjectIndex uploaded, parse_whole_index(object, upload));
  const ObjectIndex index = parse_whole_index(object, stored).value_or(ObjectIndex());
  std::vector<StreamExtent> extents;
  extents.reserve(target.extents.size());
  for (const DamagedExtent& one : target.extents) extents.push_back({one.stream, one.extent});
  TRY(const ObjectDamage damage, find_damage(object, stored, extents));

  RebuildPlan plan;
  ObjectBuilder builder(to);
  std::vector<ExtentLoss> rebuilt;
  for (const ExtentLoss& loss : damage.losses) {
    const ObjectStream* part = uploaded.find(loss.stream);
    if (part == nullptr || part->base != loss.from.base || part->end > loss.from.end) continue;
    const core::Bytes backed_up = upload.slice(part->position, part->bytes);
    const auto blocks = blocks_of(index, {loss.stream, loss.from});
    const auto named = std::ranges::find(target.extents, loss.stream, &DamagedExtent::stream);
    auto head = overlay_blocks(object, stored.view(), blocks, backed_up.view());
    // The checksums cannot match if only one of the copies has the removed records.
    if (!head && !named->removed.empty()) head = ExtentHead{};
    if (head && head->end < part->end) head = ExtentHead{{backed_up}, part->end};
    const core::Offset first_lost = std::ranges::find_if(loss.to, &Extent::is_lost)->base;
    if (!head || head->end <= first_lost) continue;
    const bool is_whole = head->end == loss.from.end;
    if (!is_whole && !accepts_loss) {
      plan.restorable.push_back({named->name, first_lost, head->end});
      continue;
    }
    // The stored producer state would make a resend of a lost record a duplicate.
    const ObjectStream& newest = is_whole && !blocks.empty() ? *index.find(loss.stream) : *part;
    TRY(const ProducerTable producers, ProducerTable::decode(newest.producers));
    TRY_VOID(builder.add(loss.stream, newest.epoch, head->batches, producers));
    rebuilt.push_back(loss);
  }
  if (rebuilt.empty()) return plan;
  plan.built = builder.finish();
  add_rebuild_commands(plan, rebuilt);
  return plan;
}

}  // namespace stream
