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
std::string job_step_text(const ApiJson& job) {
  if (std::string problem = json_field::text(job, "problem"); !problem.empty()) return problem;
  if (json_field::text(job, "state") == "switching") return "switching to the new data";
  return json_field::text(job, "step") == "verifying" ? "syncing and verifying the copy" : "";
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

ApiJson job_request(const AdminCall& call, const char* kind) {
  ApiJson request{{"kind", kind}, {"volume", call.arguments.at(0)}};
  if (call.flags.is_typed("node")) request["node"] = call.flags.text("node");
  return request;
}

std::string job_target(const ApiJson& job) {
  return fmt::format("/v1/volume-jobs/{}", json_field::number(job, "id"));
}

ports::Task<core::Result<ApiJson>> begin_job(AdminCall& call, ApiJson request) {
  return begin_job(call, std::move(request), "/v1/volume-jobs");
}

ports::Task<core::Result<ApiJson>> begin_job(AdminCall& call, ApiJson request, std::string target) {
  CO_TRY(ApiJson job, co_await call.client.post(std::move(target), std::move(request)));
  const auto instances = json_field::list(job, "instances").get<std::vector<std::string>>();
  if (!instances.empty()) {
    tell("stopping {} until the {} ends (job {})\n", fmt::join(instances, ", "),
         json_field::text(job, "kind"), json_field::number(job, "id"));
  }
  co_return job;
}

ports::Task<core::Result<ApiJson>> follow_job(AdminCall& call, ApiJson job, JobGoal goal) {
  const std::string target = job_target(job);
  const InterruptNotice notice(
      fmt::format("\nthe {} continues in the background; `clouduler volume cancel {}` ends it\n",
                  json_field::text(job, "kind"), json_field::number(job, "id")));
  CopyProgress progress;
  for (auto responded_at = std::chrono::steady_clock::now();;) {
    const std::string state = json_field::text(job, "state");
    const bool is_copying = json_field::text(job, "step") == "copying";
    if (state == "done" || (goal == JobGoal::copying && is_copying)) co_return job;
    if (state == "failed") {
      co_return core::fail(
          core::Errc::conflict,
          fmt::format("the {} failed: {}; the volume is unchanged", json_field::text(job, "kind"),
                      json_field::text(job, "error")));
    }
    if (const std::string step = job_step_text(job); !step.empty()) call.progress(step);
    // restic's progress is not measured, and its jobs name their step instead.
    if (is_copying && job_step_text(job).empty()) progress.report(json_field::number(job, "bytes"));
    co_await pause_for(kJobPollInterval);
    auto polled = co_await call.client.get(target);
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

ports::Task<core::Result<void>> await_job_instances(AdminCall& call, ApiJson job) {
  const ApiJson names = json_field::list(job, "instances");
  if (names.empty()) co_return core::Result<void>();
  InstanceWait wait;
  wait.target = "/v1/instances";
  wait.select = [names](const ApiJson& all) {
    ApiJson selected{{"instances", ApiJson::array()}, {"leaving", ApiJson::array()}};
    for (const ApiJson& instance : json_field::list(all, "instances")) {
      if (std::find(names.begin(), names.end(), instance["id"]) == names.end()) continue;
      selected["instances"].push_back(instance);
    }
    return core::Result<ApiJson>(std::move(selected));
  };
  wait.deadline = std::chrono::steady_clock::now() + kJobRestartTimeout;
  wait.timeout_message = "the instances are not up after 10m";
  const auto up = co_await await_up(call.client, wait);
  if (up) co_return core::Result<void>();
  if (json_field::text(job, "kind") == "backup") {
    co_return core::fail(core::Errc::conflict, "the backup is complete, but " + up.error().context);
  }
  tell("{}", job_result_text(job));
  const bool is_move = json_field::text(job, "kind") == "move";
  co_return core::fail(core::Errc::conflict,
                       fmt::format("the {} is complete, but {}; {}", json_field::text(job, "kind"),
                                   up.error().context,
                                   is_move ? "`clouduler volume move` can move the data back"
                                           : "to go back, pipe `clouduler volume export` of the "
                                             "old data into `clouduler volume import`"));
}

std::string job_result_text(const ApiJson& job) {
  std::string text;
  const std::string kind = json_field::text(job, "kind");
  const char* const filled = kind == "restore" ? "is restored on" : "is imported on";
  for (const ApiJson& volume : json_field::list(job, "volumes")) {
    const std::string old_copy = json_field::text(volume, "old_copy");
    text +=
        fmt::format("volume {} {} {}{}\n", json_field::text(volume, "name"),
                    kind == "move" ? "is moved to" : filled, json_field::text(volume, "location"),
                    old_copy.empty() ? "" : "; the old data is kept as volume " + old_copy);
  }
  return text + warnings_text(job);
}

}  // namespace app
