#pragma once

#include <string>
#include <string_view>

#include "base/core/result.h"
#include "containers/model/spec/service_spec.h"

namespace container::compose {

struct ShellWords {
  Words words;
  std::string ended_by;  // `&&`, `|`, `>`...: compose drops this and all that follows.
};

/// The words of a command line as compose splits it: quotes and backslashes count, but there is no
/// shell behind it. invalid: a quote is open, or there are parentheses.
core::Result<ShellWords> split_words(std::string_view line);

}  // namespace container::compose
