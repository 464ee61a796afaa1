#include "containers/adapters/raft/raft_log.h"

#include <fmt/format.h>

#include <cstdio>
#include <cstdlib>
#include <utility>

#include "base/adapters/files/directory_lock.h"
#include "containers/adapters/raft/raft_parts.h"
#include "containers/adapters/raft/raft_thread.h"

namespace adapters {
namespace {

using core::Errc;
using core::Index;
using core::NodeId;
using ports::PeerTopic;
using ports::Task;

// The whole batch is one entry of raft's log, and one message.
constexpr std::size_t kLongestBatch = std::size_t{32} << 20;

// Directory names are limited by the library.
constexpr std::size_t kLongestPath = 800;

void end_process(const std::string& why) {
  std::fprintf(stderr,
               "fatal: the Raft log failed: %s. The daemon is exiting and must be restarted\n",
               why.c_str());
  std::fflush(stderr);
  std::abort();
}

}  // namespace

// ---- opening ---------------------------------------------------------------------------------

core::Result<void> RaftLog::bootstrap(const RaftOptions& options, const std::string& address) {
  return make_raft_directory(options, [&](const std::string& directory) {
    return RaftDisk::bootstrap(directory, options.self, address);
  });
}

core::Result<void> RaftLog::prepare_to_join(const RaftOptions& options) {
  return make_raft_directory(options, [](const std::string&) { return core::Result<void>(); });
}

core::Result<std::unique_ptr<RaftLog>> RaftLog::open(ports::asio::any_io_executor executor,
                                                     ports::Peers& peers, ports::Timers& timers,
                                                     RaftOptions options) {
  if (options.directory.size() > kLongestPath) {
    return core::fail(Errc::invalid, fmt::format("the path {} is longer than {} bytes",
                                                 options.directory, kLongestPath));
  }
  TRY_VOID(check_raft_directory(options));
  TRY_VOID(check_not_retired(options.directory));
  TRY(DirectoryLock lock, DirectoryLock::take(options.directory));
  auto thread = std::make_unique<RaftThread>(options, std::move(lock));
  return open(std::move(executor), peers, timers, std::move(options), std::move(thread));
}

core::Result<std::unique_ptr<RaftLog>> RaftLog::open(ports::asio::any_io_executor executor,
                                                     ports::Peers& peers, ports::Timers& timers,
                                                     RaftOptions options,
                                                     std::unique_ptr<RaftRunner> runner) {
  if (!options.on_fatal) options.on_fatal = end_process;
  auto parts = std::make_unique<Parts>(std::move(executor), peers, timers, std::move(options),
                                       std::move(runner));
  TRY_VOID(parts->start());
  return std::unique_ptr<RaftLog>(new RaftLog(std::move(parts)));
}

RaftLog::RaftLog(std::unique_ptr<Parts> parts) : parts_(std::move(parts)) {}

RaftLog::~RaftLog() = default;

// ---- the command log -------------------------------------------------------------------------

Task<core::Result<Index>> RaftLog::append(std::vector<std::string> batch, ports::LogSpace space) {
  if (batch.empty()) {
    co_return core::fail(Errc::invalid, "cannot append an empty batch to the command log");
  }
  const std::uint64_t count = batch.size();
  std::string encoded = encode_batch(batch);
  if (encoded.size() > kLongestBatch) {
    co_return core::fail(
        Errc::limit,
        fmt::format("cannot append a batch of {} bytes to the command log; the maximum is {}",
                    encoded.size(), kLongestBatch));
  }
  const ports::Standing standing = parts_->bulletin.standing();
  if (!standing.leader) {
    co_return core::fail(
        Errc::unavailable,
        "this node knows of no leader; the cluster may be holding an election or have no quorum: "
        "retry in a few seconds, and check that a majority of the voters is running");
  }
  auto task = standing.is_leader ? parts_->propose(std::move(encoded), space)
                                 : parts_->forward(*standing.leader, std::move(encoded), space);
  const core::Result<Index> first = co_await std::move(task);
  if (!first) co_return first;
  const Index last{core::raw(*first) + count - 1};
  if (co_await parts_->reach(last)) co_return first;
  co_return core::fail(
      Errc::unknown,
      fmt::format("the change was committed as entry {}, but has not reached this node yet",
                  core::raw(*first)));
}

Task<core::Result<std::vector<ports::LogEntry>>> RaftLog::read(Index after, std::size_t limit) {
  co_return parts_->log.read(after, limit);
}

Task<core::Result<void>> RaftLog::wait(Index after) {
  while (parts_->log.last() <= after) co_await parts_->grown.wait();
  co_return core::Result<void>();
}

Task<core::Result<std::optional<ports::LogSnapshot>>> RaftLog::load_snapshot() {
  co_return parts_->log.snapshot();
}

Task<core::Result<void>> RaftLog::store_snapshot(ports::LogSnapshot snapshot) {
  return parts_->runner->store(std::move(snapshot));
}

Task<core::Result<void>> RaftLog::truncate(Index upto) {
  co_return parts_->log.truncate(upto);
}

// ---- the group -------------------------------------------------------------------------------

ports::Standing RaftLog::standing() const {
  ports::Standing standing = parts_->bulletin.standing();
  standing.committed = parts_->log.last();  // An append is answered before the event has ended.
  return standing;
}

std::vector<ports::Consensus::Progress> RaftLog::progress() const {
  return parts_->bulletin.progress();
}

Task<core::Result<bool>> RaftLog::has_room() {
  return parts_->has_room();
}

void RaftLog::resign() {
  parts_->runner->post([](RaftMember& member) { member.resign(); });
}

void RaftLog::on_change(std::function<void()> listener) {
  parts_->listener = std::move(listener);
}

Task<core::Result<void>> RaftLog::add(NodeId node, std::string address) {
  return parts_->change(RaftMember::Change::add, node, std::move(address));
}

Task<core::Result<void>> RaftLog::set_vote(NodeId node, bool votes) {
  using Change = RaftMember::Change;
  return parts_->change(votes ? Change::give_vote : Change::take_vote, node, "");
}

Task<core::Result<void>> RaftLog::remove(NodeId node) {
  return parts_->change(RaftMember::Change::remove, node, "");
}

}  // namespace adapters
