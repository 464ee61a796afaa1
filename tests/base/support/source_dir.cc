#include "tests/base/support/source_dir.h"

namespace tests {

std::string source_dir() {
  return CLOUDULER_SOURCE_DIR;
}

}  // namespace tests
