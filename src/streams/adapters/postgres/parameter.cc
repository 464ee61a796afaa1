#include "streams/adapters/postgres/parameter.h"

#include <utility>

namespace adapters {
namespace {

constexpr std::uint32_t kBytea = 17;
constexpr std::uint32_t kBigint = 20;
constexpr std::uint32_t kText = 25;
constexpr std::uint32_t kByteaArray = 1001;
constexpr std::uint32_t kTextArray = 1009;
constexpr std::uint32_t kBigintArray = 1016;

void put(std::string& out, std::uint64_t value, int bytes) {
  for (int shift = 8 * (bytes - 1); shift >= 0; shift -= 8) {
    out.push_back(static_cast<char>(static_cast<unsigned char>(value >> shift)));
  }
}

/// Of one dimension, without nulls, counted from 1.
std::string array_head(std::uint32_t element, std::size_t size) {
  std::string head;
  put(head, 1, 4);
  put(head, 0, 4);
  put(head, element, 4);
  put(head, size, 4);
  put(head, 1, 4);
  return head;
}

SqlParameter array_of(std::uint32_t array, std::uint32_t element,
                      const std::vector<std::string>& values) {
  SqlParameter made{array, array_head(element, values.size())};
  for (const std::string& value : values) {
    put(made.bytes, value.size(), 4);
    made.bytes += value;
  }
  return made;
}

}  // namespace

SqlParameter sql_number(std::uint64_t value) {
  SqlParameter made{kBigint, {}};
  put(made.bytes, value, 8);
  return made;
}

SqlParameter sql_text(std::string value) {
  return {kText, std::move(value)};
}

SqlParameter sql_bytes(std::string value) {
  return {kBytea, std::move(value)};
}

SqlParameter sql_numbers(const std::vector<std::uint64_t>& values) {
  SqlParameter made{kBigintArray, array_head(kBigint, values.size())};
  for (const std::uint64_t value : values) {
    put(made.bytes, 8, 4);
    put(made.bytes, value, 8);
  }
  return made;
}

SqlParameter sql_byte_strings(const std::vector<std::string>& values) {
  return array_of(kByteaArray, kBytea, values);
}

SqlParameter sql_texts(const std::vector<std::string>& values) {
  return array_of(kTextArray, kText, values);
}

std::uint64_t number_in(const char* bytes) {
  std::uint64_t value = 0;
  for (int i = 0; i < 8; ++i) value = value << 8 | static_cast<unsigned char>(bytes[i]);
  return value;
}

}  // namespace adapters
