#include "containers/adapters/raft/raft_disk.h"

#include <fmt/format.h>

#include <optional>

#include "base/core/check.h"

namespace adapters {
namespace {

constexpr std::size_t kSegmentBytes = std::size_t{1} << 20;

/// Uses the directory for as long as `use` runs, which returns one of the library's statuses.
core::Result<void> with_disk(const std::string& directory, core::NodeId node, const char* what,
                             const std::function<int(uv_loop_t&, raft_io&)>& use) {
  uv_loop_t loop{};
  CHECK(uv_loop_init(&loop) == 0);
  int status = 0;
  std::string problem = "the member's number and address";
  {
    RaftDisk disk(loop, directory, kSegmentBytes);
    raft_io& io = disk.io();
    status = io.init(&io, core::raw(node), "");
    const bool is_open = status == 0;
    if (is_open) status = use(loop, io);
    if (status != 0 && io.errmsg[0] != '\0') problem = io.errmsg;
    if (is_open) io.close(&io, [](raft_io*) {});
    uv_run(&loop, UV_RUN_DEFAULT);
  }
  CHECK(uv_loop_close(&loop) == 0);
  if (status == 0) return {};
  const bool is_damaged = status == RAFT_CORRUPT || status == RAFT_MALFORMED;
  return core::fail(
      is_damaged ? core::Errc::corrupt : core::Errc::unavailable,
      fmt::format("cannot {} in {}: {} ({})", what, directory, problem, raft_strerror(status)));
}

/// A group of one voter.
class Alone {
 public:
  Alone(core::NodeId node, const std::string& address) {
    raft_configuration_init(&members_);
    status_ = raft_configuration_add(&members_, core::raw(node), address.c_str(), RAFT_VOTER);
  }
  ~Alone() { raft_configuration_close(&members_); }
  Alone(const Alone&) = delete;
  Alone& operator=(const Alone&) = delete;

  int status() const { return status_; }
  const raft_configuration& members() const { return members_; }

 private:
  raft_configuration members_{};
  int status_ = 0;
};

/// What the library loads, to be given back to it.
struct Loaded {
  raft_term term = 0;
  raft_id voted_for = 0;
  raft_snapshot* snapshot = nullptr;
  raft_index start = 0;
  raft_entry* entries = nullptr;
  std::size_t count = 0;

  Loaded() = default;
  Loaded(const Loaded&) = delete;
  Loaded& operator=(const Loaded&) = delete;
  ~Loaded() {
    const void* freed = nullptr;  // Entries that were read together share their memory.
    for (std::size_t i = 0; i < count; ++i) {
      if (entries[i].batch == freed) continue;
      freed = entries[i].batch;
      raft_free(entries[i].batch);
    }
    raft_free(entries);
    if (snapshot == nullptr) return;
    raft_configuration_close(&snapshot->configuration);
    raft_free(snapshot->bufs[0].base);
    raft_free(snapshot->bufs);
    raft_free(snapshot);
  }

  int load(raft_io& io) {
    return io.load(&io, &term, &voted_for, &snapshot, &start, &entries, &count);
  }
};

std::string_view text_of(const raft_buffer& buffer) {
  return {static_cast<const char*>(buffer.base), buffer.len};
}

}  // namespace

RaftDisk::RaftDisk(uv_loop_t& loop, const std::string& directory, std::size_t segment_bytes) {
  no_transport_.init = [](raft_uv_transport*, raft_id, const char*) { return 0; };
  no_transport_.listen = [](raft_uv_transport*, raft_uv_accept_cb) { return 0; };
  no_transport_.connect = [](raft_uv_transport*, raft_uv_connect*, raft_id, const char*,
                             raft_uv_connect_cb) { return RAFT_NOCONNECTION; };
  no_transport_.close = [](raft_uv_transport* self, raft_uv_transport_close_cb done) {
    done(self);
  };
  const int status = raft_uv_init(&io_, &loop, directory.c_str(), &no_transport_);
  CHECK(status == 0);  // Only for a path that is too long, which `open` refuses.
  raft_uv_set_segment_size(&io_, segment_bytes);
  // It would move away what it cannot read, entries that were promised included.
  raft_uv_set_auto_recovery(&io_, false);
}

RaftDisk::~RaftDisk() {
  raft_uv_close(&io_);
}

core::Result<void> RaftDisk::bootstrap(const std::string& directory, core::NodeId node,
                                       const std::string& address) {
  const Alone alone(node, address);
  return with_disk(directory, node, "begin a log", [&](uv_loop_t&, raft_io& io) {
    return alone.status() != 0 ? alone.status() : io.bootstrap(&io, &alone.members());
  });
}

core::Result<void> RaftDisk::bootstrap_from(const std::string& directory, core::NodeId node,
                                            const std::string& address, std::string content) {
  TRY_VOID(bootstrap(directory, node, address));
  const Alone alone(node, address);
  raft_buffer buffer{content.data(), content.size()};
  raft_snapshot snapshot{};
  snapshot.index = 1;  // The entry that says who the members are.
  snapshot.term = 1;
  snapshot.configuration = alone.members();
  snapshot.configuration_index = 1;
  snapshot.bufs = &buffer;
  snapshot.n_bufs = 1;
  return with_disk(directory, node, "store a snapshot", [&](uv_loop_t& loop, raft_io& io) {
    Loaded there;
    if (const int status = there.load(io); status != 0) return status;
    std::optional<int> stored;
    raft_io_snapshot_put request{};
    request.data = &stored;
    const auto done = [](raft_io_snapshot_put* ended, int status) {
      *static_cast<std::optional<int>*>(ended->data) = status;
    };
    constexpr unsigned kKeepsLog = 1;  // 0 would replace it.
    if (const int status = io.snapshot_put(&io, kKeepsLog, &request, &snapshot, done);
        status != 0) {
      return status;
    }
    while (!stored) uv_run(&loop, UV_RUN_ONCE);
    return *stored;
  });
}

core::Result<std::uint64_t> RaftDisk::read(const std::string& directory, core::NodeId node,
                                           const TakeStored& snapshot, const TakeStored& command) {
  Loaded there;
  TRY_VOID(with_disk(directory, node, "read the log",
                     [&](uv_loop_t&, raft_io& io) { return there.load(io); }));
  std::uint64_t term = 0;
  if (there.snapshot != nullptr) {
    term = there.snapshot->term;
    TRY_VOID(snapshot(text_of(there.snapshot->bufs[0])));
  }
  for (std::size_t i = 0; i < there.count; ++i) {
    const raft_entry& entry = there.entries[i];
    term = entry.term;
    const bool is_in_snapshot =
        there.snapshot != nullptr && there.start + i <= there.snapshot->index;
    if (entry.type != RAFT_COMMAND || is_in_snapshot) continue;
    TRY_VOID(command(text_of(entry.buf)));
  }
  return term;
}

}  // namespace adapters
