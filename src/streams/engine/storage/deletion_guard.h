#pragma once

#include <map>
#include <string>

#include "streams/engine/context.h"

namespace drivers {

/// Decides whether an object that was never committed may be deleted. Such an object is normally
/// left over from an upload that failed. After a rollback of the command log it can be the only
/// copy of acknowledged records.
class DeletionGuard {
 public:
  explicit DeletionGuard(EngineContext& context) : context_(context) {}

  /// True if the object does not exist, or if each of its records was deleted or is in a committed
  /// object that exists. Otherwise the object is checked again later, and is reported once if it
  /// must still be kept then.
  ports::Task<bool> may_delete(stream::DataObject object);

 private:
  struct Kept {
    core::Time next_check{0};
    int checks = 0;
  };

  ports::Task<core::Result<std::string>> why_needed(stream::DataObject object);

  EngineContext& context_;
  std::map<std::string, Kept> kept_;  // By object name.
};

}  // namespace drivers
