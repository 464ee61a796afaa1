#pragma once

#include "base/core/result.h"
#include "containers/model/secret/secret_box.h"
#include "containers/model/state/backup_row.h"
#include "containers/service/api/json/view_json.h"

namespace drivers {

/// The body of `PUT /v1/backup` as the place that it names, its credential sealed. One that is left
/// out stays as it is in `present`, if the URL is the same: nobody can have it sent to another
/// host.
core::Result<container::BackupPlace> read_backup_request(const ApiJson& asked,
                                                         const container::BackupPlace& present,
                                                         const container::SecretBox& secrets);

}  // namespace drivers
