#include "streams/verify/testimony.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/encoding/crc32c.h"
#include "base/core/encoding/number.h"

namespace app::verify {
namespace {

constexpr std::string_view kTestimonyBeginning = "clouduler-verify-kafka 1 ";
constexpr std::size_t kLineChecksumDigits = 8;

/// Takes the first word off `rest`.
std::string_view next_word(std::string_view& rest) {
  const std::string_view word = rest.substr(0, rest.find(' '));
  rest.remove_prefix(std::min(word.size() + 1, rest.size()));
  return word;
}

core::Result<Testimony::Position> next_position(std::string_view& rest) {
  const auto partition = core::parse_number<std::int32_t>(next_word(rest));
  const auto offset = core::parse_number<std::int64_t>(next_word(rest));
  if (!partition || !offset) {
    return core::fail(core::Errc::invalid, "expected PARTITION OFFSET after the first word");
  }
  return Testimony::Position{*partition, *offset};
}

core::Result<void> take_sealed(Testimony& testimony, std::string_view line) {
  std::string_view body = line;
  const std::string_view first = next_word(body);
  const auto checksum = core::parse_number<std::uint32_t>(first, 16);
  if (first.size() != kLineChecksumDigits || !checksum) return testimony.take(line);
  if (*checksum == core::crc32c(body)) return testimony.take(body);
  return core::fail(core::Errc::invalid, "does not match its checksum");
}

}  // namespace

TopicRecord record_of(std::int32_t partition, std::int64_t offset, std::string_view value) {
  const std::string_view writer = next_word(value);
  const auto number = core::parse_number<std::uint64_t>(next_word(value));
  const std::string_view transaction = next_word(value);
  const auto is_word = [](std::string_view text) {
    const auto is_visible = [](char c) { return c > ' ' && c <= '~'; };
    return !text.empty() && std::all_of(text.begin(), text.end(), is_visible);
  };
  if (!is_word(writer) || !number || !is_word(transaction)) return {partition, offset};
  return {partition, offset, std::string(writer), *number, std::string(transaction)};
}

std::string value_of(const TopicRecord& record) {
  return fmt::format("{} {} {}", record.writer, record.number, record.transaction);
}

core::Result<void> Testimony::take(std::string_view line) {
  if (topic.empty()) {
    if (line.starts_with(kTestimonyBeginning)) topic = line.substr(kTestimonyBeginning.size());
    if (!topic.empty()) return {};
    return core::fail(core::Errc::invalid, "must be " + first_line_of("TOPIC"));
  }
  const std::string_view verb = next_word(line);
  if (verb == "acknowledged" || verb == "seen") {
    TRY(const Position at, next_position(line));
    TopicRecord record = record_of(at.first, at.second, line);
    if (verb != "seen" && record.writer.empty()) {
      return core::fail(core::Errc::invalid, "must end with WRITER NUMBER TRANSACTION");
    }
    (verb == "seen" ? seen.back() : acknowledged).push_back(std::move(record));
  } else if (verb == "committed" || verb == "aborted") {
    const std::string_view writer = next_word(line);
    if (line.empty()) {
      return core::fail(core::Errc::invalid, "expected WRITER TRANSACTION after the first word");
    }
    is_committed[Transaction(writer, line)] = verb == "committed";
  } else if (verb == "position") {
    TRY(const Position at, next_position(line));
    positions.push_back(at);
  } else if (verb == "done") {
    done.emplace(line);
  } else if (verb == "assigned") {
    assignments += 1;
  } else if (verb == "rejoined") {
    seen.emplace_back();
  } else if (verb == "error") {
    errors.emplace_back(line);
  } else {
    return core::fail(core::Errc::invalid,
                      "must begin with acknowledged, committed, aborted, done, assigned, rejoined, "
                      "seen, position or error");
  }
  return {};
}

std::string first_line_of(std::string_view topic) {
  return fmt::format("{}{}", kTestimonyBeginning, topic);
}

std::string line_of(std::string_view verb, const TopicRecord& record) {
  return fmt::format("{} {} {} {}", verb, record.partition, record.offset, value_of(record));
}

std::string sealed_line(std::string_view line) {
  return fmt::format("{:08x} {}\n", core::crc32c(line), line);
}

core::Result<Testimony> read_testimony(std::string_view text) {
  Testimony testimony;
  for (std::size_t number = 1; text.find('\n') != text.npos; ++number) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(line.size() + 1);
    if (const auto taken = take_sealed(testimony, line); !taken) {
      return core::fail(core::Errc::invalid,
                        fmt::format("line {} ({:.60}): {}", number, line, taken.error().context));
    }
  }
  if (testimony.topic.empty()) {
    return core::fail(core::Errc::invalid, "the file contains no complete line");
  }
  return testimony;
}

}  // namespace app::verify
