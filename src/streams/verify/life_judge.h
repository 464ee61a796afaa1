#pragma once

#include <optional>
#include <string>
#include <vector>

#include "streams/verify/history.h"
#include "streams/verify/judge.h"

namespace app::verify {

/// Whether there is an order of the calls, each carried out at one moment between its call and its
/// reply, in which a server that keeps its promises gives all these replies. A call without a reply
/// may be carried out at any later moment or never. None: there is one. Else the first reply that
/// fits no order; what comes after it is not judged.
std::optional<Finding> judge_life(const std::string& name, const History& history,
                                  Recovery recovery = Recovery::none);

}  // namespace app::verify
