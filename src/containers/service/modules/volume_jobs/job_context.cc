#include "containers/service/modules/volume_jobs/job_context.h"

#include <fmt/format.h>

#include <utility>

#include "base/core/encoding/duration.h"
#include "base/ports/concurrency.h"
#include "containers/model/volumes/volume_placement.h"

namespace drivers {

using core::Errc;
using core::Result;
using ports::Task;

namespace {

/// Several chunks may be queued before a response, on a slow link.
constexpr core::Time kJobCallTimeout = std::chrono::seconds(30);
constexpr core::Time kJobCallPause = std::chrono::milliseconds(500);

Task<void> until_notified(ports::Signal& signal, std::function<bool()> condition) {
  while (!condition()) co_await signal.wait();
}

}  // namespace

std::string JobContext::self() const {
  const container::StatePtr view = service.view();
  const auto row = view->nodes.find(service.status().self);
  return row == view->nodes.end() ? "" : row->second.name;
}

const container::VolumeJob* JobContext::running_job(const container::State& state, core::Index id) {
  const auto job = state.volume_jobs.find(id);
  return job != state.volume_jobs.end() && job->second.is_running() ? &job->second : nullptr;
}

Task<Result<JobReply>> JobContext::send_once(std::string node, NodeMessage request) {
  const core::NodeId id = member_named(*service.view(), node);
  if (id == core::NodeId{}) {
    co_return core::fail(Errc::conflict, fmt::format("node '{}' is not a member", node));
  }
  const auto response = co_await requests.send(id, std::move(request), kJobCallTimeout);
  if (response) co_return ports::decode_reply<JobReply>(response);
  co_return core::fail(response.error(),
                       fmt::format("node {}: {}", node, response.error().context));
}

Task<Result<JobReply>> JobContext::repeat(std::string node, NodeMessage request,
                                          core::Time timeout) {
  const core::Time began = timers.now();
  for (core::Time responded = began;;) {
    auto reply = co_await send_once(node, request);
    if (reply && reply->is_ready) co_return reply;
    if (reply) responded = timers.now();
    if (reply && responded - began > timeout) {
      co_return core::fail(Errc::conflict,
                           fmt::format("node {} has made no progress for {}", node,
                                       core::rounded_duration_text(core::ms_of(timeout))));
    }
    if (reply) continue;
    const Errc code = reply.error().code;
    if (code != Errc::unavailable && code != Errc::unknown) co_return reply;
    if (timers.now() - responded > kJobStallTimeout) {
      co_return core::fail(Errc::conflict, reply.error().context);
    }
    co_await timers.sleep_until(timers.now() + kJobCallPause);
  }
}

Task<bool> JobContext::wait(ports::Signal& signal, std::function<bool()> condition,
                            core::Time timeout) {
  if (condition()) co_return true;
  co_await ports::first_of(until_notified(signal, condition),
                           timers.sleep_until(timers.now() + timeout));
  co_return condition();
}

Task<void> JobContext::until(Condition condition) {
  while (!condition(*service.view())) {
    const core::Index applied = service.view()->applied;
    co_await service.changed(applied);
  }
}

Task<bool> JobContext::until(Condition condition, core::Time timeout) {
  if (condition(*service.view())) co_return true;
  co_await ports::first_of(until(condition), timers.sleep_until(timers.now() + timeout));
  co_return condition(*service.view());
}

void JobContext::start(const std::string& key, Task<void> task, Condition is_obsolete) {
  if (!tasks_.insert(key).second) return;
  ports::spawn(logic, run_task(key, std::move(task), std::move(is_obsolete)));
}

Task<void> JobContext::run_task(std::string key, Task<void> task, Condition is_obsolete) {
  co_await ports::first_of(std::move(task), until(std::move(is_obsolete)));
  tasks_.erase(key);
}

}  // namespace drivers
