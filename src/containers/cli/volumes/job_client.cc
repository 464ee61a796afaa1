#include "containers/cli/volumes/job_client.h"

#include <fmt/format.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "base/cli/client/client_loop.h"
#include "base/cli/tell.h"
#include "base/core/encoding/size_unit.h"
#include "containers/cli/await_instances.h"

namespace app {
namespace {

constexpr auto kCopyReportInterval = std::chrono::seconds(2);
constexpr auto kJobPollInterval = std::chrono::milliseconds(100);
constexpr auto kJobApiTimeout = std::chrono::seconds(60);
constexpr auto kJobRestartTimeout = std::chrono::minutes(10);  // The new node may pull images.

/// While it exists, Ctrl-C prints its text before it ends the process.
class InterruptNotice {
 public:
  explicit InterruptNotice(std::string text) {
    ::sigaction(SIGINT, nullptr, &before_);
    if (before_.sa_handler != SIG_DFL) return;
    notice = std::move(text);
    struct sigaction action {};
    action.sa_handler = [](int number) {
      [[maybe_unused]] const ssize_t written = ::write(STDERR_FILENO, notice.data(), notice.size());
      (void)::raise(number);
    };
    action.sa_flags = static_cast<int>(SA_RESETHAND);
    ::sigaction(SIGINT, &action, nullptr);
  }
  InterruptNotice(const InterruptNotice&) = delete;
  InterruptNotice& operator=(const InterruptNotice&) = delete;
  ~InterruptNotice() { ::sigaction(SIGINT, &before_, nullptr); }

 private:
  static inline std::string notice;
  struct sigaction before_ {};
};

/// The step of a job in words; empty while it only copies.
std::string job_step_text(const api::VolumeJob& job) {
  if (job.progress && job.progress->problem) return *job.progress->problem;
  if (job.state == "switching") return "switching to the new data";
  return job.progress && job.progress->step == "verifying" ? "syncing and verifying the copy" : "";
}

}  // namespace

void CopyProgress::report(std::uint64_t bytes) {
  const auto now = std::chrono::steady_clock::now();
  if (now - printed_at_ < kCopyReportInterval) return;
  const double seconds = std::chrono::duration<double>(now - printed_at_).count();
  const double rate = static_cast<double>(bytes - std::min(bytes, printed_bytes_)) / seconds;
  tell("copied {} ({}/s)\n", core::size_text(bytes),
       core::size_text(static_cast<std::uint64_t>(rate)));
  printed_at_ = now;
  printed_bytes_ = bytes;
}

FlagSpec copy_node_flag(std::string help) {
  return without_variable({"node", "NAME", "", std::move(help)});
}

api::NewVolumeJob job_request(const AdminCall& call, const char* kind) {
  api::NewVolumeJob request{.kind = kind, .volume = call.arguments.at(0)};
  if (call.flags.is_typed("node")) request.node = call.flags.text("node");
  return request;
}

std::string job_target(const api::VolumeJob& job) {
  return fmt::format("/v1/volume-jobs/{}", job.id);
}

JobTask begin_job(AdminCall& call, const api::NewVolumeJob& request) {
  return begin_job(call.client.post<api::VolumeJob>("/v1/volume-jobs", request));
}

JobTask begin_job(JobTask request) {
  CO_TRY(JobResponse job, co_await std::move(request));
  if (job.instances && !job.instances->empty()) {
    tell("stopping {} until the {} ends (job {})\n", fmt::join(*job.instances, ", "), job.kind,
         job.id);
  }
  co_return job;
}

JobTask follow_job(AdminCall& call, JobResponse job, JobGoal goal) {
  const std::string target = job_target(job);
  const InterruptNotice notice(
      fmt::format("\nthe {} continues in the background; `clouduler volume cancel {}` ends it\n",
                  job.kind, job.id));
  CopyProgress progress;
  for (auto responded_at = std::chrono::steady_clock::now();;) {
    const bool is_copying = job.progress && job.progress->step == "copying";
    if (job.state == "done" || (goal == JobGoal::copying && is_copying)) co_return job;
    if (job.state == "failed") {
      co_return core::fail(core::Errc::conflict,
                           fmt::format("the {} failed: {}; the volume is unchanged", job.kind,
                                       job.error.value_or("")));
    }
    if (const std::string step = job_step_text(job); !step.empty()) call.progress(step);
    // restic's progress is not measured, and its jobs name their step instead.
    if (is_copying && job_step_text(job).empty()) progress.report(job.progress->bytes);
    co_await pause_for(kJobPollInterval);
    auto polled = co_await call.client.get<api::VolumeJob>(target);
    if (polled) {
      job = std::move(*polled);
      responded_at = std::chrono::steady_clock::now();
    } else if (!may_pass(polled.error()) ||
               std::chrono::steady_clock::now() - responded_at > kJobApiTimeout) {
      co_return core::fail(polled.error(),
                           polled.error().context + "; see `clouduler volume jobs` for the result");
    }
  }
}

ports::Task<core::Result<void>> await_job_instances(AdminCall& call, api::VolumeJob job) {
  const api::Strings names = job.instances.value_or(api::Strings());
  if (names.empty()) co_return core::Result<void>();
  const InstanceWait wait{
      .stack = "",
      .deadline = std::chrono::steady_clock::now() + kJobRestartTimeout,
      .timeout_message = "the instances are not up after 10m",
      .is_selected = [&names](const std::string& id) { return std::ranges::count(names, id) > 0; }};
  const auto up = co_await await_up(call.client, wait);
  if (up) co_return core::Result<void>();
  if (job.kind == "backup") {
    co_return core::fail(core::Errc::conflict, "the backup is complete, but " + up.error().context);
  }
  tell("{}", job_result_text(job));
  const bool is_move = job.kind == "move";
  co_return core::fail(core::Errc::conflict,
                       fmt::format("the {} is complete, but {}; {}", job.kind, up.error().context,
                                   is_move ? "`clouduler volume move` can move the data back"
                                           : "to go back, pipe `clouduler volume export` of the "
                                             "old data into `clouduler volume import`"));
}

std::string job_result_text(const api::VolumeJob& job) {
  std::string text;
  const char* const filled = job.kind == "restore" ? "is restored on" : "is imported on";
  for (const api::JobVolume& volume : job.volumes) {
    text +=
        fmt::format("volume {} {} {}{}\n", volume.name, job.kind == "move" ? "is moved to" : filled,
                    volume.location,
                    volume.old_copy ? "; the old data is kept as volume " + *volume.old_copy : "");
  }
  return text + warnings_text(job.warnings);
}

}  // namespace app
