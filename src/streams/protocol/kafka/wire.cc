#include "streams/protocol/kafka/wire.h"

#include <limits>

namespace kafka {
namespace {

constexpr std::size_t kShort = 2;
constexpr std::size_t kLong = 4;

}  // namespace

std::string_view Reader::take(std::size_t length, const char* field) {
  if (length > bytes_.size()) return fail(field), std::string_view();
  const std::string_view taken = bytes_.substr(0, length);
  bytes_.remove_prefix(length);
  return taken;
}

std::uint64_t Reader::uvarint(const char* field) {
  std::uint64_t value = 0;
  for (int shift = 0; shift < 64; shift += 7) {
    if (bytes_.empty()) break;
    const auto byte = static_cast<unsigned char>(bytes_.front());
    bytes_.remove_prefix(1);
    value |= static_cast<std::uint64_t>(byte & 0x7f) << shift;
    if ((byte & 0x80) == 0) return value;
  }
  fail(field);
  return 0;
}

Uuid Reader::uuid(const char* field) {
  const auto high = number<std::uint64_t>(field);
  const auto low = number<std::uint64_t>(field);
  return {high, low};
}

/// The length of what comes next; none is null. `old_size`: bytes of the length unless compact.
std::optional<std::size_t> Reader::length(std::size_t old_size, const char* field) {
  if (flexible_) {
    const std::uint64_t coded = uvarint(field);
    if (coded == 0) return std::nullopt;
    if (coded - 1 > bytes_.size()) return fail(field), std::nullopt;
    return coded - 1;
  }
  const std::int32_t coded = old_size == kShort ? i16(field) : i32(field);
  if (coded < 0) {
    if (coded != -1) fail(field);
    return std::nullopt;
  }
  if (static_cast<std::size_t>(coded) > bytes_.size()) return fail(field), std::nullopt;
  return static_cast<std::size_t>(coded);
}

std::optional<std::string_view> Reader::nullable_string(const char* field) {
  const auto size = length(kShort, field);
  if (!size) return std::nullopt;
  return take(*size, field);
}

std::string_view Reader::string(const char* field) {
  const auto text = nullable_string(field);
  if (!text) fail(field);
  return text.value_or(std::string_view());
}

std::optional<std::string_view> Reader::old_string(const char* field) {
  const std::int16_t size = i16(field);
  if (size == -1) return std::nullopt;
  if (size < 0) return fail(field), std::nullopt;
  return take(static_cast<std::size_t>(size), field);
}

std::optional<std::string_view> Reader::nullable_bytes(const char* field) {
  const auto size = length(kLong, field);
  if (!size) return std::nullopt;
  return take(*size, field);
}

std::string_view Reader::bytes(const char* field) {
  const auto value = nullable_bytes(field);
  if (!value) fail(field);
  return value.value_or(std::string_view());
}

std::optional<std::size_t> Reader::nullable_array(const char* field) {
  const auto count = length(kLong, field);
  elements_ += count.value_or(0);
  if (counted_ != nullptr) *counted_ = elements_;
  if (elements_ > max_elements_) return fail(field), std::nullopt;
  return count;
}

std::size_t Reader::array(const char* field) {
  const auto count = nullable_array(field);
  if (!count) fail(field);
  return count.value_or(0);
}

void Reader::end_struct() {
  if (!flexible_) return;
  const std::uint64_t count = uvarint("tagged fields");
  for (std::uint64_t i = 0; i < count && ok(); ++i) {
    (void)uvarint("tag");
    (void)take(uvarint("size of a tagged field"), "tagged field");
  }
}

core::Result<void> Reader::finish() const {
  if (elements_ > max_elements_) {
    return core::fail(core::Errc::invalid,
                      std::string("field '") + bad_ + "' exceeds the request's limit of " +
                          std::to_string(max_elements_) + " array elements; split the request");
  }
  if (!ok()) {
    return core::fail(core::Errc::invalid,
                      std::string("field '") + bad_ + "' is malformed or truncated");
  }
  return {};
}

void Writer::uvarint(std::uint64_t value) {
  while (value >= 0x80) {
    out_.push_back(static_cast<char>(value | 0x80));
    value >>= 7;
  }
  out_.push_back(static_cast<char>(value));
}

void Writer::string(std::string_view text) {
  if (flexible_) {
    uvarint(text.size() + 1);
  } else {
    // Nothing that is answered is longer: it came from names and messages with limits.
    text = text.substr(0, std::numeric_limits<std::int16_t>::max());
    i16(static_cast<std::int16_t>(text.size()));
  }
  out_ += text;
}

void Writer::nullable_string(const std::optional<std::string_view>& text) {
  if (text) return string(*text);
  if (flexible_) return uvarint(0);
  i16(-1);
}

void Writer::bytes_length(std::size_t size) {
  if (flexible_) return uvarint(size + 1);
  i32(static_cast<std::int32_t>(size));
}

void Writer::bytes(std::string_view value) {
  bytes_length(value.size());
  out_ += value;
}

void Writer::nullable_bytes(const std::optional<std::string_view>& value) {
  if (value) return bytes(*value);
  if (flexible_) return uvarint(0);
  i32(-1);
}

void Writer::array(std::size_t count) {
  bytes_length(count);
}

void Writer::null_array() {
  if (flexible_) return uvarint(0);
  i32(-1);
}

void Writer::tag(std::uint32_t number, std::string_view content) {
  uvarint(number);
  uvarint(content.size());
  out_ += content;
}

}  // namespace kafka
