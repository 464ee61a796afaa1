#pragma once

#include "containers/model/compose/compose.h"

namespace container::compose {

/// Makes `parsed.spec` follow docker compose where earlier releases read a file differently. A
/// deploy calls it for a stack with StackSpec::has_compose_defaults. It reads the modes of config
/// and secret files through `files`.
void apply_compose_defaults(const Files& files, ParsedStack& parsed);

}  // namespace container::compose
