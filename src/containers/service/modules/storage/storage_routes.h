#pragma once

#include <string>

#include "containers/service/api/api_call.h"

namespace drivers {

enum class StorageChange : std::uint8_t {
  init,
  add,
  remove,
  replace,
  restart,
  forget,
  wipe,
  protect
};

/// Checks a change and records it, unless the body has `dry_run`. The keepers do the work,
/// except that `wipe` and `protect` are done on return.
core::Result<ApiTask> change_storage(ApiCall& call, StorageChange change);

ApiTask create_storage_bucket(ApiCall& call);

/// Fails if the storage needs the node's machine. Returns a warning if the node has disks in it.
ports::Task<core::Result<std::string>> check_storage_without(ApiCall& call, std::string node);

/// A warning for a drain, if the storage needs the node's machine now. Otherwise empty.
ports::Task<std::string> storage_drain_warning(ApiCall& call, std::string node);

}  // namespace drivers
