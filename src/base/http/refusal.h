#pragma once

#include <expected>
#include <string>
#include <utility>

namespace http {

/// Why a request is rejected: an HTTP status and a line of text.
struct Refusal {
  unsigned status = 400;
  std::string text;
  bool operator==(const Refusal&) const = default;
};

template <class T>
using Parsed = std::expected<T, Refusal>;

inline std::unexpected<Refusal> refuse(unsigned status, std::string text) {
  return std::unexpected<Refusal>(Refusal{status, std::move(text)});
}

}  // namespace http
