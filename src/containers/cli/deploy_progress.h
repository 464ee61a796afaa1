#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/cli/client/admin_call.h"
#include "base/core/time.h"

namespace app {

/// Follows instances after a deploy, a move or a drain, and decides when they are up or cannot come
/// up. Pure.
class DeployProgress {
 public:
  enum class End {
    open,    // Something is still to come.
    up,      // All instances are stable or have completed.
    failed,  // An instance cannot be expected to come up.
  };

  struct Failure {
    enum class Logs { none, current, exited };  // Which container's log explains it.
    std::string id;
    std::string reason;  // `exited with code 3`.
    Logs logs = Logs::none;
  };

  /// `version`: that of the awaited change; 0: that of the first response.
  /// `is_release`: the change is a deploy, a rollback or a start, so the stack must run as that
  /// version specifies. A server that has exited and a later deploy then fail the wait.
  explicit DeployProgress(std::uint64_t version = 0, bool is_release = false)
      : version_(version), is_release_(is_release) {}

  /// Takes a response with `instances` and `leaving`; returns the lines that are new. `now` is a
  /// monotonic time.
  std::string look(const ApiJson& stack, core::Time now = {});

  End end() const { return end_; }
  const std::vector<Failure>& failures() const { return failures_; }

  /// `2 of 3 up; shop.db.1: ...`: what is missing, in one line.
  std::string missing() const;

 private:
  /// What has been observed of one placement of an instance.
  struct History {
    std::uint64_t epoch = 0;
    std::string last_exit;  // Identifies the latest report of an exit.
    std::uint64_t exits = 0;
    core::Time first_exit{};
    std::uint64_t excused_start_failures = 0;
    std::optional<core::Time> unschedulable_since;
  };

  /// Reasons why an instance that is failing now may still recover.
  struct Excuses {
    bool others_are_starting = false;  // It may need one of them.
    bool others_are_stopping = false;  // They may hold its port or its container name.
  };

  /// How a stack's `updates` bear on the wait.
  struct Updates {
    bool is_open = false;              // The cluster is still replacing or monitoring instances.
    std::set<std::string> supervised;  // Services whose failures the cluster handles by itself.
    std::string news;
  };

  Updates follow_updates(const ApiJson& stack);
  Excuses excuses_in(const ApiJson& stack);
  std::optional<Failure> find_failure(const ApiJson& instance, Excuses excuses, core::Time now);

  std::map<std::string, std::string> said_;  // By instance.
  std::map<std::string, std::string> open_;  // Those that are not up, with what was said.
  std::map<std::string, History> histories_;
  std::vector<Failure> failures_;
  std::uint64_t version_;
  bool is_release_;
  std::string interruption_;                      // Why the awaited version no longer applies.
  std::map<std::string, std::string> rollbacks_;  // Automatic ones, with their reason, by service.
  std::size_t total_ = 0;
  End end_ = End::open;
};

/// The result of a deploy whose wait has ended with End::up.
struct DeploySummary {
  std::string notes;    // Lines about the services that do not run.
  std::string verdict;  // `shop is up`, unless no container runs.
};
DeploySummary summarize_deploy(const ApiJson& stack);

}  // namespace app
