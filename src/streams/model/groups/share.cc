#include "streams/model/groups/share.h"

#include <algorithm>
#include <numeric>
#include <optional>

namespace stream {
namespace {

/// Shares that grow even. Members with the same wishes stand in one line, the one with the least
/// first: so the next partition finds its owner without asking everybody.
class EvenShares {
 public:
  EvenShares(const std::vector<Claimant>& claimants, const TopicSizes& sizes)
      : shares_(claimants.size()) {
    std::vector<GroupPart> taken = keep(claimants, sizes);
    // There may be as many topics as partitions: sets of them are compared once for each member.
    for (std::size_t i = 0; i < claimants.size(); ++i) {
      Line& line = lines_[claimants[i].topics];
      line.insert({shares_[i].size(), i});
      line_of_.push_back(&line);
    }
    for (const auto& [topics, line] : lines_) {
      for (const TopicId& topic : topics) wanted_by_[topic].push_back(&line);
    }
    auto next = taken.begin();
    for (const auto& [topic, count] : sizes) {
      for (std::int32_t index = 0; index < count; ++index) {
        const GroupPart part{topic, index};
        if (next != taken.end() && *next == part) {
          ++next;
        } else if (const auto least = least_of(topic)) {
          give(least->second, part);
        }
      }
    }
  }

  /// Takes from those who have most until nobody could have less than another one and two more.
  std::vector<GroupParts> level() && {
    while (move_some()) continue;  // Whoever gave something away can take something else.
    return std::move(shares_);
  }

 private:
  using Load = std::pair<std::size_t, std::size_t>;  // Size of a share, and whose it is.
  using Line = std::set<Load>;

  /// Asks everybody once, those with most first. False: nothing was to be moved.
  bool move_some() {
    bool has_moved = false;
    std::set<Load> heavy;
    for (std::size_t i = 0; i < shares_.size(); ++i) heavy.insert({shares_[i].size(), i});
    while (!heavy.empty()) {
      const std::size_t from = heavy.rbegin()->second;
      heavy.erase(std::prev(heavy.end()));
      const auto move = find_move(from);
      if (!move) continue;
      const auto [part, to] = *move;
      heavy.erase({shares_[to].size(), to});
      take(from, part);
      give(to, part);
      heavy.insert({shares_[from].size(), from});
      heavy.insert({shares_[to].size(), to});
      has_moved = true;
    }
    return has_moved;
  }

  /// Whoever has something keeps it, if it wants that still. Returns all of that, in order.
  std::vector<GroupPart> keep(const std::vector<Claimant>& claimants, const TopicSizes& sizes) {
    std::vector<std::pair<GroupPart, std::size_t>> had;  // And who has it.
    for (std::size_t i = 0; i < claimants.size(); ++i) {
      for (const GroupPart& part : claimants[i].has) {
        const auto size = sizes.find(part.first);
        const bool is_there = size != sizes.end() && part.second < size->second;
        if (is_there && claimants[i].topics.contains(part.first)) had.emplace_back(part, i);
      }
    }
    std::sort(had.begin(), had.end());
    std::vector<GroupPart> taken;
    for (const auto& [part, who] : had) {
      if (!taken.empty() && taken.back() == part) continue;  // The first one has it.
      taken.push_back(part);
      shares_[who].insert(shares_[who].end(), part);
    }
    return taken;
  }

  /// None: nobody wants the topic.
  std::optional<Load> least_of(const TopicId& topic) const {
    std::optional<Load> least;
    const auto lines = wanted_by_.find(topic);
    if (lines == wanted_by_.end()) return least;
    for (const Line* line : lines->second) {
      if (!least || *line->begin() < *least) least = *line->begin();
    }
    return least;
  }

  std::optional<std::pair<GroupPart, std::size_t>> find_move(std::size_t from) const {
    const GroupParts& share = shares_[from];
    // Mostly everybody has enough, which need not be found out part by part.
    const bool is_even = std::none_of(lines_.begin(), lines_.end(), [&share](const auto& one) {
      return one.second.begin()->first + 1 < share.size();
    });
    if (is_even) return std::nullopt;
    for (auto part = share.rbegin(); part != share.rend(); ++part) {
      const auto least = least_of(part->first);
      if (least && least->first + 1 < share.size()) return std::pair(*part, least->second);
    }
    return std::nullopt;
  }

  void give(std::size_t to, const GroupPart& part) {
    Line& line = *line_of_[to];
    line.erase({shares_[to].size(), to});
    shares_[to].insert(part);
    line.insert({shares_[to].size(), to});
  }

  void take(std::size_t from, const GroupPart& part) {
    Line& line = *line_of_[from];
    line.erase({shares_[from].size(), from});
    shares_[from].erase(part);
    line.insert({shares_[from].size(), from});
  }

  std::vector<GroupParts> shares_;
  std::map<std::set<TopicId>, Line> lines_;
  std::vector<Line*> line_of_;  // By member.
  std::map<TopicId, std::vector<const Line*>> wanted_by_;
};

}  // namespace

std::vector<GroupParts> share_evenly(const std::vector<Claimant>& claimants,
                                     const TopicSizes& sizes) {
  return EvenShares(claimants, sizes).level();
}

std::vector<GroupParts> share_in_ranges(const std::vector<Claimant>& claimants,
                                        const TopicSizes& sizes) {
  std::vector<GroupParts> shares(claimants.size());
  std::vector<std::size_t> order(claimants.size());
  std::iota(order.begin(), order.end(), 0);
  std::sort(order.begin(), order.end(), [&claimants](std::size_t a, std::size_t b) {
    return claimants[a].name < claimants[b].name;
  });
  for (const auto& [topic, count] : sizes) {
    std::vector<std::size_t> who;
    std::copy_if(order.begin(), order.end(), std::back_inserter(who),
                 [&, topic = topic](std::size_t i) { return claimants[i].topics.contains(topic); });
    const auto members = static_cast<std::int32_t>(who.size());
    std::int32_t next = 0;
    for (std::int32_t i = 0; i < members; ++i) {
      const std::int32_t size = count / members + (i < count % members ? 1 : 0);
      for (const std::int32_t end = next + size; next < end; ++next) {
        shares[who[static_cast<std::size_t>(i)]].insert({topic, next});
      }
    }
  }
  return shares;
}

}  // namespace stream
