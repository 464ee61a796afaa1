#include "streams/cli/server/format1_start.h"

#include "base/adapters/files/file.h"
#include "streams/cli/server/object_stores.h"
#include "streams/format1/conversion.h"

namespace app {

core::Result<void> convert_format1(const ServeOptions& options, core::Random& random,
                                   core::WallMs now_ms) {
  const std::string& wal = options.wal.path;
  return format1::convert_if_needed(
      {.stores = {.meta = options.meta.path,
                  .objects = options.storage_path,
                  .wal = wal,
                  .is_wal_chain = options.wal.kind == WalKind::chain,
                  .is_local = !is_s3(options.storage_path) && is_path(wal)},
       .node = options.node_id,
       .label = options.cluster_id,
       .format_level = options.newest_format,
       .identity = {random.next() | 1, random.next()},
       .objects_id = {random.next() | 1, random.next()},
       .wal_id = {random.next() | 1, random.next()},
       .now_ms = now_ms});
}

bool has_unfinished_conversion(const ServeOptions& options) {
  return adapters::exists(options.meta.path + ".conversion").value_or(false);
}

}  // namespace app
