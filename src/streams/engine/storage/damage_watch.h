#pragma once

#include <map>
#include <set>

#include "streams/engine/context.h"

namespace drivers {

/// The damaged objects that still hold live records.
std::set<core::ObjectId> damaged_objects(const EngineContext& context);

/// Logs each damaged data object once, and rereads it now and then to notice a repair.
class DamageWatch {
 public:
  explicit DamageWatch(EngineContext& context) : context_(context) {}

  ports::Task<void> pass();

 private:
  void forget_unneeded();
  void report_new();
  ports::Task<void> recheck_some();
  ports::Task<void> resume(core::ObjectId object);

  EngineContext& context_;
  std::map<core::ObjectId, core::Time> reported_;  // With the time of the next check.
};

}  // namespace drivers
