#include "containers/adapters/raft/raft_io.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>

#include "base/core/check.h"

namespace adapters {
namespace {

using core::NodeId;

// A leader whose disk does not end a write for so many election timeouts leaves the lead to others.
constexpr raft_time kMostHungElections = 10;

// After a start, since a greeting may be lost.
constexpr raft_time kGreetingMs = 30'000;
constexpr raft_time kBetweenGreetingsMs = 1'000;

}  // namespace

RaftIo::RaftIo(raft_io& disk, std::uint64_t seed, RaftWorld world, std::function<void()> after)
    : disk_(disk), random_(seed), world_(std::move(world)), after_(std::move(after)) {
  disk_.data = this;
  io_.version = 1;
  io_.impl = this;
  connect_storage();
  connect_rest();
}

void RaftIo::connect_rest() {
  io_.init = [](raft_io* io, raft_id id, const char* address) {
    RaftIo& self = of(io);
    const int status = self.disk_.init(&self.disk_, id, address);
    std::memcpy(io->errmsg, self.disk_.errmsg, sizeof io->errmsg);
    return status;
  };
  io_.start = [](raft_io* io, unsigned interval_ms, raft_io_tick_cb on_tick,
                 raft_io_recv_cb on_message) {
    RaftIo& self = of(io);
    self.tick_ = on_tick;
    self.receive_ = on_message;
    if (self.is_only_voter()) self.take_own_term();  // The library is about to elect it.
    return self.disk_.start(
        &self.disk_, interval_ms, [](raft_io* disk) { static_cast<RaftIo*>(disk->data)->tick(); },
        [](raft_io*, raft_message*) {});
  };
  io_.send = [](raft_io* io, raft_io_send* request, const raft_message* message,
                raft_io_send_cb done) {
    request->cb = done;
    of(io).send(request, *message);
    return 0;  // After an error the library would free some memory twice.
  };
  io_.time = [](raft_io* io) { return of(io).disk_.time(&of(io).disk_); };
  io_.random = [](raft_io* io, int least, int end) {
    return least + static_cast<int>(of(io).random_.below(static_cast<std::uint64_t>(end - least)));
  };
  io_.close = [](raft_io* io, raft_io_close_cb done) { of(io).close(done); };
}

void RaftIo::begin() {
  is_started_ = true;
  greets_until_ = disk_.time(&disk_) + kGreetingMs;
  greet();  // Before a leader that does not know brings what is missing.
  settle();
}

void RaftIo::die(const std::string& why) {
  if (is_dead_) return;
  is_dead_ = true;
  world_.on_fatal(why);
}

void RaftIo::settle() {
  if (!is_alive()) return;
  if (member().state == RAFT_UNAVAILABLE) {
    return die(fmt::format("the raft library gave up: {}", member().errmsg));
  }
  release_held();
  after_();
  correct_progress();
  tell_committed();
  finish_sends();
}

// ---- what the library's state says -----------------------------------------------------------

bool RaftIo::leads() const {
  return member().state == RAFT_LEADER;
}

bool RaftIo::has_vote(std::uint64_t node) const {
  const raft_configuration& members = member().configuration;
  return std::any_of(members.servers, members.servers + members.n, [node](const auto& server) {
    return server.id == node && server.role == RAFT_VOTER;
  });
}

bool RaftIo::is_only_voter() const {
  const raft_configuration& members = member().configuration;
  const auto voters = std::count_if(members.servers, members.servers + members.n,
                                    [](const auto& server) { return server.role == RAFT_VOTER; });
  return voters == 1 && has_vote(member().id);
}

std::uint64_t RaftIo::last_index() const {
  const raft_log& log = member().log;
  const std::size_t wrapped = log.front <= log.back ? 0 : log.size;
  return log.offset + wrapped + log.back - log.front;
}

std::uint64_t RaftIo::term_at(std::uint64_t index) const {
  const raft_log& log = member().log;
  if (index == 0 || index > last_index()) return 0;
  if (index == log.snapshot.last_index) return log.snapshot.last_term;
  if (index <= log.offset) return 0;
  return log.entries[(log.front + index - log.offset - 1) % log.size].term;
}

/// The library counts who has the last entry on this disk, whatever its term. An entry of an older
/// term may be on a majority's disks and still be replaced, so nothing is counted until that entry
/// is of the leader's own term.
bool RaftIo::may_count() const {
  return term_at(member().last_stored) == member().current_term;
}

// ---- time ------------------------------------------------------------------------------------

void RaftIo::tick() {
  if (!is_alive() || is_ending_) return;
  const raft& r = member();
  const raft_time now = disk_.time(&disk_);
  if (leads() && !appends_.empty() && !is_only_voter()) {
    // The others hear from it and wait, and nothing is committed without its own disk.
    if (now - written_at_ > kMostHungElections * raft_time{r.election_timeout}) return resign();
  }
  if (r.state == RAFT_FOLLOWER) {
    forget_silent_leader();
    // It would ask for votes with entries that are not on its disk yet.
    if (!appends_.empty() || is_changing_) return;
    if (now < resigned_until_) return;
    const raft_time waited = now - r.election_timer_start;
    const bool is_due = waited >= r.follower_state.randomized_election_timeout;
    if (is_due && is_only_voter()) take_own_term();
  }
  tick_(&io_);
  greet();
  settle();
}

/// The library votes for nobody as long as it knows of a leader, and forgets one only when it runs
/// for the lead itself. A member without a vote never does. But the next leader may need its vote:
/// as the log of that one says, it may have got one meanwhile.
void RaftIo::forget_silent_leader() {
  raft& r = member();
  const raft_time silence = disk_.time(&disk_) - r.election_timer_start;
  if (has_vote(r.id) || silence < r.follower_state.randomized_election_timeout) return;
  r.follower_state.current_leader.id = 0;
}

void RaftIo::greet() {
  const raft_time now = disk_.time(&disk_);
  if (now < greets_next_ || now > greets_until_) return;
  greets_next_ = now + kBetweenGreetingsMs;
  const raft_configuration& members = member().configuration;
  for (unsigned i = 0; i < members.n; ++i) {
    if (members.servers[i].id == member().id) continue;
    const Greeting greeting{std::max<raft_term>(member().current_term, 1), last_index()};
    world_.post(NodeId{static_cast<std::uint32_t>(members.servers[i].id)},
                encode_raft_message(greeting));
  }
}

/// The library lets a voter that is alone lead without a new term. What it had sent to others
/// before a crash, and not yet written, would then share index and term with something else.
void RaftIo::take_own_term() {
  raft& r = member();
  const raft_term term = r.current_term + 1;
  if (io_.set_term(&io_, term) != 0 || io_.set_vote(&io_, r.id) != 0) return;
  r.current_term = term;
  r.voted_for = r.id;
}

}  // namespace adapters
