#pragma once

#include "containers/model/compose/syntax/node.h"
#include "containers/model/compose/syntax/place.h"

namespace container::compose {

/// Adds the variables of `.env`, or of StackSettings::env_files, to `reading.variables`.
/// Variables that are already set keep their values.
void load_env_files(Reading& reading);

/// Resolves the first compose file into the tree of the whole project: substitutes variables,
/// applies `include` and `extends`, and merges StackSettings::override_files. Returns false if
/// the tree is incomplete; the errors are then in `reading`.
bool load_project(Node& root, Reading& reading);

}  // namespace container::compose
