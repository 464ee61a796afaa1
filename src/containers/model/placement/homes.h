#pragma once

#include <map>
#include <string>
#include <vector>

#include "containers/model/state/state.h"

namespace container {

// Nothing starts on an empty volume in silence (rule Q13), also if its service has another name
// than the one that filled it.

/// The homes that instances get when `spec` is deployed, since others have data of theirs there: in
/// a volume of the same name, or in a path of the same stack. None where the service's constraints
/// exclude that node: then its owner has said where it belongs.
std::map<InstanceKey, core::NodeId> inherited_homes(const State& state, const std::string& stack,
                                                    const StackSpec& spec);

/// For whoever deploys `spec`: services begin with empty volumes, while others of that stack, which
/// are gone and of which nobody knows the volumes any more, have left some. A sentence each.
std::vector<std::string> home_warnings(const State& state, const std::string& stack,
                                       const StackSpec& spec);

}  // namespace container
