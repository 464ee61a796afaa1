#pragma once

#include <string>

#include "containers/model/spec/service_spec.h"

namespace container {

/// A stack as lines for people, and for comparing two: what has its default is left out.
std::string text_of(const StackSpec& stack);

}  // namespace container
