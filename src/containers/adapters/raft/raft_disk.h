#pragma once

#include <cstdint>
#include <string>

#include "base/core/ids.h"
#include "base/core/result.h"
#include "containers/adapters/raft/kept_log.h"
#include "containers/adapters/raft/raft_library.h"

namespace adapters {

/// The library's own storage in a directory, without its connections. Belongs to the loop's thread.
class RaftDisk {
 public:
  RaftDisk(uv_loop_t& loop, const std::string& directory, std::size_t segment_bytes);
  RaftDisk(const RaftDisk&) = delete;
  RaftDisk& operator=(const RaftDisk&) = delete;
  /// After its `close` has called back, or without `init`.
  ~RaftDisk();

  raft_io& io() { return io_; }

  // Of a directory that nobody uses. They block.

  /// What is stored before anything happened: a group of which `node` is the only member.
  static core::Result<void> bootstrap(const std::string& directory, core::NodeId node,
                                      const std::string& address);

  /// The same, with a snapshot that holds `content`.
  static core::Result<void> bootstrap_from(const std::string& directory, core::NodeId node,
                                           const std::string& address, std::string content);

  /// Hands out what is stored: the snapshot's content, if there is one, then all commands behind
  /// it, also those of which only the others knew whether they are committed. Returns the newest
  /// entry's term. An error of either ends it.
  static core::Result<std::uint64_t> read(const std::string& directory, core::NodeId node,
                                          const TakeStored& snapshot, const TakeStored& command);

 private:
  raft_uv_transport no_transport_{};
  raft_io io_{};
};

}  // namespace adapters
