#include "streams/model/repository/repository_names.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

namespace stream {
namespace {

/// In `pattern`, `9` stands for a decimal digit and `f` for a lower-case hexadecimal digit.
bool matches_digit_pattern(std::string_view text, std::string_view pattern) {
  return std::ranges::equal(text, pattern, [](char letter, char wanted) {
    const bool is_digit = letter >= '0' && letter <= '9';
    if (wanted == 'f') return is_digit || (letter >= 'a' && letter <= 'f');
    return wanted == '9' ? is_digit : letter == wanted;
  });
}

}  // namespace

std::string utc_text(core::WallMs time) {
  constexpr core::WallMs kEndOfYear9999 = 253'402'300'799'000;
  const std::chrono::sys_seconds at{
      std::chrono::seconds(std::clamp<core::WallMs>(time, 0, kEndOfYear9999) / 1000)};
  const auto day = std::chrono::floor<std::chrono::days>(at);
  const std::chrono::year_month_day date{day};
  const auto second = (at - day).count();
  return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}Z", static_cast<int>(date.year()),
                     static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()),
                     second / 3600, second / 60 % 60, second % 60);
}

std::string make_backup_id(core::WallMs time, std::uint64_t random) {
  std::string text = utc_text(time);
  std::erase_if(text, [](char letter) { return letter == '-' || letter == ':'; });
  return fmt::format("{}-{:08x}", text, static_cast<std::uint32_t>(random));
}

bool is_backup_id(std::string_view text) {
  return matches_digit_pattern(text, "99999999T999999Z-ffffffff");
}

std::string copy_prefix(core::ClusterIdentity cluster) {
  return fmt::format("{}{}/", kCopyPrefix, core::text_of(cluster));
}

std::string copy_key(core::ClusterIdentity cluster, const ManifestObject& object) {
  return fmt::format("{}{:016x}-{}-{}-{}-{}", copy_prefix(cluster), raw(object.id),
                     raw(object.life.node), raw(object.life.epoch), object.reserved_ms,
                     object.size);
}

std::string copy_name(const std::string& key, std::uint32_t crc32c, std::uint64_t writer) {
  return fmt::format("{}.{:08x}.{:016x}", key, crc32c, writer);
}

std::optional<ObjectCopy> parse_copy(std::string_view name, std::uint64_t size) {
  constexpr std::string_view kStart = "objects/ffffffffffffffffffffffffffffffff/ffffffffffffffff-";
  constexpr std::string_view kEnd = ".ffffffff.ffffffffffffffff";
  if (name.size() < kStart.size() + kEnd.size()) return std::nullopt;
  const std::string_view key = name.substr(0, name.size() - kEnd.size());
  const std::string_view end = name.substr(key.size());
  if (!matches_digit_pattern(key.substr(0, kStart.size()), kStart) ||
      !matches_digit_pattern(end, kEnd)) {
    return std::nullopt;
  }
  ObjectCopy copy{.name = std::string(name), .key = std::string(key), .size = size};
  std::from_chars(end.data() + 1, end.data() + end.size(), copy.crc32c, 16);
  return copy;
}

std::string salvaged_name(const std::string& backup, core::ObjectId object) {
  return fmt::format("{}{}.{:016x}", kSalvagedPrefix, backup, raw(object));
}

std::optional<std::string> backup_of_salvaged(std::string_view name) {
  if (!matches_digit_pattern(name, "salvaged/99999999T999999Z-ffffffff.ffffffffffffffff"))
    return std::nullopt;
  name.remove_prefix(name.find('/') + 1);
  return std::string(name.substr(0, name.find('.')));
}

}  // namespace stream
