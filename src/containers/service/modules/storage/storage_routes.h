#pragma once

#include <string>

#include "containers/model/api/storage.h"
#include "containers/service/api/api_call.h"

namespace drivers {

using StoragePlanTask = ports::Task<core::Result<api::StoragePlan>>;

// These check a change and record it, unless the request has `dry_run`. The keepers do the work,
// except that wiping and protecting are done on return.

StoragePlanTask add_storage_disks(ApiCall& call, bool is_init, api::NewStorageDisks request);
StoragePlanTask remove_storage_disks(ApiCall& call, api::StorageRemoval request);
StoragePlanTask replace_storage_disk(ApiCall& call, api::StorageReplacement request);
StoragePlanTask restart_storage(ApiCall& call, api::StorageRestart request);
StoragePlanTask forget_storage(ApiCall& call, api::PlainStorageChange request);
StoragePlanTask wipe_storage_disk(ApiCall& call, api::StorageWipe request);
StoragePlanTask protect_storage(ApiCall& call, api::PlainStorageChange request);

ports::Task<core::Result<api::StorageBucket>> create_storage_bucket(ApiCall& call,
                                                                    api::NewStorageBucket bucket);
ports::Task<core::Result<api::StoragePool>> create_storage_pool(ApiCall& call,
                                                                api::NewStoragePool pool);

/// The refusal of a cluster that has not run `storage init`.
std::unexpected<core::Error> no_storage();

/// Fails if the storage needs the node's machine. Returns a warning if the node has disks in it.
ports::Task<core::Result<std::string>> check_storage_without(ApiCall& call, std::string node);

/// A warning for a drain, if the storage needs the node's machine now. Otherwise empty.
ports::Task<std::string> storage_drain_warning(ApiCall& call, std::string node);

}  // namespace drivers
