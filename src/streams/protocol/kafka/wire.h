#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>

#include "base/core/encoding/fixed.h"
#include "base/core/result.h"

namespace kafka {

/// A topic's id: 16 bytes, all zero for "none".
struct Uuid {
  std::uint64_t high = 0;
  std::uint64_t low = 0;
  bool is_known() const { return high != 0 || low != 0; }
  auto operator<=>(const Uuid&) const = default;
};

/// Reads the fields of one request, big endian. `flexible` versions have compact lengths and tagged
/// fields at the end of every struct.
///
/// Total: after the first field that makes no sense everything reads as zero or empty, and finish()
/// names that field. Lengths are checked against what is left before anything is taken; views
/// point into the request.
class Reader {
 public:
  /// `max_elements` limits the total length of all arrays. The reader keeps that total in
  /// `counted`.
  Reader(std::string_view bytes, bool flexible,
         std::size_t max_elements = std::numeric_limits<std::size_t>::max(),
         std::size_t* counted = nullptr)
      : bytes_(bytes), flexible_(flexible), max_elements_(max_elements), counted_(counted) {}

  template <class T>
  T number(const char* field) {
    if (bytes_.size() < sizeof(T)) return fail(field), T{};
    const T value = core::load_be<T>(bytes_.data());
    bytes_.remove_prefix(sizeof(T));
    return value;
  }
  std::int8_t i8(const char* field) { return number<std::int8_t>(field); }
  std::int16_t i16(const char* field) { return number<std::int16_t>(field); }
  std::int32_t i32(const char* field) { return number<std::int32_t>(field); }
  std::int64_t i64(const char* field) { return number<std::int64_t>(field); }
  bool boolean(const char* field) { return i8(field) != 0; }
  Uuid uuid(const char* field);
  std::uint64_t uvarint(const char* field);

  /// Null is an error here.
  std::string_view string(const char* field);
  std::optional<std::string_view> nullable_string(const char* field);
  /// Never compact, whatever the version: the client id of a request's header.
  std::optional<std::string_view> old_string(const char* field);
  std::string_view bytes(const char* field);
  std::optional<std::string_view> nullable_bytes(const char* field);

  /// The count of an array; none if it is null. Never more than there are bytes left.
  std::optional<std::size_t> nullable_array(const char* field);
  std::size_t array(const char* field);

  /// Skips the tagged fields at the end of a struct, if there are any.
  void end_struct();

  bool ok() const { return bad_ == nullptr; }
  /// invalid: names the first field that made no sense. What is left after the last field is
  /// ignored: librdkafka 2.16 sends three bytes too many with Metadata, and other brokers take it.
  core::Result<void> finish() const;
  std::string_view rest() const { return bytes_; }

 private:
  std::string_view take(std::size_t length, const char* field);
  std::optional<std::size_t> length(std::size_t old_size, const char* field);
  void fail(const char* field) {
    if (bad_ == nullptr) bad_ = field;
    bytes_ = {};
  }

  std::string_view bytes_;
  bool flexible_;
  std::size_t max_elements_;
  std::size_t* counted_;
  std::size_t elements_ = 0;
  const char* bad_ = nullptr;
};

/// Writes the fields of one answer; the counterpart of Reader.
class Writer {
 public:
  explicit Writer(bool flexible) : flexible_(flexible) {}

  template <class T>
  void number(T value) {
    char bytes[sizeof(T)];
    core::store_be(bytes, value);
    out_.append(bytes, sizeof(T));
  }
  void i8(std::int8_t value) { number(value); }
  void i16(std::int16_t value) { number(value); }
  void i32(std::int32_t value) { number(value); }
  void i64(std::int64_t value) { number(value); }
  void boolean(bool value) { i8(value ? 1 : 0); }
  void uuid(const Uuid& value) {
    number(value.high);
    number(value.low);
  }
  void uvarint(std::uint64_t value);
  void string(std::string_view text);
  void nullable_string(const std::optional<std::string_view>& text);
  void bytes(std::string_view value);
  void nullable_bytes(const std::optional<std::string_view>& value);
  /// Only the length of so many bytes, which the caller sends after what is written so far.
  void bytes_length(std::size_t size);
  void raw(std::string_view bytes) { out_ += bytes; }
  void array(std::size_t count);
  void null_array();
  /// No tagged fields.
  void end_struct() {
    if (flexible_) uvarint(0);
  }
  /// Tagged fields: first how many, then each in ascending order of its tag.
  void tags(std::size_t count) { uvarint(count); }
  void tag(std::uint32_t number, std::string_view content);

  bool flexible() const { return flexible_; }
  std::size_t size() const { return out_.size(); }
  std::string take() { return std::move(out_); }

 private:
  std::string out_;
  bool flexible_;
};

}  // namespace kafka
