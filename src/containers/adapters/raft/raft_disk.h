#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/core/ids.h"
#include "base/core/result.h"
#include "containers/adapters/raft/raft_directory.h"
#include "containers/adapters/raft/raft_library.h"
#include "containers/adapters/raft/replica/raft_storage.h"

namespace adapters {

/// The library's own storage in a directory, without its connections. Belongs to the loop's thread.
class RaftDisk final : public RaftStorage {
 public:
  RaftDisk(uv_loop_t& loop, const std::string& directory, core::NodeId node,
           std::size_t segment_bytes);
  /// After its `close` has called back.
  ~RaftDisk() override;

  core::Result<StoredRaftLog> load() override;
  void start(unsigned interval_ms, std::function<void()> tick) override;
  std::uint64_t now_ms() const override { return uv_now(timer_.loop); }
  core::Result<void> store_vote(RaftVote vote) override;
  void write_entries(std::uint64_t first_index, std::vector<RaftEntry> entries, Done done) override;
  void write_snapshot(RaftSnapshot snapshot, unsigned kept, Done done) override;
  void close(std::function<void()> closed) override;

  // Of a directory that nobody uses. They block.

  /// Stores a group of which `node` is the only member. With `snapshot`, its log begins with a
  /// snapshot that has this content.
  static core::Result<void> bootstrap(const std::string& directory, core::NodeId node,
                                      const std::string& address,
                                      std::optional<std::string> snapshot = std::nullopt);

  static core::Result<StoredRaftLog> read(const std::string& directory, core::NodeId node);

 private:
  /// The library takes a `data` that is set for its legacy state, so callbacks find us this way.
  struct Io : raft_io {
    RaftDisk* owner = nullptr;
  };

  /// The write in progress. The library reads these buffers until it calls back.
  struct Write {
    const char* what = nullptr;
    Done done;
    bool is_change = false;  // Noted in LogChange.
    std::uint64_t waited_ms = 0;
    std::optional<core::Result<void>> result;

    std::vector<RaftEntry> entries;
    std::vector<raft_entry> library_entries;
    raft_io_append append{};

    std::string bytes;
    raft_buffer buffer{};
    raft_snapshot snapshot{};
    raft_io_snapshot_put put{};
  };

  core::Result<void> open();
  core::Result<void> checked(int status, const char* what) const;
  Write& begin_write(const char* what, Done done);
  core::Result<void> submit_entries(std::uint64_t first_index);
  core::Result<void> submit_snapshot(const SnapshotPoint& point, unsigned kept);
  void end_write(core::Result<void> result);
  void report_write();
  void watch_write();
  void close_library();

  const std::string directory_;
  const core::NodeId node_;
  LogChange change_;
  raft_uv_transport no_transport_{};
  Io io_{};
  uv_timer_t timer_{};  // Reports a write outside of the library's callback.

  bool is_open_ = false;
  std::uint64_t term_ = 0;
  std::uint64_t next_index_ = 1;
  unsigned interval_ms_ = 0;
  std::function<void()> tick_;
  std::optional<Write> write_;
  bool has_failed_ = false;
  std::function<void()> closed_;
};

}  // namespace adapters
