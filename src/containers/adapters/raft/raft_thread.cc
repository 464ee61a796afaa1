#include "containers/adapters/raft/raft_thread.h"

#include <future>
#include <utility>

#include "base/core/check.h"

namespace adapters {

RaftThread::RaftThread(const RaftOptions& options, DirectoryLock lock)
    : options_(options), lock_(std::move(lock)), reserve_(options) {}

RaftThread::~RaftThread() {
  if (!thread_.joinable()) return;
  post([this](RaftMember& member) {
    member.close([this] { uv_close(reinterpret_cast<uv_handle_t*>(&wake_), nullptr); });
  });
  thread_.join();
  member_.reset();
  disk_.reset();
  CHECK(uv_loop_close(&loop_) == 0);
}

core::Result<void> RaftThread::start(AppliedLog& log, RaftWorld world, Listener changed) {
  log_ = &log;
  TRY(auto snapshot, load_log_snapshot(options_.directory));
  if (snapshot) log.keep_snapshot(std::move(*snapshot));
  reserve_.release_if_needed();
  TRY_VOID(check_raft_file_system(options_.directory));
  TRY_VOID(LogChange(options_.directory).finish_after_crash());

  CHECK(uv_loop_init(&loop_) == 0);
  CHECK(uv_async_init(&loop_, &wake_, [](uv_async_t* wake) {
          static_cast<RaftThread*>(wake->data)->run_jobs();
        }) == 0);
  wake_.data = this;
  disk_.emplace(loop_, options_.directory, options_.self, options_.segment_bytes);
  member_.emplace(*disk_, log, settings_of(options_), with_directory(std::move(world)),
                  [this, changed = std::move(changed)] { changed(*member_); });
  thread_ = std::thread([this] { uv_run(&loop_, UV_RUN_DEFAULT); });

  std::promise<core::Result<void>> started;
  post([&started](RaftMember& member) { started.set_value(member.start()); });
  return started.get_future().get();
}

RaftWorld RaftThread::with_directory(RaftWorld world) {
  world.retire = [this](const std::string& why) {
    (void)retire_raft_directory(options_.directory, why);  // Else the next start is told again.
  };
  return world;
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

ports::Task<core::Result<void>> RaftThread::store(ports::LogSnapshot snapshot) {
  auto work = [this, taken = std::move(snapshot)]() -> core::Result<void> {
    if (log_->snapshot_index() >= taken.index) return {};
    TRY_VOID(store_log_snapshot(options_.directory, taken));
    log_->keep_snapshot(taken);
    return {};
  };
  return files_.run(std::move(work));
}

}  // namespace adapters
