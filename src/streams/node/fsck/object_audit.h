#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "streams/model/object/index.h"
#include "streams/model/state/view.h"
#include "streams/node/fsck/findings.h"

namespace drivers {

// What is damage in a data object, beyond what its own decoders refuse. Pure.

/// What the command log says that one stream has in an object.
struct ExpectedRun {
  core::StreamId stream{};
  std::string name;
  stream::Extent extent;
};

/// All runs of committed objects, except for abandoned ones.
using ExpectedRuns = std::map<core::ObjectId, std::vector<ExpectedRun>>;
ExpectedRuns expected_runs(const stream::View& view);

std::vector<std::string> names_of(const std::vector<ExpectedRun>& runs);

/// Runs that the object's index does not have as the command log says.
std::vector<Finding> check_runs(const stream::DataObject& object, const stream::ObjectIndex& index,
                                const std::vector<ExpectedRun>& runs);

/// What is wrong with the batches of a block whose checksum held; empty: nothing.
std::string broken_batches(const stream::BlockInfo& block, std::string_view bytes);

}  // namespace drivers
