#include "containers/adapters/raft/raft_disk.h"

#include <fmt/format.h>
#include <lz4frame.h>

#include <utility>

#include "base/core/check.h"

namespace adapters {
namespace {

constexpr std::size_t kSegmentBytes = std::size_t{1} << 20;

// The library retries without end, and without a report, when it cannot create a file.
constexpr std::uint64_t kLongestWriteMs = 60'000;

/// Runs `use` with the directory open, on a loop of its own.
template <class Use>
auto with_disk(const std::string& directory, core::NodeId node, const Use& use) {
  uv_loop_t loop{};
  CHECK(uv_loop_init(&loop) == 0);
  std::optional<RaftDisk> disk(std::in_place, loop, directory, node, kSegmentBytes);
  auto result = use(loop, *disk);
  disk->close([] {});
  uv_run(&loop, UV_RUN_DEFAULT);
  disk.reset();
  CHECK(uv_loop_close(&loop) == 0);
  return result;
}

/// The library stores a snapshot without a checksum, and reads LZ4 frames, which have one.
std::string lz4_frame_of(std::string_view bytes) {
  LZ4F_preferences_t preferences{};
  preferences.frameInfo.contentSize = bytes.size();  // The library allocates by it.
  preferences.frameInfo.contentChecksumFlag = LZ4F_contentChecksumEnabled;
  std::string frame(LZ4F_compressFrameBound(bytes.size(), &preferences), '\0');
  const std::size_t size =
      LZ4F_compressFrame(frame.data(), frame.size(), bytes.data(), bytes.size(), &preferences);
  CHECK(LZ4F_isError(size) == 0);
  frame.resize(size);
  return frame;
}

/// Copies what the library has loaded, and frees it.
std::vector<RaftEntry> take_loaded(raft_entry* entries, std::size_t count) {
  std::vector<RaftEntry> taken;
  for (std::size_t i = 0; i < count; ++i) {
    taken.push_back(copy_of(entries[i]));
    const bool ends_batch = i + 1 == count || entries[i + 1].batch != entries[i].batch;
    if (ends_batch) raft_free(entries[i].batch);
  }
  raft_free(entries);
  return taken;
}

RaftSnapshot take_loaded(raft_snapshot* snapshot) {
  RaftSnapshot taken{{snapshot->index,
                      snapshot->term,
                      {snapshot->configuration_index, servers_of(snapshot->configuration)}},
                     std::string(view_of(snapshot->bufs[0]))};
  raft_configuration_close(&snapshot->configuration);
  raft_free(snapshot->bufs[0].base);
  raft_free(snapshot->bufs);
  raft_free(snapshot);
  return taken;
}

}  // namespace

RaftDisk::RaftDisk(uv_loop_t& loop, const std::string& directory, core::NodeId node,
                   std::size_t segment_bytes)
    : directory_(directory), node_(node), change_(directory) {
  no_transport_.version = 1;
  no_transport_.init = [](raft_uv_transport*, raft_id, const char*) { return 0; };
  no_transport_.listen = [](raft_uv_transport*, raft_uv_accept_cb) { return 0; };
  no_transport_.connect = [](raft_uv_transport*, raft_uv_connect*, raft_id, const char*,
                             raft_uv_connect_cb) { return int{RAFT_NOCONNECTION}; };
  no_transport_.close = [](raft_uv_transport* self, raft_uv_transport_close_cb done) {
    done(self);
  };
  const int status = raft_uv_init(&io_, &loop, directory.c_str(), &no_transport_);
  CHECK(status == 0);  // Only for a path that is too long, which `open` refuses.
  io_.owner = this;
  raft_uv_set_segment_size(&io_, segment_bytes);
  // It would move away what it cannot read, entries that were promised included.
  raft_uv_set_auto_recovery(&io_, false);
  CHECK(uv_timer_init(&loop, &timer_) == 0);
  timer_.data = this;
}

RaftDisk::~RaftDisk() {
  if (write_) raft_configuration_close(&write_->snapshot.configuration);
  raft_uv_close(&io_);
}

core::Result<void> RaftDisk::checked(int status, const char* what) const {
  if (status == 0) return {};
  const bool is_damaged = status == RAFT_CORRUPT || status == RAFT_MALFORMED;
  return core::fail(
      is_damaged ? core::Errc::corrupt : core::Errc::unavailable,
      fmt::format("cannot {} in {}: {} ({})", what, directory_, io_.errmsg, raft_strerror(status)));
}

core::Result<void> RaftDisk::open() {
  if (is_open_) return {};
  TRY_VOID(checked(io_.init(&io_, core::raw(node_), ""), "open the Raft log"));
  is_open_ = true;
  return {};
}

core::Result<StoredRaftLog> RaftDisk::load() {
  TRY_VOID(open());
  raft_term term = 0;
  raft_id voted_for = 0;
  raft_snapshot* snapshot = nullptr;
  raft_index first_index = 0;
  raft_entry* entries = nullptr;
  std::size_t count = 0;
  const int status = io_.load(&io_, &term, &voted_for, &snapshot, &first_index, &entries, &count);
  TRY_VOID(checked(status, "read the Raft log"));
  StoredRaftLog stored{{term, voted_for}, std::nullopt, first_index, take_loaded(entries, count)};
  if (snapshot != nullptr) stored.snapshot = take_loaded(snapshot);

  // The library skips a damaged snapshot, and would then misnumber the entries that follow it.
  TRY(const std::uint64_t newest, newest_snapshot_index(directory_));
  if (newest != (stored.snapshot ? stored.snapshot->point.index : 0)) {
    return core::fail(
        core::Errc::corrupt,
        fmt::format("cannot read the Raft log in {}: the snapshot at entry {} is corrupt",
                    directory_, newest));
  }
  term_ = term;
  next_index_ = first_index + count;
  return stored;
}

void RaftDisk::start(unsigned interval_ms, std::function<void()> tick) {
  interval_ms_ = interval_ms;
  tick_ = std::move(tick);
  const auto on_tick = [](raft_io* io) {
    RaftDisk& self = *static_cast<Io*>(io)->owner;
    self.watch_write();
    if (!self.closed_) self.tick_();
  };
  // It could fail only in the transport's `listen`.
  CHECK(io_.start(&io_, interval_ms, on_tick, [](raft_io*, raft_message*) {}) == 0);
}

core::Result<void> RaftDisk::store_vote(RaftVote vote) {
  if (std::exchange(term_, vote.term) != vote.term) {  // This clears the vote.
    TRY_VOID(checked(io_.set_term(&io_, vote.term), "store the term"));
  }
  if (vote.voted_for == 0) return {};
  return checked(io_.set_vote(&io_, vote.voted_for), "store the vote");
}

// ---- writes ----------------------------------------------------------------------------------

RaftDisk::Write& RaftDisk::begin_write(const char* what, Done done) {
  CHECK(!write_);
  io_.errmsg[0] = '\0';
  Write& write = write_.emplace(Write{});
  write.what = what;
  write.done = std::move(done);
  write.append.data = this;
  write.put.data = this;
  return write;
}

void RaftDisk::write_entries(std::uint64_t first_index, std::vector<RaftEntry> entries, Done done) {
  begin_write("write to the Raft log", std::move(done)).entries = std::move(entries);
  if (const auto submitted = submit_entries(first_index); !submitted) end_write(submitted);
}

core::Result<void> RaftDisk::submit_entries(std::uint64_t first_index) {
  Write& write = *write_;
  if (first_index < next_index_) {  // The library writes the entries after the truncation.
    write.is_change = true;
    TRY_VOID(change_.begin_truncation(first_index));
    TRY_VOID(checked(io_.truncate(&io_, first_index), "truncate the Raft log"));
  }
  next_index_ = first_index + write.entries.size();
  for (const RaftEntry& entry : write.entries)
    write.library_entries.push_back(library_entry(entry));
  const auto on_written = [](raft_io_append* request, int status) {
    RaftDisk& self = *static_cast<RaftDisk*>(request->data);
    self.end_write(self.checked(status, "write to the Raft log"));
  };
  return checked(io_.append(&io_, &write.append, write.library_entries.data(),
                            static_cast<unsigned>(write.entries.size()), on_written),
                 write.what);
}

void RaftDisk::write_snapshot(RaftSnapshot snapshot, unsigned kept, Done done) {
  begin_write("store a snapshot", std::move(done)).bytes = lz4_frame_of(snapshot.bytes);
  if (const auto submitted = submit_snapshot(snapshot.point, kept); !submitted) {
    end_write(submitted);
  }
}

core::Result<void> RaftDisk::submit_snapshot(const SnapshotPoint& point, unsigned kept) {
  Write& write = *write_;
  if (kept == 0) {
    write.is_change = true;
    TRY_VOID(change_.begin_installation(point.index));
    next_index_ = point.index + 1;
  }
  write.buffer = buffer_over(write.bytes);
  write.snapshot = {point.index,
                    point.term,
                    library_configuration(point.configuration.servers),
                    point.configuration.index,
                    &write.buffer,
                    1};
  const auto on_written = [](raft_io_snapshot_put* request, int status) {
    RaftDisk& self = *static_cast<RaftDisk*>(request->data);
    self.end_write(self.checked(status, "store a snapshot"));
  };
  return checked(io_.snapshot_put(&io_, kept, &write.put, &write.snapshot, on_written), write.what);
}

/// The library retries a failed write and does not report it. After such an error the content of
/// the file is unknown, so the member has to stop. Counts ticks: a paused process has not waited.
void RaftDisk::watch_write() {
  if (!write_ || write_->result) return;
  write_->waited_ms += interval_ms_;
  if (io_.errmsg[0] != '\0') return end_write(checked(RAFT_IOERR, write_->what));
  if (write_->waited_ms < kLongestWriteMs) return;
  end_write(core::fail(core::Errc::unavailable,
                       fmt::format("cannot {} in {}: the write has not finished after {} s. Check "
                                   "that the disk works and has free space",
                                   write_->what, directory_, kLongestWriteMs / 1000)));
}

/// The library is still busy with the write when it calls back, and must not get the next one.
void RaftDisk::end_write(core::Result<void> result) {
  if (write_->result) return;  // It was given up, and the library has ended it now.
  write_->result = std::move(result);
  const auto report = [](uv_timer_t* timer) {
    static_cast<RaftDisk*>(timer->data)->report_write();
  };
  CHECK(uv_timer_start(&timer_, report, 0, 0) == 0);
}

void RaftDisk::report_write() {
  core::Result<void> result = *write_->result;
  if (result && write_->is_change) result = change_.end();
  const Done done = std::move(write_->done);
  has_failed_ = !result;
  if (!has_failed_) {  // Otherwise the library may still use the buffers.
    raft_configuration_close(&write_->snapshot.configuration);
    write_.reset();
  }
  closed_ ? close_library() : done(result);
}

/// Waits for the write in progress: the library would abandon a truncation halfway.
void RaftDisk::close(std::function<void()> closed) {
  closed_ = std::move(closed);
  if (!write_ || has_failed_) close_library();
}

void RaftDisk::close_library() {
  uv_close(reinterpret_cast<uv_handle_t*>(&timer_), [](uv_handle_t* timer) {
    RaftDisk& self = *static_cast<RaftDisk*>(timer->data);
    if (!self.is_open_) return self.closed_();
    self.io_.close(&self.io_, [](raft_io* io) { static_cast<Io*>(io)->owner->closed_(); });
  });
}

// ---- a directory that nobody uses --------------------------------------------------------------

core::Result<void> RaftDisk::bootstrap(const std::string& directory, core::NodeId node,
                                       const std::string& address,
                                       std::optional<std::string> snapshot) {
  const RaftConfiguration alone{1, {{core::raw(node), address, kRaftVoter}}};
  return with_disk(directory, node, [&](uv_loop_t& loop, RaftDisk& disk) -> core::Result<void> {
    TRY_VOID(disk.open());
    raft_configuration members = library_configuration(alone.servers);
    const int status = disk.io_.bootstrap(&disk.io_, &members);
    raft_configuration_close(&members);
    TRY_VOID(disk.checked(status, "create the Raft log"));
    if (!snapshot) return {};

    TRY_VOID(disk.load());
    constexpr unsigned kWatchIntervalMs = 100;
    disk.start(kWatchIntervalMs, [] {});
    std::optional<core::Result<void>> stored;
    disk.write_snapshot({{1, 1, alone}, std::move(*snapshot)}, 1,
                        [&stored](const core::Result<void>& result) { stored = result; });
    while (!stored) uv_run(&loop, UV_RUN_ONCE);
    return *stored;
  });
}

core::Result<StoredRaftLog> RaftDisk::read(const std::string& directory, core::NodeId node) {
  return with_disk(directory, node, [](uv_loop_t&, RaftDisk& disk) { return disk.load(); });
}

}  // namespace adapters
