#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

// The field types of messages, besides the standard ones. See docs/internals/messages.md.
// Their conversions are implicit, so that a field is used like the value that it holds.

namespace core {
namespace field_detail {

template <class T>
class Boxed {
 public:
  using Scalar = T;
  constexpr Boxed(T value = {}) : value_(value) {}
  constexpr operator const T&() const { return value_; }
  constexpr operator T&() { return value_; }

 private:
  T value_;
};

template <class T>
using Base = std::conditional_t<std::is_class_v<T>, T, Boxed<T>>;

template <std::size_t Size>
struct Text {
  constexpr Text(const char (&text)[Size]) { std::copy_n(text, Size, chars.begin()); }
  constexpr std::string_view view() const { return {chars.data(), Size - 1}; }
  std::array<char, Size> chars{};
};

template <class T>
concept Choice = requires {
  typename T::Literal;
}
&&requires {
  T::kValues;
};

}  // namespace field_detail

/// Always present, and null if empty. A plain std::optional is omitted if empty.
template <class T>
struct Nullable : std::optional<T> {
  using std::optional<T>::optional;
  Nullable(std::optional<T> other) : std::optional<T>(std::move(other)) {}
};

/// Omitted if it is false, 0 or empty, and read as such if it is missing.
template <class T>
struct Defaulted : field_detail::Base<T> {
  using Base = field_detail::Base<T>;
  using Base::Base;
  Defaulted() : Base{} {}
  Defaulted(T inner) : Base(std::move(inner)) {}
};

/// Always written, but an older release omits it. It is then read as false, 0, empty or null.
template <class T>
struct Added : field_detail::Base<T> {
  using Base = field_detail::Base<T>;
  using Base::Base;
  Added() : Base{} {}
  Added(T inner) : Base(std::move(inner)) {}
};

/// The fields of the struct `T` appear directly in the enclosing object.
template <class T>
struct Inline : T {
  Inline() : T{} {}
  Inline(T inner) : T(std::move(inner)) {}
};

/// An integer that a request must keep within the bounds.
template <std::uint64_t Min, std::uint64_t Max, class T = std::uint64_t>
struct InRange : field_detail::Boxed<T> {
  using field_detail::Boxed<T>::Boxed;
};

/// An object with arbitrary keys, in the order of the document. A std::map sorts them.
template <class T>
using Members = std::vector<std::pair<std::string, T>>;

/// One of the listed strings. The response of a newer release may have another one.
template <field_detail::Text... Values>
class OneOf {
 public:
  static constexpr std::array<std::string_view, sizeof...(Values)> kValues{Values.view()...};

  /// A literal that is not in the list does not compile.
  struct Literal {
    consteval Literal(const char* literal)
        : text(kValues.at(static_cast<std::size_t>(
              std::find(kValues.begin(), kValues.end(), literal) - kValues.begin()))) {}
    std::string_view text;
  };

  OneOf() = default;
  OneOf(const char* value) : text(value) {}
  OneOf(std::string_view value) : text(value) {}
  OneOf(std::string value) : text(std::move(value)) {}

  bool operator==(Literal literal) const { return text == literal.text; }
  template <std::derived_from<OneOf> Other>
  bool operator==(const Other& other) const {
    return text == other.text;
  }

  std::string text;
};

}  // namespace core

template <class T>
requires std::derived_from<T, core::field_detail::Boxed<typename T::Scalar>>
struct fmt::formatter<T> : fmt::formatter<typename T::Scalar> {
  auto format(const typename T::Scalar& value, fmt::format_context& context) const {
    return fmt::formatter<typename T::Scalar>::format(value, context);
  }
};

template <class T>
requires core::field_detail::Choice<T>
struct fmt::formatter<T> : fmt::formatter<std::string_view> {
  auto format(const T& value, fmt::format_context& context) const {
    return fmt::formatter<std::string_view>::format(value.text, context);
  }
};
