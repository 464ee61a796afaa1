#pragma once

#include <cstddef>
#include <functional>
#include <set>
#include <string_view>

namespace stream {

/// Members of the consumer protocol that were unknown to their group after a rewind, and have not
/// taken a new assignment since. Java's consumer rejoins in the background, so its application can
/// still commit offsets of the discarded history under a valid member epoch.
class EvictedMembers {
 public:
  void add(std::string_view member) {
    if (!member.empty() && hashes_.size() < kMaxMembers) hashes_.insert(hash_of(member));
  }
  void remove(std::string_view member) { hashes_.erase(hash_of(member)); }
  bool contains(std::string_view member) const { return hashes_.contains(hash_of(member)); }

 private:
  // Clients choose the number and the length of the IDs.
  static constexpr std::size_t kMaxMembers = 10'000;
  static std::size_t hash_of(std::string_view member) {
    return std::hash<std::string_view>()(member);
  }

  std::set<std::size_t> hashes_;
};

}  // namespace stream
