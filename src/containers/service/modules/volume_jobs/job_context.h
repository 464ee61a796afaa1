#pragma once

#include <chrono>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "base/ports/signal.h"
#include "containers/ports/volume_copies.h"
#include "containers/service/modules/module.h"
#include "containers/service/modules/volume_jobs/job_messages.h"
#include "containers/service/modules/volume_jobs/repository_work.h"

namespace drivers {

/// How long a handler waits before it returns a reply that is not ready.
inline constexpr core::Time kJobCallWait = std::chrono::seconds(3);
/// How long a job waits for a node, a drive or its client. Its volumes' users are down meanwhile.
inline constexpr core::Time kJobStallTimeout = std::chrono::seconds(60);
inline constexpr std::size_t kMaxJobErrorBytes = 2000;  // Errors quote file names, and are stored.

/// The node as the parts of VolumeJobsModule use it, on the logic thread.
class JobContext : public ModuleContext {
 public:
  using Condition = std::function<bool(const container::State&)>;

  JobContext(ModuleContext context, ports::VolumeCopies& volume_copies)
      : ModuleContext(std::move(context)), copies(volume_copies) {}

  /// This node's name; empty until the view has it.
  std::string self() const;

  /// The job if it is running; otherwise null.
  static const container::VolumeJob* running_job(const container::State& state, core::Index id);

  /// Sends one call. The error of an unresponsive node names the node.
  template <class Request>
  ports::Task<core::Result<JobReply>> send(std::string node, Request request) {
    return send_once(std::move(node), encode_request(std::move(request)));
  }

  /// Repeats the call until its reply is ready, or for `timeout`. It is also repeated while the
  /// node does not respond, for at most kJobStallTimeout.
  template <class Request>
  ports::Task<core::Result<JobReply>> call(std::string node, Request request, core::Time timeout) {
    return repeat(std::move(node), encode_request(std::move(request)), timeout);
  }

  /// Waits until the condition holds, which is checked after each notification. False: timeout.
  ports::Task<bool> wait(ports::Signal& signal, std::function<bool()> condition,
                         core::Time timeout);

  /// Waits until the view satisfies the condition.
  ports::Task<void> until(Condition condition);
  ports::Task<bool> until(Condition condition, core::Time timeout);

  /// Runs the task in the background until it ends or the view satisfies `is_obsolete`. Does
  /// nothing while a task with that key is running.
  void start(const std::string& key, ports::Task<void> task, Condition is_obsolete);
  bool is_running(const std::string& key) const { return tasks_.contains(key); }
  bool has_tasks() const { return !tasks_.empty(); }

  ports::VolumeCopies& copies;
  RepositoryWork* repository_work = nullptr;  // Null: backups and restores fail on this node.

 private:
  ports::Task<core::Result<JobReply>> send_once(std::string node, NodeMessage request);
  ports::Task<core::Result<JobReply>> repeat(std::string node, NodeMessage request,
                                             core::Time timeout);
  ports::Task<void> run_task(std::string key, ports::Task<void> task, Condition is_obsolete);

  std::set<std::string> tasks_;
};

}  // namespace drivers
