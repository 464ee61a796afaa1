// Linked into the program under ThreadSanitizer.
//
// libuv closes libraft's files with a raw system call, which the sanitizer does not see. It does
// not see memfd_create or pidfd_open either. If one of those reuses the descriptor, the sanitizer
// reports a race with libraft's thread. A suppression would also hide real races on descriptors.

#include <unistd.h>
#include <uv.h>

#include <cerrno>

#include "base/core/check.h"

extern "C" int uv_fs_close(uv_loop_t* /*loop*/, uv_fs_t* req, uv_file file, uv_fs_cb cb) {
  CHECK(cb == nullptr);  // libraft closes synchronously.
  *req = {};
  req->result = ::close(file) == 0 ? 0 : -errno;
  return static_cast<int>(req->result);
}
