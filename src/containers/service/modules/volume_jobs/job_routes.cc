#include "containers/service/modules/volume_jobs/job_routes.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <limits>
#include <set>
#include <utility>

#include "base/core/encoding/number.h"
#include "base/drivers/http/json_answer.h"
#include "base/ports/concurrency.h"
#include "containers/model/volume_jobs/job_plan.h"
#include "containers/model/volume_jobs/job_status.h"
#include "containers/model/volumes/node_volumes.h"
#include "containers/model/volumes/volume_placement.h"
#include "containers/service/api/asked.h"
#include "containers/service/api/names.h"
#include "containers/service/modules/volume_jobs/storage_check.h"
#include "containers/service/modules/volume_jobs/volume_jobs_module.h"

namespace drivers {
namespace {

using container::State;
using container::VolumeJob;
using container::VolumeKey;
using core::Errc;
using core::Result;
using ports::Task;

constexpr int kMaxJobProposals = 3;  // A refusal updates the view, so the next plan is current.
constexpr std::uint64_t kMaxArchivePosition = std::numeric_limits<std::int64_t>::max();

Result<container::VolumeJobRequest> job_request_of(const api::NewVolumeJob& asked) {
  const auto refuse = [](const char* problem) { return core::fail(Errc::invalid, problem); };
  if (asked.to && asked.kind != "move") return refuse("'to' is only valid for a move");
  if (asked.replace && asked.kind != "import")
    return refuse("'replace' is only valid for an import");
  if (asked.live && asked.kind != "export") return refuse("'live' is only valid for an export");
  if (asked.volume.empty()) return refuse("'volume' is required");
  if (asked.to == "") return refuse("'to' must be NODE or drive:DRIVE");
  container::VolumeJobRequest request{.volume = asked.volume,
                                      .node = asked.node.value_or(""),
                                      .to = asked.to.value_or(""),
                                      .is_live = asked.live};
  if (asked.kind == "import") request.kind = VolumeJob::Kind::import_archive;
  if (asked.kind == "export") request.kind = VolumeJob::Kind::export_archive;
  return request;
}

const char* job_state_text(const State& state, const VolumeJob& job) {
  if (job.is_running()) return "running";
  if (job.phase == VolumeJob::Phase::failed) return "failed";
  return unsettled_rows(state, job).empty() ? "done" : "switching";
}

api::VolumeJob listed_job(const State& state, core::Index id, const VolumeJob& job) {
  std::vector<api::JobVolume> volumes;
  for (const container::VolumeTransfer& one : job.transfers) {
    const VolumeKey old = retired_key(one.volume, state.cluster.identity, job.ended);
    const bool has_old_copy = !job.is_running() && state.volumes.rows.contains(old);
    volumes.push_back({.name = one.volume.name,
                       .location = location_text(destination_of(one), one.to),
                       .old_copy = unless_empty(has_old_copy ? old.name : ""),
                       .snapshot = one.snapshot});
  }
  return {.id = core::raw(id),
          .kind = name_of(job.kind),
          .state = job_state_text(state, job),
          .worker = job.worker,
          .volumes = std::move(volumes),
          .error = unless_empty(job.why),
          .warnings = job.warnings,
          .changed_at = time_text(job.changed_ms)};
}

/// Another node may have begun the job a moment ago.
Task<Result<std::pair<core::Index, VolumeJob>>> await_volume_job(JobContext& context,
                                                                 std::string name) {
  const core::Index id{core::parse_number<std::uint64_t>(name).value_or(0)};
  const auto is_applied = [id](const State& state) { return state.applied >= id; };
  (void)co_await context.until(is_applied, kJobCallWait);
  const container::StatePtr view = context.service.view();
  if (!view->volume_jobs.contains(id)) {
    co_return core::fail(Errc::not_found, fmt::format("volume job '{}' does not exist", name),
                         "see `clouduler volume jobs`");
  }
  co_return std::pair(id, view->volume_jobs.at(id));
}

/// Passes a chunk's call to the job's worker. unavailable: the client repeats the request.
template <class Request>
Task<Result<JobReply>> relay_chunk(JobContext& context, std::string name, Request call) {
  CO_TRY(const auto found, co_await await_volume_job(context, name));
  const VolumeJob& job = found.second;
  const bool is_read = std::is_same_v<Request, ReadArchiveChunk>;
  if (job.kind != (is_read ? VolumeJob::Kind::export_archive : VolumeJob::Kind::import_archive)) {
    co_return core::fail(Errc::invalid, fmt::format("volume job {} is not an {}", name,
                                                    is_read ? "export" : "import"));
  }
  if (!job.is_running()) {
    co_return core::fail(Errc::conflict, fmt::format("volume job {} has ended{}{}", name,
                                                     job.why.empty() ? "" : ": ", job.why));
  }
  call.id.job = found.first;
  auto reply = co_await context.send(job.worker, std::move(call));
  if (reply ? reply->is_ready : reply.error().code != Errc::not_found) co_return reply;
  co_return core::fail(Errc::unavailable, "the job is not ready for the chunk", "retry");
}

Task<Result<api::ArchiveReceived>> relay_import_chunk(JobContext& context, std::string name,
                                                      WriteImportChunk call) {
  const api::ArchiveReceived response{.received = call.offset + call.bytes.size()};
  CO_TRY_VOID(co_await relay_chunk(context, std::move(name), std::move(call)));
  co_return response;
}

Result<std::uint64_t> archive_position(const ApiCall& call, const char* name) {
  TRY(const auto position, number_in(call.query, name, kMaxArchivePosition));
  if (position) return *position;
  return core::fail(Errc::invalid, fmt::format("the query parameter '{}' is required", name));
}

JobContext& job_context_of(const ApiCall& call) {
  return call.options.modules.volume_jobs->context();
}

}  // namespace

api::VolumeJob with_job_instances(const State& state, core::Index id, const VolumeJob& job) {
  std::set<std::string> names;
  for (const container::VolumeTransfer& one : job.transfers) {
    if (job.is_live && job.backup.method != container::BackupMethod::stop) break;
    const bool has_moved = job.phase == VolumeJob::Phase::done;
    for (const auto& user : instances_using(state, has_moved ? destination_of(one) : one.volume)) {
      if (!is_stopped(state.stacks.at(user.stack), user.service)) names.insert(text_of(user));
    }
  }
  api::VolumeJob response = listed_job(state, id, job);
  response.instances.emplace(names.begin(), names.end());
  return response;
}

bool replaces_volume_data(const State& state, const container::VolumeTransfer& transfer,
                          const container::StorageState& found) {
  const auto row = state.volumes.rows.find(transfer.volume);
  const bool is_present = row != state.volumes.rows.end() &&
                          row->second.phase == container::VolumePhase::present &&
                          !has_lost_data(row->second, found);
  return is_present || (found.exists && !found.is_empty);
}

VolumeJobTask begin_volume_job(ApiCall& call, api::NewVolumeJob asked) {
  JobContext& context = job_context_of(call);
  CO_TRY(const container::VolumeJobRequest request, job_request_of(asked));
  for (int proposals = 1;; ++proposals) {
    container::StatePtr view = context.service.view();
    if (const core::Index same = find_same_move(*view, request); same != core::Index{}) {
      co_return with_job_instances(*view, same, view->volume_jobs.at(same));
    }
    CO_TRY(VolumeJob job, plan_volume_job(*view, request));
    job.changed_ms = context.timers.wall_now();
    if (job.transfers.empty()) {
      job.phase = VolumeJob::Phase::done;
      co_return with_job_instances(*view, core::Index{}, job);
    }
    CO_TRY(const auto found, co_await check_job_storage(context, job, JobStage::planned));
    const std::string name = job.transfers[0].volume.name;
    api::VolumeJob response = with_job_instances(*view, core::Index{}, job);
    response.replaces_data = job.fills() && replaces_volume_data(*view, job.transfers[0], found[0]);
    if (asked.dry_run) co_return response;
    if (response.replaces_data == true && !asked.replace) {
      co_return core::fail(Errc::conflict, fmt::format("volume {} has data", name),
                           "confirm its replacement with --yes");
    }
    job.token = fmt::format("{:016x}", context.random.next());
    const container::Command begin = container::BeginVolumeJob{job, view->applied};
    CO_TRY(const cmdlog::Outcome outcome, co_await context.service.propose(begin));
    response.id = outcome.value;
    if (outcome.holds()) co_return response;
    if (proposals == kMaxJobProposals) {
      co_return std::unexpected(refusal(outcome.verdict, "volume " + name));
    }
  }
}

api::VolumeJobList list_volume_jobs(const State& state) {
  api::VolumeJobList list;
  for (const auto& [id, job] : state.volume_jobs) list.jobs.push_back(listed_job(state, id, job));
  return list;
}

VolumeJobTask show_volume_job(ApiCall& call) {
  static constexpr std::array kSteps{"waiting", "stopping", "copying", "verifying"};
  JobContext& context = job_context_of(call);
  CO_TRY(const auto found, co_await await_volume_job(context, call.name));
  const container::StatePtr view = context.service.view();
  const VolumeJob& job = found.second;
  api::VolumeJob response = with_job_instances(*view, found.first, job);
  const std::vector<VolumeKey> unsettled = unsettled_rows(*view, job);
  if (!job.is_running() && unsettled.empty()) co_return response;

  std::string node = job.worker;
  JobProgress progress;
  if (job.is_running()) {
    progress.problem = find_job_problem(*view, job);
  } else {
    const container::Storage& storage = view->volumes.rows.at(unsettled[0]).storage;
    node = choose_node(*view, unsettled[0], storage, node);
    progress.problem = find_access_problem(*view, node, storage);
  }
  if (progress.problem.empty()) {
    const ReadJobProgress request{.id = {.job = found.first}};
    const auto reply = co_await context.send(node, request);
    progress = reply ? reply->progress : JobProgress{.problem = reply.error().context};
  }
  response.progress = api::VolumeJobProgress{
      .step = kSteps[std::min(static_cast<std::size_t>(progress.step), kSteps.size() - 1)],
      .bytes = progress.bytes,
      .problem = unless_empty(progress.problem)};
  co_return response;
}

VolumeJobTask cancel_volume_job(ApiCall& call) {
  CO_TRY(const auto found, co_await await_volume_job(job_context_of(call), call.name));
  const container::Command end = container::EndVolumeJob{
      .job = found.first, .why = "an operator cancelled it", .at_ms = call.timers.wall_now()};
  if (found.second.is_running()) CO_TRY_VOID(co_await call.service.propose(end));
  CO_TRY(const auto ended, co_await await_volume_job(job_context_of(call), call.name));
  if (ended.second.phase == VolumeJob::Phase::failed) {
    co_return with_job_instances(*call.service.view(), ended.first, ended.second);
  }
  co_return core::fail(Errc::conflict,
                       fmt::format("volume job {} has already succeeded", call.name));
}

Task<void> read_volume_archive(ApiCall& call) {
  const auto number = archive_position(call, "chunk");
  if (!number) co_return call.exchange.respond(error_answer(number.error()));
  const ReadArchiveChunk request{.chunk = *number};
  auto reply =
      co_await ports::run_on(call.logic, relay_chunk(job_context_of(call), call.name, request));
  call.exchange.respond(reply
                            ? text_answer(200, "application/octet-stream", std::move(reply->bytes))
                            : error_answer(reply.error()));
}

Result<Task<Result<api::ArchiveReceived>>> write_volume_archive(ApiCall& call) {
  WriteImportChunk request{.bytes = std::move(call.exchange.request().body)};
  TRY(request.offset, archive_position(call, "offset"));
  return relay_import_chunk(job_context_of(call), call.name, std::move(request));
}

Result<api::HoldingVolumeList> list_holding_volumes(const ApiMoment& now, const ApiCall& call) {
  TRY(const core::NodeId node, existing_node(*now.view, call.name));
  api::HoldingVolumeList list;
  for (const auto& [key, instances] : volumes_holding(*now.view, node)) {
    container::Words names;
    for (const container::InstanceKey& instance : instances) names.push_back(text_of(instance));
    list.volumes.push_back({.name = key.name, .instances = names});
  }
  return list;
}

std::vector<std::string> drain_volume_warnings(const State& state, core::NodeId node) {
  std::map<container::InstanceKey, container::Words> held;
  for (const auto& [key, instances] : volumes_holding(state, node)) {
    for (const container::InstanceKey& instance : instances) {
      const std::vector<container::DataPin> pins = pins_against(state, instance, core::NodeId{});
      if (std::ranges::count(pins, key, &container::DataPin::volume) == 0) continue;
      held[instance].push_back(key.name);
    }
  }
  std::vector<std::string> warnings;
  warnings.reserve(held.size());
  for (const auto& [instance, names] : held) {
    warnings.push_back(fmt::format(
        "{0} is held on node {1} by volume {2}; run `clouduler node drain {1} --move-volumes`{3}",
        text_of(instance), node_name(state, node), fmt::join(names, " and volume "),
        state.nodes.at(node).is_reachable ? "" : " when the node is reachable again"));
  }
  return warnings;
}

}  // namespace drivers
