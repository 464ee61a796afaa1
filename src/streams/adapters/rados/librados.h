#pragma once

#include <cstddef>
#include <cstdint>
#include <ctime>

#include "base/core/result.h"

namespace adapters {

/// The functions of librados's C interface that RadosStore uses, without their prefix `rados_`.
/// They are declared here so that the build needs no Ceph. A negative result is an errno.
struct Librados {
  using Cluster = struct RadosCluster*;
  using Pool = struct RadosPool*;
  using Listing = struct RadosListing*;
  using Write = struct RadosWrite*;

  static constexpr int kExclusive = 1;
  static constexpr int kIdempotent = 0;
  /// The comparison holds if the given value is at least the stored one.
  static constexpr std::uint8_t kAtLeast = 4;
  /// In a full pool, a write fails instead of waiting, unless it needs no more space.
  static constexpr int kTryIfFull = 64;

  int (*create)(Cluster*, const char* user);
  int (*conf_read_file)(Cluster, const char* path);
  int (*conf_set)(Cluster, const char* option, const char* value);
  int (*connect)(Cluster);
  void (*shutdown)(Cluster);
  int (*ioctx_create)(Cluster, const char* pool, Pool*);
  void (*ioctx_destroy)(Pool);

  int (*read)(Pool, const char* name, char* buffer, std::size_t length, std::uint64_t position);
  int (*stat)(Pool, const char* name, std::uint64_t* size, std::time_t* modified);
  int (*nobjects_list_open)(Pool, Listing*);
  int (*nobjects_list_next)(Listing, const char** name, const char** key, const char** space);
  void (*nobjects_list_close)(Listing);

  Write (*create_write_op)();
  void (*release_write_op)(Write);
  void (*write_op_create)(Write, int exclusive, const char* category);
  void (*write_op_cmpxattr)(Write, const char* attribute, std::uint8_t comparison,
                            const char* value, std::size_t length);
  void (*write_op_setxattr)(Write, const char* attribute, const char* value, std::size_t length);
  void (*write_op_write)(Write, const char* bytes, std::size_t length, std::uint64_t position);
  void (*write_op_truncate)(Write, std::uint64_t size);
  void (*write_op_remove)(Write);
  int (*write_op_operate)(Write, Pool, const char* name, std::time_t* modified, int flags);
};

/// Loads the library once. invalid: it is not installed.
const core::Result<Librados>& load_librados();

}  // namespace adapters
