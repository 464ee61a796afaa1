#include "sim/containers/memory_disk.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/core/check.h"

namespace sim {

using adapters::RaftEntry;
using adapters::RaftServer;

namespace {

std::string bytes_of(const raft_buffer& buffer) {
  return std::string(static_cast<const char*>(buffer.base), buffer.len);
}

raft_buffer buffer_of(const std::string& bytes) {
  raft_buffer buffer{raft_malloc(bytes.size() + 1), bytes.size()};
  std::memcpy(buffer.base, bytes.data(), bytes.size());
  return buffer;
}

raft_configuration to_library(const std::vector<RaftServer>& servers) {
  raft_configuration members;
  raft_configuration_init(&members);
  for (const RaftServer& server : servers) {
    CHECK(raft_configuration_add(&members, server.id, server.address.c_str(), server.role) == 0);
  }
  return members;
}

}  // namespace

MemoryDisk::MemoryDisk(std::function<std::uint64_t()> now_ms, std::function<void()> busy)
    : now_ms_(std::move(now_ms)), busy_(std::move(busy)) {
  connect();
}

void MemoryDisk::connect() {
  io_.version = 1;
  io_.impl = this;
  io_.init = [](raft_io*, raft_id, const char*) { return 0; };
  io_.load = [](raft_io* io, raft_term* term, raft_id* vote, raft_snapshot** snapshot,
                raft_index* start, raft_entry** entries, std::size_t* count) {
    return of(io).load(term, vote, snapshot, start, entries, count);
  };
  io_.start = [](raft_io* io, unsigned, raft_io_tick_cb on_tick, raft_io_recv_cb) {
    of(io).tick_ = on_tick;
    return 0;
  };
  io_.set_term = [](raft_io* io, raft_term term) {
    of(io).term_ = term;
    of(io).vote_ = 0;
    return 0;
  };
  io_.set_vote = [](raft_io* io, raft_id vote) {
    of(io).vote_ = vote;
    return 0;
  };
  io_.append = [](raft_io* io, raft_io_append* request, const raft_entry* entries, unsigned count,
                  raft_io_append_cb done) {
    std::vector<RaftEntry> taken;
    for (unsigned i = 0; i < count; ++i) {
      taken.push_back(
          {entries[i].term, static_cast<std::uint8_t>(entries[i].type), bytes_of(entries[i].buf)});
    }
    MemoryDisk& self = of(io);
    const std::uint64_t first = std::exchange(self.next_, self.next_ + count);
    self.enqueue([&self, first, taken = std::move(taken)] { self.append(first, taken); },
                 [request, done](int status) { done(request, status); });
    return 0;
  };
  io_.truncate = [](raft_io* io, raft_index index) {
    MemoryDisk& self = of(io);
    self.next_ = index;
    self.enqueue([&self, index] { self.truncate(index); }, nullptr);
    return 0;
  };
  io_.snapshot_put = [](raft_io* io, unsigned trailing, raft_io_snapshot_put* request,
                        const raft_snapshot* snapshot, raft_io_snapshot_put_cb done) {
    Snapshot taken{snapshot->index, snapshot->term, snapshot->configuration_index, {}, {}};
    for (unsigned i = 0; i < snapshot->configuration.n; ++i) {
      const raft_server& server = snapshot->configuration.servers[i];
      taken.servers.push_back({server.id, server.address, static_cast<std::uint8_t>(server.role)});
    }
    for (unsigned i = 0; i < snapshot->n_bufs; ++i) taken.bytes += bytes_of(snapshot->bufs[i]);
    MemoryDisk& self = of(io);
    if (trailing == 0) self.next_ = taken.index + 1;
    self.enqueue([&self, taken = std::move(taken), trailing] { self.put(taken, trailing); },
                 [request, done](int status) { done(request, status); });
    return 0;
  };
  io_.snapshot_get = [](raft_io* io, raft_io_snapshot_get* request, raft_io_snapshot_get_cb done) {
    MemoryDisk& self = of(io);
    self.enqueue(nullptr, [&self, request, done](int) {
      done(request, self.to_library(*self.snapshot_), 0);
    });
    return 0;
  };
  io_.time = [](raft_io* io) { return raft_time{of(io).now_ms_()}; };
  io_.close = [](raft_io* io, raft_io_close_cb done) {
    MemoryDisk& self = of(io);
    self.tick_ = nullptr;
    for (const Request& request : std::exchange(self.requests_, {})) {
      if (request.answer) request.answer(RAFT_CANCELED);
    }
    done(io);
  };
}

void MemoryDisk::bootstrap(const std::vector<RaftServer>& members) {
  raft_configuration configuration = sim::to_library(members);
  raft_buffer encoded{};
  CHECK(raft_configuration_encode(&configuration, &encoded) == 0);
  entries_.push_back({1, RAFT_CHANGE, bytes_of(encoded)});
  term_ = 1;
  raft_free(encoded.base);
  raft_configuration_close(&configuration);
}

void MemoryDisk::bootstrap_from(const std::vector<RaftServer>& members, std::string content) {
  bootstrap(members);
  snapshot_ = {.index = 1,
               .term = 1,
               .configuration_index = 1,
               .servers = members,
               .bytes = std::move(content)};
}

void MemoryDisk::enqueue(std::function<void()> write, std::function<void(int)> answer) {
  requests_.push_back({std::move(write), std::move(answer)});
  busy_();
}

void MemoryDisk::finish_one() {
  if (requests_.empty()) return;
  const Request request = std::move(requests_.front());
  requests_.pop_front();
  if (fails && request.write && request.answer) {
    fails = false;
    crash(0);  // What follows would lie after a gap.
    return request.answer(RAFT_IOERR);
  }
  if (request.write) request.write();
  if (request.answer) request.answer(0);
}

void MemoryDisk::crash(std::size_t kept) {
  for (Request& request : requests_) {
    if (kept > 0 && request.write) request.write();
    kept -= std::min<std::size_t>(kept, 1);
    request.write = nullptr;
  }
}

std::function<void()> MemoryDisk::copy() {
  return [this, term = term_, vote = vote_, before = before_, entries = entries_,
          snapshot = snapshot_] {
    term_ = term;
    vote_ = vote;
    before_ = before;
    entries_ = entries;
    snapshot_ = snapshot;
  };
}

core::Result<std::uint64_t> MemoryDisk::read(const adapters::TakeStored& snapshot,
                                             const adapters::TakeStored& command) const {
  const Snapshot none;
  const Snapshot& base = snapshot_ ? *snapshot_ : none;
  if (snapshot_) TRY_VOID(snapshot(base.bytes));
  std::uint64_t index = before_;
  for (const RaftEntry& entry : entries_) {
    if (++index > base.index && entry.kind == RAFT_COMMAND) TRY_VOID(command(entry.data));
  }
  return entries_.empty() ? base.term : entries_.back().term;
}

void MemoryDisk::append(std::uint64_t first, std::vector<RaftEntry> entries) {
  CHECK(first == before_ + entries_.size() + 1);
  for (RaftEntry& entry : entries) entries_.push_back(std::move(entry));
}

void MemoryDisk::truncate(std::uint64_t index) {
  CHECK(index > before_);
  entries_.resize(index - before_ - 1);
}

void MemoryDisk::put(Snapshot snapshot, std::uint64_t trailing) {
  if (trailing == 0) {
    entries_.clear();
    before_ = snapshot.index;
  }
  while (!entries_.empty() && before_ + trailing < snapshot.index) {
    entries_.pop_front();
    ++before_;
  }
  snapshot_ = std::move(snapshot);
}

raft_snapshot* MemoryDisk::to_library(const Snapshot& snapshot) const {
  auto* made = static_cast<raft_snapshot*>(raft_malloc(sizeof(raft_snapshot)));
  made->index = snapshot.index;
  made->term = snapshot.term;
  made->configuration_index = snapshot.configuration_index;
  made->configuration = sim::to_library(snapshot.servers);
  made->bufs = static_cast<raft_buffer*>(raft_malloc(sizeof(raft_buffer)));
  made->bufs[0] = buffer_of(snapshot.bytes);
  made->n_bufs = 1;
  return made;
}

int MemoryDisk::load(raft_term* term, raft_id* vote, raft_snapshot** snapshot, raft_index* start,
                     raft_entry** entries, std::size_t* count) {
  *term = term_;
  *vote = vote_;
  *snapshot = snapshot_ ? to_library(*snapshot_) : nullptr;
  *start = before_ + 1;
  *count = entries_.size();
  *entries = nullptr;
  next_ = before_ + entries_.size() + 1;
  if (entries_.empty()) return 0;
  *entries = static_cast<raft_entry*>(raft_malloc(entries_.size() * sizeof(raft_entry)));
  for (std::size_t i = 0; i < entries_.size(); ++i) {
    const raft_buffer data = buffer_of(entries_[i].data);
    (*entries)[i] = {entries_[i].term, entries_[i].kind, data, data.base};
  }
  return 0;
}

}  // namespace sim
