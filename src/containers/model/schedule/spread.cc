#include "containers/model/schedule/spread.h"

#include <map>

#include "containers/model/placement/constraints.h"

namespace container {

Spread::Spread(const Board& board, const ServiceSlots& service)
    : board_(board), most_per_node_(service.spec->most_per_node), on_(board.count(service)) {
  std::vector<std::string> values(on_.size());
  for (const std::string& preference : service.spec->spread_over) {
    Level level;
    std::map<std::string, std::uint32_t> regions;
    for (std::size_t seat = 0; seat < on_.size(); ++seat) {
      const Seat& node = board.seats()[seat];
      values[seat] += '\0' + value_of(node.id, *node.row, preference).value_or("");
      const auto region = regions.emplace(values[seat], regions.size()).first->second;
      level.region.push_back(region);
      level.count.resize(regions.size());
      level.count[region] += on_[seat];
    }
    levels_.push_back(std::move(level));
  }
}

void Spread::add(std::uint32_t seat) {
  on_[seat] += 1;
  for (Level& level : levels_) level.count[level.region[seat]] += 1;
}

bool Spread::is_better(std::uint32_t seat, std::uint32_t other) const {
  for (const Level& level : levels_) {
    const std::uint32_t here = level.count[level.region[seat]];
    const std::uint32_t there = level.count[level.region[other]];
    if (here != there) return here < there;
  }
  if (on_[seat] != on_[other]) return on_[seat] < on_[other];
  const auto& seats = board_.seats();
  return seats[seat].instances < seats[other].instances;
}

}  // namespace container
