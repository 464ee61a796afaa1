#pragma once

#include <string_view>

#include "base/core/result.h"
#include "containers/model/compose/syntax/interpolate.h"
#include "containers/model/spec/service_spec.h"

namespace container::compose {

/// Adds what a file of `NAME=value` lines says to `into`, as compose reads .env and env_file: with
/// quotes, `#` comments, `export`, and variables taken from `outer` first and then from the file
/// itself. A name alone is taken from `outer`, if it is there. Returns how many bytes they have.
/// invalid: names the line. limit: more than kMostExpanded.
core::Result<std::size_t> read_env_file(std::string_view text, const Interpolation& outer,
                                        Texts& into);

}  // namespace container::compose
