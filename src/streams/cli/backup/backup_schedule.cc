#include "streams/cli/backup/backup_schedule.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <string>
#include <thread>

#include "base/adapters/files/whole_file.h"
#include "base/adapters/process/process.h"
#include "base/cli/tell.h"
#include "base/core/backoff.h"
#include "base/core/encoding/ascii.h"
#include "base/core/encoding/duration.h"
#include "base/core/json/json_reader.h"
#include "base/core/json/message_codec.h"
#include "streams/cli/admin/problem_list.h"
#include "streams/model/health/problem_kinds.h"

namespace app {

/// A part of the output of `admin backup --json`.
struct ScheduledBackup {
  std::string cluster;
};

namespace {

constexpr core::Time kFirstBackupRetry = std::chrono::seconds(5);
constexpr core::Time kMaxBackupRetry = std::chrono::hours(1);
constexpr core::Time kStopCheckInterval = std::chrono::milliseconds(100);
// A step has its own --timeout, which counts the time without progress.
constexpr core::Time kMaxBackupStepTime = std::chrono::hours(24 * 365);

std::atomic<bool>& is_schedule_stopped() {
  static std::atomic<bool> is_stopped = false;
  return is_stopped;
}

/// Returns the command's output. invalid: the command has refused its flags.
core::Result<std::string> run_backup_step(std::vector<std::string> words) {
  words.insert(words.begin(), {"/proc/self/exe", "admin"});
  TRY(const auto result, adapters::run_program(words, {.timeout = kMaxBackupStepTime,
                                                       .cancel = &is_schedule_stopped(),
                                                       .error_line = adapters::ErrorLine::all}));
  (void)std::fputs(result.output.c_str(), stdout);
  (void)std::fflush(stdout);
  const std::string_view errors = core::trimmed(result.error_line, "\n");
  if (!errors.empty()) tell("{}\n", errors);
  if (result.succeeded()) return result.output;
  core::Error error = result.error();
  if (!errors.empty()) error.context = errors.substr(errors.rfind('\n') + 1);
  const bool is_refused =
      result.end == adapters::ProgramResult::End::exit && result.status == kUsage;
  if (is_refused) error.code = core::Errc::invalid;
  return std::unexpected(error);
}

/// `cluster` is the identity that the first backup has found, or empty before that.
core::Result<void> back_up_and_prune(const Flags& flags, const std::vector<FlagSpec>& specs,
                                     std::string& cluster) {
  std::vector<std::string> backup{"backup", "--json"};
  for (const FlagSpec& spec : specs) {
    if (!flags.is_typed(spec.name) || spec.name == "json") continue;
    backup.push_back("--" + spec.name);
    if (!spec.value.empty()) backup.push_back(flags.text(spec.name));
  }
  if (!cluster.empty() && !flags.is_typed("only-cluster")) {
    backup.push_back("--only-cluster=" + cluster);
  }
  TRY(const std::string output, run_backup_step(backup));
  TRY(const auto written,
      core::read_response<ScheduledBackup>(core::json_or_null<nlohmann::ordered_json>(output)));
  cluster = written.cluster;
  if (!flags.is_set("prune-older-than")) return {};
  // The prune would otherwise read --keep and --timeout from the environment.
  TRY_VOID(run_backup_step({"prune-backups", "--json", "--from=" + flags.text("to"), "--keep=1",
                            "--timeout=" + flags.text("timeout"), "--only-cluster=" + cluster,
                            "--older-than=" + flags.text("prune-older-than")}));
  return {};
}

core::Result<void> write_backup_problems(const Flags& flags, const core::Result<void>& done) {
  if (!flags.is_set("problems-file")) return {};
  cluster::Problems problems;
  if (!done) {
    problems.push_back(
        make_problem(stream::problem::kBackupFailing, "",
                     "the scheduled backup or its prune failed: " + done.error().context));
  }
  const std::filesystem::path path = std::filesystem::path(".") / flags.text("problems-file");
  std::error_code error;
  if (!std::filesystem::is_directory(path.parent_path(), error)) {
    return flags.refuse("problems-file", "must be in an existing directory");
  }
  return adapters::replace_file(path.parent_path(), path.filename(), problem_list_line(problems));
}

core::Result<int> repeat_backups(const Flags& flags, const std::vector<FlagSpec>& specs) {
  if (!flags.is_set("every")) {
    return core::fail(core::Errc::invalid, "--prune-older-than and --problems-file need --every");
  }
  TRY(const core::Time interval, flags.seconds("every", std::chrono::seconds(1)));
  if (flags.is_set("prune-older-than") &&
      core::parse_duration_ms(flags.text("prune-older-than")).value_or(0) == 0) {
    return flags.refuse("prune-older-than",
                        "must be a duration such as 12h or 30d; omit it to keep all backups");
  }
  // A failure from before a restart stays until a backup succeeds.
  if (std::error_code error; !std::filesystem::exists(flags.text("problems-file"), error)) {
    TRY_VOID(write_backup_problems(flags, {}));
  }
  is_schedule_stopped() = false;
  for (const int number : {SIGINT, SIGTERM}) {
    (void)std::signal(number, [](int /*number*/) { is_schedule_stopped() = true; });
  }
  core::Random random(system_random_number());
  core::Backoff retries({.first = kFirstBackupRetry, .longest = kMaxBackupRetry}, {});
  std::string cluster;
  for (bool is_first = true; !is_schedule_stopped(); is_first = false) {
    auto next = std::chrono::steady_clock::now() + interval;
    const core::Result<void> done = back_up_and_prune(flags, specs, cluster);
    if (is_schedule_stopped()) break;
    TRY_VOID(write_backup_problems(flags, done));
    if (is_first && !done && done.error().code == core::Errc::invalid) return kUsage;
    if (done) {
      retries.reset();
    } else {
      const core::Time delay = std::min(retries.next(random), interval);
      tell("retrying in {}\n", core::rounded_duration_text(core::ms_of(delay)));
      next = std::chrono::steady_clock::now() + delay;
    }
    while (!is_schedule_stopped() && std::chrono::steady_clock::now() < next) {
      std::this_thread::sleep_for(kStopCheckInterval);
    }
  }
  return kDone;
}

}  // namespace

std::vector<FlagSpec> backup_schedule_flags() {
  return {without_variable({"every", "DURATION", "",
                            "Keep running, and start a backup at once and then at this interval. A "
                            "failed backup is retried sooner"}),
          without_variable({"prune-older-than", "AGE", "",
                            "With --every, delete this cluster's backups older than this, such as "
                            "30d, after each complete backup"}),
          without_variable({"problems-file", "FILE", "",
                            "With --every, write the failure of the latest backup to this file as "
                            "JSON, for a container's health check"})};
}

int run_backup_schedule(const Invocation& invocation, const std::vector<FlagSpec>& backup_flags) {
  const auto status = repeat_backups(invocation.flags, backup_flags);
  return status ? *status : complain(invocation.command, status.error());
}

}  // namespace app
