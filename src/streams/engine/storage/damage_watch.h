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
  struct Reported {
    core::Time next_check{};
    std::uint64_t live_bytes = 0;  // Falls when a repair moves extents to another object.
  };

  ports::Task<void> examine_suspect();
  void forget_unneeded();
  void report_new();
  ports::Task<void> recheck_some();
  ports::Task<void> reload_producers();

  EngineContext& context_;
  std::map<core::ObjectId, Reported> reported_;
  bool has_repair_ = false;  // Since the last complete reload_producers().
};

}  // namespace drivers
