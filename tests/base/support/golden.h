#pragma once

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <iterator>
#include <string>
#include <string_view>

#include "tests/base/support/source_dir.h"

namespace tests {

/// The content of tests/golden/NAME: bytes of a stored format as they were written when it came to
/// be, so that a later build proves that it still reads and writes them.
///
/// With CLOUDULER_WRITE_GOLDEN set the file is first written with `written`. Do that for a format
/// that is new, never to make a test of an old one pass.
inline std::string golden(const std::string& name, std::string_view written);

/// The same of a format that is written no more in this shape, but read for ever.
inline std::string kept_golden(const std::string& name) {
  const std::string path = source_dir() + "/tests/golden/" + name;
  std::ifstream file(path, std::ios::binary);
  EXPECT_TRUE(file.good()) << path << " cannot be read";
  return std::string(std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>());
}

inline std::string golden(const std::string& name, std::string_view written) {
  if (std::getenv("CLOUDULER_WRITE_GOLDEN") != nullptr) {
    const std::string path = source_dir() + "/tests/golden/" + name;
    std::ofstream(path, std::ios::binary) << written;
  }
  return kept_golden(name);
}

}  // namespace tests
