#pragma once

#include <algorithm>
#include <array>
#include <boost/pfr/core.hpp>
#include <cstddef>
#include <string_view>

// The names of types and fields, taken from the signatures that g++ and clang generate.
// Boost.PFR has field names only from version 1.84, and Debian 12 has 1.81.

namespace core {
namespace name_detail {

/// Never defined: only the addresses of its fields are used, and only at compile time.
template <class T>
extern const T kImagined;

/// clang accepts the address of a field as a template argument only inside a struct.
template <class T>
struct Address {
  const T* pointer;
};

template <auto Value>
consteval std::string_view value_signature() {
  return __PRETTY_FUNCTION__;
}

template <class T>
consteval std::string_view type_signature() {
  return __PRETTY_FUNCTION__;
}

struct Name {
  constexpr std::string_view view() const { return {chars.data(), size}; }
  std::array<char, 47> chars{};
  unsigned char size = 0;
};

/// The last identifier of the signature's first template argument, without a trailing underscore.
/// Empty if the argument is an instance of a template.
consteval Name last_identifier(std::string_view signature) {
  signature.remove_prefix(signature.find(" = "));
  signature = signature.substr(0, std::min(signature.find(';'), signature.rfind(']')));
  signature = signature.substr(0, signature.find_last_not_of(")}_") + 1);
  signature.remove_prefix(signature.find_last_of(" :.>") + 1);
  Name name;
  for (const char letter : signature) name.chars.at(name.size++) = letter;
  return name;
}

#ifdef __clang__
#pragma clang diagnostic push
#pragma clang diagnostic ignored "-Wundefined-var-template"
#endif
template <class T, std::size_t Index>
inline constexpr Name kField =
    last_identifier(value_signature<Address<boost::pfr::tuple_element_t<Index, T>>{
                        &boost::pfr::get<Index>(kImagined<T>)}>());
#ifdef __clang__
#pragma clang diagnostic pop
#endif

template <class T>
inline constexpr Name kType = last_identifier(type_signature<T>());

}  // namespace name_detail

/// `T` is an aggregate outside of functions and unnamed namespaces. A field `default_` is named
/// `default`.
template <class T, std::size_t Index>
inline constexpr std::string_view kFieldName = name_detail::kField<T, Index>.view();

/// Without namespaces. Empty for an instance of a template.
template <class T>
inline constexpr std::string_view kTypeName = name_detail::kType<T>.view();

}  // namespace core
