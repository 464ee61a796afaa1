#pragma once

#include <array>
#include <boost/pfr/core.hpp>
#include <limits>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "base/core/json/fields.h"
#include "base/core/json/message_type.h"
#include "base/core/json/type_names.h"

namespace core {
namespace type_detail {

using Kind = MessageType::Kind;
using Presence = MessageType::Presence;
using Visitor = MessageType::Visitor;

template <class T>
constexpr MessageType describe();

template <class T>
inline constexpr MessageType kDescription = describe<T>();

template <class... T>
inline constexpr std::array<const MessageType*, sizeof...(T)> kParts{&kDescription<T>...};

template <class T, std::size_t... Index>
inline constexpr std::array<std::string_view, sizeof...(Index)> kNames{kFieldName<T, Index>...};

template <class T>
const T& in(const void* value) {
  return *static_cast<const T*>(value);
}

template <class T>
T& out(void* value) {
  return *static_cast<T*>(value);
}

template <class T, class Integer = T>
constexpr MessageType integer() {
  return {
      .kind = Kind::integer,
      .min = std::numeric_limits<Integer>::min(),
      .max = std::numeric_limits<Integer>::max(),
      .get = [](const void* value) { return static_cast<std::uint64_t>(Integer{in<T>(value)}); },
      .set = [](void* value, std::uint64_t n) { out<T>(value) = static_cast<Integer>(n); }};
}

/// `T` converts to a reference to `Part`.
template <class T, class Part>
constexpr MessageType wrapper(Presence presence) {
  return {
      .kind = Kind::holder,
      .parts = kParts<Part>,
      .presence = presence,
      .each = [](const void* value,
                 const Visitor& visit) { visit(0, {}, &static_cast<const Part&>(in<T>(value))); },
      .add = [](void* value, std::size_t, const std::string&) -> void* {
        return &static_cast<Part&>(out<T>(value));
      }};
}

template <class T, class Part = typename T::value_type>
constexpr MessageType maybe(Presence presence) {
  return {.kind = Kind::holder,
          .parts = kParts<Part>,
          .presence = presence,
          .is_nullable = presence == Presence::required,
          .each =
              [](const void* value, const Visitor& visit) {
                if (in<T>(value)) visit(0, {}, &*in<T>(value));
              },
          .add = [](void* value, std::size_t, const std::string&) -> void* {
            return &out<T>(value).emplace(Part{});
          }};
}

template <class T, class Part>
constexpr MessageType map() {
  return {.kind = Kind::map,
          .parts = kParts<Part>,
          .each =
              [](const void* value, const Visitor& visit) {
                for (const auto& [key, part] : in<T>(value)) visit(0, key, &part);
              },
          .add = [](void* value, std::size_t, const std::string& key) -> void* {
            return &out<T>(value).insert(out<T>(value).end(), {key, Part{}})->second;
          }};
}

template <class T>
concept IgnoresUnknownFields = T::kIgnoresUnknownFields;

template <class T>
concept RefusesNull = T::kRefusesNull;

template <class T, std::size_t... Index>
constexpr MessageType object(std::index_sequence<Index...> /*fields*/) {
  return {.kind = Kind::object,
          .name = sizeof...(Index) == 0 ? std::string_view() : kTypeName<T>,
          .parts = kParts<boost::pfr::tuple_element_t<Index, T>...>,
          .names = kNames<T, Index...>,
          .ignores_unknown_fields = IgnoresUnknownFields<T>,
          .refuses_null = RefusesNull<T>,
          .each = [](const void* value, const Visitor& visit) {
            std::size_t index = 0;
            boost::pfr::for_each_field(in<T>(value),
                                       [&](const auto& field) { visit(index++, {}, &field); });
          }};
}

// Overload resolution on a null pointer selects the description of a class template.

template <class T>
constexpr MessageType of(std::optional<T>* /*type*/) {
  return maybe<std::optional<T>>(Presence::optional);
}

template <class T>
constexpr MessageType of(Nullable<T>* /*type*/) {
  return maybe<Nullable<T>>(Presence::required);
}

template <class T>
constexpr MessageType of(Added<T>* /*type*/) {
  return wrapper<Added<T>, T>(Presence::added);
}

template <class T>
constexpr MessageType of(Defaulted<T>* /*type*/) {
  return wrapper<Defaulted<T>, T>(Presence::defaulted);
}

template <class T>
constexpr MessageType of(Inline<T>* /*type*/) {
  return wrapper<Inline<T>, T>(Presence::inlined);
}

template <std::uint64_t Min, std::uint64_t Max, class T>
constexpr MessageType of(InRange<Min, Max, T>* /*type*/) {
  MessageType type = integer<InRange<Min, Max, T>, T>();
  type.has_stated_range = true;
  type.min = Min;
  type.max = Max;
  return type;
}

template <class T>
constexpr MessageType of(std::map<std::string, T>* /*type*/) {
  return map<std::map<std::string, T>, T>();
}

template <class T>
constexpr MessageType of(Members<T>* /*type*/) {
  return map<Members<T>, T>();
}

template <class T>
constexpr MessageType of(std::vector<T>* /*type*/) {
  return {.kind = Kind::list,
          .parts = kParts<T>,
          .each =
              [](const void* value, const Visitor& visit) {
                for (const T& part : in<std::vector<T>>(value)) visit(0, {}, &part);
              },
          .add = [](void* value, std::size_t, const std::string&) -> void* {
            return &out<std::vector<T>>(value).emplace_back(T{});
          }};
}

template <class First, class Second>
constexpr MessageType of(std::variant<First, Second>* /*type*/) {
  using T = std::variant<First, Second>;
  return {.kind = Kind::holder,
          .parts = kParts<First, Second>,
          .each =
              [](const void* value, const Visitor& visit) {
                if (const auto* first = std::get_if<0>(&in<T>(value))) visit(0, {}, first);
                if (const auto* second = std::get_if<1>(&in<T>(value))) visit(1, {}, second);
              },
          .add = [](void* value, std::size_t part, const std::string&) -> void* {
            if (part == 0) return &out<T>(value).template emplace<0>(First{});
            return &out<T>(value).template emplace<1>(Second{});
          }};
}

template <class T>
constexpr MessageType describe() {
  if constexpr (std::is_same_v<T, bool>) {
    return {.kind = Kind::boolean};
  } else if constexpr (std::is_integral_v<T>) {
    return integer<T>();
  } else if constexpr (std::is_same_v<T, double>) {
    return {.kind = Kind::number};
  } else if constexpr (std::is_same_v<T, std::string>) {
    return {.kind = Kind::string};
  } else if constexpr (std::is_same_v<T, nlohmann::ordered_json>) {
    return {.kind = Kind::any};
  } else if constexpr (requires { of(static_cast<T*>(nullptr)); }) {
    return of(static_cast<T*>(nullptr));
  } else if constexpr (field_detail::Choice<T>) {
    return {.kind = Kind::string,
            .name = kTypeName<T>,
            .names = T::kValues,
            .add = [](void* value, std::size_t, const std::string&) -> void* {
              return &out<T>(value).text;
            }};
  } else {
    static_assert(std::is_aggregate_v<T>, "docs/internals/messages.md lists the field types");
    return object<T>(std::make_index_sequence<boost::pfr::tuple_size_v<T>>());
  }
}

}  // namespace type_detail

template <class T>
inline constexpr const MessageType& kTypeOf = type_detail::kDescription<T>;

}  // namespace core
