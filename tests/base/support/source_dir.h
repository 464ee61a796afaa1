#pragma once

#include <string>

namespace tests {

/// The checkout that this was built from. Not a macro, so that what a test is compiled to is the
/// same in every checkout and comes from the compiler's cache.
std::string source_dir();

}  // namespace tests
