#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/core/result.h"

namespace app::verify {

/// A record of a topic. Its value says whose it is: `WRITER NUMBER TRANSACTION`.
struct TopicRecord {
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  std::string writer{};       // Empty: the value is no such text.
  std::uint64_t number = 0;   // Goes up with each record of the writer in the partition.
  std::string transaction{};  // kNoTransaction if there is none.
  auto operator<=>(const TopicRecord&) const = default;
};
inline constexpr std::string_view kNoTransaction = "-";

TopicRecord record_of(std::int32_t partition, std::int64_t offset, std::string_view value);
std::string value_of(const TopicRecord& record);

/// What the clients of one topic were told: any number of writers, and the one member of the group
/// that has the topic's name. They say it in lines that a program in any language can print
/// (docs/internals/verify.md).
struct Testimony {
  using Transaction = std::pair<std::string, std::string>;  // Its writer, and what that calls it.
  using Position = std::pair<std::int32_t, std::int64_t>;   // Partition and offset.

  std::string topic{};
  std::vector<TopicRecord> acknowledged{};
  std::map<Transaction, bool> is_committed{};  // Of those whose end was told.
  std::set<std::string> done{};                // Writers that have heard of all that they sent.
  /// What the member read, in that order: a list for each time that it joined.
  std::vector<std::vector<TopicRecord>> seen{1};
  std::size_t assignments = 0;
  std::vector<Position> positions{};  // Of the group, in the order in which they were told.
  std::vector<std::string> errors{};

  /// One line, without its newline. invalid: says what it should be.
  core::Result<void> take(std::string_view line);
};

std::string first_line_of(std::string_view topic);
/// `verb`: acknowledged or seen.
std::string line_of(std::string_view verb, const TopicRecord& record);
/// As it stands in a journal: a checksum before it, a newline behind it.
std::string sealed_line(std::string_view line);

/// Lines with or without a checksum. A last one without its newline is left out: its writer was
/// killed. invalid: names the line.
core::Result<Testimony> read_testimony(std::string_view text);

}  // namespace app::verify
