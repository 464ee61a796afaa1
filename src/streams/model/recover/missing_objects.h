#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "streams/model/recover/recovery_report.h"
#include "streams/model/state/view.h"

namespace stream {

/// The sizes of the objects in a store, by name.
using ObjectSizes = std::map<std::string, std::uint64_t>;

/// The data objects that `view` needs, and that `listed` lacks or has with another size.
std::set<core::ObjectId> find_missing_objects(const View& view, const ObjectSizes& listed);

/// Adds those objects, their records and a loss with the remedies to the report.
void report_missing_objects(const View& view, const std::set<core::ObjectId>& missing,
                            RecoveryReport& report);

/// Whether the report has a loss besides that of missing objects, which rewinds no stream.
bool has_other_losses(const RecoveryReport& report);

}  // namespace stream
