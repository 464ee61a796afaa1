#include "sim/streams/bit_rot.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace sim {
namespace {

constexpr std::uint64_t kIndex = 200;  // About as long as it is, with the footer.

}  // namespace

bool BitRot::strike_object(core::Random& random) {
  std::vector<std::string> names = store_.names();
  std::erase_if(names, [](const std::string& name) { return !name.starts_with("data/"); });
  if (is_there() || names.empty()) return false;
  // The newest says most: who appended, for one.
  const std::string& name = random.chance(50) ? names.back() : names[random.below(names.size())];
  // Most of an object is records; what says where they are is at its end, and counts as much.
  const std::uint64_t size = store_.find(name)->size();
  const std::uint64_t last = std::min(size, kIndex);
  object_ = Spot{name, random.chance(50) ? random.below(size) : size - 1 - random.below(last)};
  store_.flip(object_->name, object_->position);
  return true;
}

bool BitRot::strike_log(core::Random& random) {
  const std::vector<SimWalStore::Place> places = wals_.places();
  if (is_there() || places.empty()) return false;
  record_ = places[random.below(places.size())];
  position_ = random.below(record_->size);
  wals_.flip(record_->life, record_->sequence, position_);
  return true;
}

std::string BitRot::mend() {
  std::string mended;
  if (const auto spot = std::exchange(object_, std::nullopt)) {
    mended = fmt::format("object {}", spot->name);
    if (store_.find(spot->name)) store_.flip(spot->name, spot->position);
  }
  if (const auto place = std::exchange(record_, std::nullopt)) {
    mended = fmt::format("record {} of epoch {}", place->sequence, raw(place->life.epoch));
    const std::vector<SimWalStore::Place> places = wals_.places();
    const bool is_left = std::find(places.begin(), places.end(), *place) != places.end();
    if (is_left) wals_.flip(place->life, place->sequence, position_);
  }
  return mended;
}

}  // namespace sim
