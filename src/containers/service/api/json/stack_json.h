#pragma once

#include <string>
#include <vector>

#include "containers/model/api/stacks.h"
#include "containers/service/api/json/why.h"

namespace drivers {

/// An existing stack with its services, instances and updates, and their verdicts. The other
/// details are empty.
api::WholeStack judged_stack(const ApiMoment& moment, Reasons& reasons, const std::string& name,
                             container::InstanceJudge& judge);

api::StackList stacks_json(const ApiMoment& moment);
/// The stack must exist, and so must the instance below.
api::Stack stack_json(const ApiMoment& moment, const std::string& name);

/// Of one stack, or of all if `stack` is empty.
api::InstanceList instances_json(const ApiMoment& moment, const std::string& stack);
api::Instance instance_json(const ApiMoment& moment, const container::InstanceKey& key);
std::vector<api::Instance> instances_on_node(const ApiMoment& moment, core::NodeId node);

}  // namespace drivers
