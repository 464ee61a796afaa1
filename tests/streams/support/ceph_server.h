#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

#include "streams/adapters/rados/rados_url.h"
#include "tests/base/support/scratch.h"

namespace tests {

/// The Ceph of small_ceph.sh. It takes seconds to start, so all tests with `Rados` in their name
/// run in one process and share it.
class CephServer {
 public:
  CephServer(const CephServer&) = delete;
  CephServer& operator=(const CephServer&) = delete;
  ~CephServer();

  static CephServer& shared();

  /// Deletes all objects of the pool `wal`, and returns its URL.
  adapters::RadosUrl empty_pool();

  /// Runs `ceph` or `rados` as the administrator, and returns the output.
  std::string run(std::vector<std::string> command) const;

  void signal_osd(int signal) const;

 private:
  CephServer();

  Scratch root_;
  pid_t process_ = -1;
};

}  // namespace tests
