#include "adapters/raft/raft_thread.h"

#include <future>
#include <utility>

#include "adapters/clock/asio_timers.h"
#include "core/check.h"

namespace adapters {
namespace {

unsigned milliseconds(core::Time time) {
  return static_cast<unsigned>(std::chrono::duration_cast<std::chrono::milliseconds>(time).count());
}

MemberSettings settings_of(const RaftOptions& options) {
  MemberSettings settings;
  settings.self = options.self;
  settings.election_ms = milliseconds(options.election_timeout);
  settings.heartbeat_ms = milliseconds(options.heartbeat);
  settings.snapshot_entries = options.snapshot_entries;
  settings.kept_entries = options.kept_entries;
  settings.seed = options.seed;
  return settings;
}

}  // namespace

RaftThread::RaftThread(const RaftOptions& options, AppliedLog& log, RaftWorld world,
                       std::function<void()> changed)
    : options_(options),
      log_(log),
      change_(options.directory),
      reserve_(options),
      changed_(std::move(changed)) {
  CHECK(uv_loop_init(&loop_) == 0);
  CHECK(uv_async_init(&loop_, &wake_, [](uv_async_t* wake) {
          static_cast<RaftThread*>(wake->data)->run_jobs();
        }) == 0);
  wake_.data = this;
  world.begin_truncation = [this](std::uint64_t index) { return change_.begin_truncation(index); };
  world.begin_installation = [this](std::uint64_t index) {
    return change_.begin_installation(index);
  };
  world.end_change = [this] { return change_.end(); };
  world.retire = [this](const std::string& why) {
    (void)retire_raft_directory(options_.directory, why);  // Else the next start is told again.
  };
  disk_.emplace(loop_, options_.directory, options_.segment_bytes);
  member_.emplace(disk_->io(), log, settings_of(options_), std::move(world), [this] { publish(); });
  thread_ = std::thread([this] { uv_run(&loop_, UV_RUN_DEFAULT); });
}

RaftThread::~RaftThread() {
  post([this](RaftMember& member) {
    member.close([this] { uv_close(reinterpret_cast<uv_handle_t*>(&wake_), nullptr); });
  });
  thread_.join();
  member_.reset();
  disk_.reset();
  CHECK(uv_loop_close(&loop_) == 0);
}

core::Result<void> RaftThread::start() {
  reserve_.release_if_needed();
  TRY_VOID(change_.finish_after_crash());
  std::promise<core::Result<void>> started;
  post([&started](RaftMember& member) { started.set_value(member.start()); });
  return started.get_future().get();
}

void RaftThread::post(Job job) {
  const std::lock_guard lock(mutex_);
  jobs_.push_back(std::move(job));
  uv_async_send(&wake_);
}

void RaftThread::run_jobs() {
  std::vector<Job> jobs;
  {
    const std::lock_guard lock(mutex_);
    jobs.swap(jobs_);
  }
  for (const Job& job : jobs) job(*member_);
}

void RaftThread::publish() {
  alive_at_ = AsioTimers().now().count();
  ports::Standing standing = member_->standing();
  std::vector<ports::Consensus::Progress> progress = member_->progress();
  const core::Index last = log_.last();
  bool is_news = std::exchange(told_last_, last) != last;
  {
    const std::lock_guard lock(mutex_);
    is_news = is_news || standing != standing_;
    standing_ = std::move(standing);
    progress_ = std::move(progress);
  }
  // Most events are heartbeats, and to wake a thread costs more than they do.
  if (is_news) changed_();
}

ports::Standing RaftThread::standing() const {
  const std::lock_guard lock(mutex_);
  return standing_;
}

std::vector<ports::Consensus::Progress> RaftThread::progress() const {
  const std::lock_guard lock(mutex_);
  return progress_;
}

}  // namespace adapters
