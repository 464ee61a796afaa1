#pragma once

#include "containers/model/volumes/plan/plan_draft.h"

namespace container {

/// Sets ServiceSpec::reads_remotely in the draft's spec for each reader whose constraints leave its
/// group without a node. Warns about each reader of a written drive path that is outside its group.
void mark_remote_readers(PlanDraft& draft);

}  // namespace container
