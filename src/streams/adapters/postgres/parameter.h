#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace adapters {

/// One parameter of a statement, in PostgreSQL's binary form.
struct SqlParameter {
  std::uint32_t type;  // The type's OID.
  std::string bytes;
};

SqlParameter sql_number(std::uint64_t value);  // bigint, as two's complement.
SqlParameter sql_text(std::string value);
SqlParameter sql_bytes(std::string value);
SqlParameter sql_numbers(const std::vector<std::uint64_t>& values);
SqlParameter sql_byte_strings(const std::vector<std::string>& values);
SqlParameter sql_texts(const std::vector<std::string>& values);

/// A bigint as it comes in an answer.
std::uint64_t number_in(const char* bytes);

}  // namespace adapters
