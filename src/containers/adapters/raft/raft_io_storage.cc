#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <span>
#include <utility>

#include "base/core/check.h"
#include "containers/adapters/raft/raft_io.h"

namespace adapters {
namespace {

/// Entries that were loaded lie in a copy of their whole file, the room for more included, and keep
/// all of it. Those that share memory go on to share less.
void shrink(std::span<raft_entry> entries) {
  for (auto first = entries.begin(); first != entries.end();) {
    void* const file = first->batch;
    std::size_t bytes = 1;  // Never nothing.
    auto end = first;
    for (; end != entries.end() && end->batch == file; ++end) bytes += end->buf.len;
    char* const batch = static_cast<char*>(raft_malloc(bytes));
    CHECK(batch != nullptr);
    for (char* at = batch; first != end; ++first) {
      const char* const data = static_cast<char*>(std::exchange(first->buf.base, at));
      at = std::copy_n(data, first->buf.len, at);
      first->batch = batch;
    }
    raft_free(file);
  }
}

}  // namespace

// The storage half of RaftIo.

void RaftIo::connect_storage() {
  io_.load = [](raft_io* io, raft_term* term, raft_id* voted_for, raft_snapshot** snapshot,
                raft_index* start, raft_entry** entries, std::size_t* count) {
    raft_io& disk = of(io).disk_;
    const int status = disk.load(&disk, term, voted_for, snapshot, start, entries, count);
    if (status == 0) shrink({*entries, *count});
    std::memcpy(io->errmsg, disk.errmsg, sizeof io->errmsg);
    return status;
  };
  io_.bootstrap = [](raft_io* io, const raft_configuration* members) {
    return of(io).disk_.bootstrap(&of(io).disk_, members);
  };
  io_.recover = [](raft_io* io, const raft_configuration* members) {
    return of(io).disk_.recover(&of(io).disk_, members);
  };
  io_.set_term = [](raft_io* io, raft_term term) {
    RaftIo& self = of(io);
    return self.checked(self.disk_.set_term(&self.disk_, term), "store the term");
  };
  io_.set_vote = [](raft_io* io, raft_id node) {
    RaftIo& self = of(io);
    return self.checked(self.disk_.set_vote(&self.disk_, node), "store the vote");
  };
  io_.append = [](raft_io* io, raft_io_append* request, const raft_entry* entries, unsigned count,
                  raft_io_append_cb done) {
    request->cb = done;
    return of(io).append(request, entries, count);
  };
  io_.truncate = [](raft_io* io, raft_index index) { return of(io).truncate(index); };
  io_.snapshot_put = [](raft_io* io, unsigned trailing, raft_io_snapshot_put* request,
                        const raft_snapshot* snapshot, raft_io_snapshot_put_cb done) {
    request->cb = done;
    return of(io).put_snapshot(trailing, request, snapshot);
  };
  io_.snapshot_get = [](raft_io* io, raft_io_snapshot_get* request, raft_io_snapshot_get_cb done) {
    request->cb = done;
    return of(io).get_snapshot(request);
  };
}

/// After an error of the disk it is not known what is on it, and the library would go on. A full
/// disk is such an error, too.
int RaftIo::checked(int status, const char* what) {
  if (status != 0) {
    die(fmt::format("cannot {}: {} ({})", what, disk_.errmsg, raft_strerror(status)));
  }
  return status;
}

int RaftIo::append(raft_io_append* request, const raft_entry* entries, unsigned count) {
  if (appends_.empty()) written_at_ = disk_.time(&disk_);
  Append& append = appends_.emplace_back();
  append.theirs = request;
  append.io = this;
  append.request.data = &append;
  const int status =
      disk_.append(&disk_, &append.request, entries, count, [](raft_io_append* ended, int result) {
        auto& own = *static_cast<Append*>(ended->data);
        own.io->appended(own, result);
      });
  checked(status, "write to the log");
  return 0;
}

void RaftIo::appended(Append& append, int status) {
  written_at_ = disk_.time(&disk_);
  // Entries follow a truncation at once, and are written after it.
  if (status == 0 && is_changing_) end_change();
  if (!is_closing_) {
    checked(status, "write to the log");  // The library would lead on after a failed one.
    if (is_ending_) die("a change of members that was never agreed on was taken back; start again");
  }
  if (!is_dead_ && status == 0) {  // Otherwise the library hears of it in `finish_close`.
    raft_io_append* theirs = append.theirs;
    appends_.remove_if([&append](const Append& other) { return &other == &append; });
    theirs->cb(theirs, status);
    settle();
  }
  if (waits_to_close_) close_disk();
}

int RaftIo::truncate(std::uint64_t index) {
  begin_change(world_.begin_truncation(index));
  return checked(disk_.truncate(&disk_, index), "truncate the log");
}

void RaftIo::begin_change(const core::Result<void>& begun) {
  if (!begun) die(begun.error().context);
  is_changing_ = true;
}

void RaftIo::end_change() {
  is_changing_ = false;
  if (const auto ended = world_.end_change(); !ended) die(ended.error().context);
}

int RaftIo::put_snapshot(unsigned trailing, raft_io_snapshot_put* request,
                         const raft_snapshot* snapshot) {
  if (trailing == 0) {  // It comes from the leader and replaces the log.
    begin_change(world_.begin_installation(snapshot->index));
  }
  Put& put = puts_.emplace_back();
  put.theirs = request;
  put.io = this;
  put.request.data = &put;
  const int status = disk_.snapshot_put(&disk_, trailing, &put.request, snapshot,
                                        [](raft_io_snapshot_put* ended, int result) {
                                          auto& own = *static_cast<Put*>(ended->data);
                                          own.io->snapshot_put(own, result);
                                        });
  checked(status, "store a snapshot");
  return 0;
}

void RaftIo::snapshot_put(Put& put, int status) {
  if (status == 0 && is_changing_) end_change();
  if (!is_closing_) checked(status, "store a snapshot");
  if (!is_dead_ && status == 0) {
    raft_io_snapshot_put* theirs = put.theirs;
    puts_.remove_if([&put](const Put& other) { return &other == &put; });
    theirs->cb(theirs, status);
    settle();
  }
  if (waits_to_close_) close_disk();
}

int RaftIo::get_snapshot(raft_io_snapshot_get* request) {
  Get& get = gets_.emplace_back();
  get.theirs = request;
  get.io = this;
  get.request.data = &get;
  const int status = disk_.snapshot_get(
      &disk_, &get.request, [](raft_io_snapshot_get* ended, raft_snapshot* snapshot, int result) {
        auto& own = *static_cast<Get*>(ended->data);
        RaftIo& self = *own.io;
        raft_io_snapshot_get* theirs = own.theirs;
        self.gets_.remove_if([&own](const Get& other) { return &other == &own; });
        theirs->cb(theirs, snapshot, result);
        self.settle();
      });
  if (status != 0) gets_.pop_back();
  return status;
}

void RaftIo::close(raft_io_close_cb done) {
  closed_ = done;
  is_closing_ = true;
  for (raft_io_send* request : std::exchange(sent_, {})) request->cb(request, RAFT_CANCELED);
  for (const auto& [number, request] : std::exchange(snapshots_sent_, {})) {
    request->cb(request, RAFT_CANCELED);
  }
  // The disk's library frees a truncation that is under way when it is closed.
  waits_to_close_ = is_changing_ && !is_dead_;
  if (!waits_to_close_) close_disk();
}

void RaftIo::close_disk() {
  waits_to_close_ = false;
  disk_.close(&disk_, [](raft_io* disk) { static_cast<RaftIo*>(disk->data)->finish_close(); });
}

/// What was not written goes from the library's log, newest first: it does not bear another order.
void RaftIo::finish_close() {
  while (!appends_.empty()) {
    raft_io_append* theirs = appends_.back().theirs;
    appends_.pop_back();
    theirs->cb(theirs, RAFT_CANCELED);
  }
  while (!puts_.empty()) {
    raft_io_snapshot_put* theirs = puts_.back().theirs;
    puts_.pop_back();
    theirs->cb(theirs, RAFT_CANCELED);
  }
  closed_(&io_);
}

}  // namespace adapters
