#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace core {

/// The description of a C++ type that has a JSON form. The reader, the writer and the schema walk
/// these descriptions, so that a new message instantiates almost no code. type_of.h derives them.
struct MessageType {
  /// A `holder` has no JSON form of its own. It has the form of the one part that it holds.
  enum class Kind : std::uint8_t {
    boolean,
    integer,
    number,
    string,
    any,
    object,
    list,
    map,
    holder
  };
  /// How a field of this type appears in an object.
  enum class Presence : std::uint8_t { required, added, defaulted, optional, inlined };
  using Visitor = std::function<void(std::size_t part, std::string_view key, const void* value)>;

  Kind kind;
  std::string_view name{};  // Of the schema. Empty for a type that is spelled out where it is used.
  /// The types of an object's fields, of the elements, or of a holder's alternatives.
  std::span<const MessageType* const> parts{};
  std::span<const std::string_view> names{};  // The fields, or the values that a string may have.
  Presence presence = Presence::required;
  bool is_nullable = false;
  bool ignores_unknown_fields = false;
  bool refuses_null = false;  // In a request, null does not stand for an omitted field.
  bool has_stated_range = false;
  std::int64_t min = 0;
  std::uint64_t max = 0;

  /// Visits the fields or the elements of a value, or the part that it holds.
  void (*each)(const void* value, const Visitor& visit) = nullptr;
  /// Returns a new element or held part. For a string, it returns the std::string.
  void* (*add)(void* value, std::size_t part, const std::string& key) = nullptr;
  /// For integers. A negative one is in two's complement.
  std::uint64_t (*get)(const void* value) = nullptr;
  void (*set)(void* value, std::uint64_t number) = nullptr;
};

struct MessageField {
  std::string_view name;
  const MessageType* type;
  bool is_always_written;
};

/// The fields of an object's JSON form, including those of its inlined members.
std::vector<MessageField> fields_of(const MessageType& object);

/// The struct whose fields a member of this type contributes, or null for an ordinary member.
const MessageType* inlined_struct(const MessageType& member);

bool has_field(const MessageType& object, std::string_view name);

}  // namespace core
