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

struct JobOptions {
  container::VolumeJobRequest request;
  bool may_replace = false;
  bool is_dry = false;
};

Result<JobOptions> parse_job_options(ApiCall& call) {
  TRY(const bool is_dry, call.parse_change());
  TRY(const auto kind, text_in(call.body, "kind"));
  TRY(const auto volume, text_in(call.body, "volume"));
  TRY(const auto node, text_in(call.body, "node"));
  TRY(const auto to, text_in(call.body, "to"));
  JobOptions options{
      {.volume = volume.value_or(""), .node = node.value_or(""), .to = to.value_or("")}};
  options.is_dry = is_dry;
  TRY(options.request.is_live, flag_in(call.body, "live", false));
  TRY(options.may_replace, flag_in(call.body, "replace", false));
  if (kind == "move") {
    TRY_VOID(check_names(call.body, {"kind", "volume", "node", "to"}));
  } else if (kind == "import") {
    options.request.kind = VolumeJob::Kind::import_archive;
    TRY_VOID(check_names(call.body, {"kind", "volume", "node", "replace"}));
  } else if (kind == "export") {
    options.request.kind = VolumeJob::Kind::export_archive;
    TRY_VOID(check_names(call.body, {"kind", "volume", "node", "live"}));
  } else {
    return core::fail(Errc::invalid, "'kind' must be move, import or export");
  }
  if (options.request.volume.empty()) return core::fail(Errc::invalid, "'volume' is required");
  if (to == "") return core::fail(Errc::invalid, "'to' must be NODE or drive:DRIVE");
  return options;
}

const char* job_state_text(const State& state, const VolumeJob& job) {
  if (job.is_running()) return "running";
  if (job.phase == VolumeJob::Phase::failed) return "failed";
  return unsettled_rows(state, job).empty() ? "done" : "switching";
}

/// A job that is only planned has the ID 0.
ApiJson volume_job_json(const State& state, core::Index id, const VolumeJob& job) {
  ApiJson volumes = ApiJson::array();
  for (const container::VolumeTransfer& one : job.transfers) {
    const VolumeKey old = retired_key(one.volume, state.cluster.identity, job.ended);
    const bool has_old_copy = !job.is_running() && state.volumes.rows.contains(old);
    volumes.push_back({{"name", one.volume.name},
                       {"location", location_text(destination_of(one), one.to)},
                       {"old_copy", text_or_null(has_old_copy ? old.name : "")}});
    if (!one.snapshot.empty()) volumes.back()["snapshot"] = one.snapshot;
  }
  return {{"id", core::raw(id)},
          {"kind", name_of(job.kind)},
          {"state", job_state_text(state, job)},
          {"worker", job.worker},
          {"volumes", std::move(volumes)},
          {"error", text_or_null(job.why)},
          {"warnings", job.warnings},
          {"changed_at", time_json(job.changed_ms)}};
}

ApiTask propose_volume_job(JobContext& context, JobOptions options) {
  for (int proposals = 1;; ++proposals) {
    container::StatePtr view = context.service.view();
    if (const core::Index same = find_same_move(*view, options.request); same != core::Index{}) {
      co_return with_job_instances(*view, same, view->volume_jobs.at(same));
    }
    CO_TRY(VolumeJob job, plan_volume_job(*view, options.request));
    job.changed_ms = context.timers.wall_now();
    if (job.transfers.empty()) {
      job.phase = VolumeJob::Phase::done;
      co_return with_job_instances(*view, core::Index{}, job);
    }
    CO_TRY(const auto found, co_await check_job_storage(context, job, JobStage::planned));
    const std::string name = job.transfers[0].volume.name;
    ApiJson json = with_job_instances(*view, core::Index{}, job);
    json["replaces_data"] = job.fills() && replaces_volume_data(*view, job.transfers[0], found[0]);
    if (options.is_dry) co_return json;
    if (json["replaces_data"] == true && !options.may_replace) {
      co_return core::fail(Errc::conflict, fmt::format("volume {} has data", name),
                           "confirm its replacement with --yes");
    }
    job.token = fmt::format("{:016x}", context.random.next());
    const container::Command begin = container::BeginVolumeJob{job, view->applied};
    CO_TRY(const cmdlog::Outcome outcome, co_await context.service.propose(begin));
    json["id"] = outcome.value;
    if (outcome.holds()) co_return json;
    if (proposals == kMaxJobProposals) {
      co_return tl::unexpected(refusal(outcome.verdict, "volume " + name));
    }
  }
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
Task<Result<JobReply>> relay_chunk(JobContext& context, std::string name, JobCall call) {
  CO_TRY(const auto found, co_await await_volume_job(context, name));
  const VolumeJob& job = found.second;
  const bool is_read = call.kind == JobCall::Kind::read;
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

ApiTask relay_import_chunk(JobContext& context, std::string name, JobCall call) {
  ApiJson json = ApiJson::object();
  json["received"] = call.position + call.bytes.size();
  CO_TRY_VOID(co_await relay_chunk(context, std::move(name), std::move(call)));
  co_return json;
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

ApiJson with_job_instances(const State& state, core::Index id, const VolumeJob& job) {
  std::set<std::string> names;
  for (const container::VolumeTransfer& one : job.transfers) {
    if (job.is_live && job.backup.method != container::BackupMethod::stop) break;
    const bool has_moved = job.phase == VolumeJob::Phase::done;
    for (const auto& user : instances_using(state, has_moved ? destination_of(one) : one.volume)) {
      if (!is_stopped(state.stacks.at(user.stack), user.service)) names.insert(text_of(user));
    }
  }
  ApiJson json = volume_job_json(state, id, job);
  json["instances"] = names;
  return json;
}

bool replaces_volume_data(const State& state, const container::VolumeTransfer& transfer,
                          const container::StorageState& found) {
  const auto row = state.volumes.rows.find(transfer.volume);
  const bool is_present = row != state.volumes.rows.end() &&
                          row->second.phase == container::VolumePhase::present &&
                          !has_lost_data(row->second, found);
  return is_present || (found.exists && !found.is_empty);
}

Result<ApiTask> begin_volume_job(ApiCall& call) {
  TRY(JobOptions options, parse_job_options(call));
  return propose_volume_job(job_context_of(call), std::move(options));
}

ApiJson volume_jobs_json(const State& state) {
  ApiJson jobs = ApiJson::array();
  for (const auto& [id, job] : state.volume_jobs) jobs.push_back(volume_job_json(state, id, job));
  return {{"jobs", std::move(jobs)}};
}

ApiTask show_volume_job(ApiCall& call) {
  static constexpr std::array kSteps{"waiting", "stopping", "copying", "verifying"};
  JobContext& context = job_context_of(call);
  CO_TRY(const auto found, co_await await_volume_job(context, call.name));
  const container::StatePtr view = context.service.view();
  const VolumeJob& job = found.second;
  ApiJson json = with_job_instances(*view, found.first, job);
  const std::vector<VolumeKey> unsettled = unsettled_rows(*view, job);
  if (!job.is_running() && unsettled.empty()) co_return json;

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
    const JobCall request{.kind = JobCall::Kind::progress, .id = {.job = found.first}};
    const auto reply = co_await context.send(node, request);
    progress = reply ? reply->progress : JobProgress{.problem = reply.error().context};
  }
  json["step"] = kSteps[std::min(static_cast<std::size_t>(progress.step), kSteps.size() - 1)];
  json["bytes"] = progress.bytes;
  json["problem"] = text_or_null(progress.problem);
  co_return json;
}

ApiTask cancel_volume_job(ApiCall& call) {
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
  const JobCall request{.kind = JobCall::Kind::read, .position = *number};
  auto reply =
      co_await ports::run_on(call.logic, relay_chunk(job_context_of(call), call.name, request));
  call.exchange.respond(reply
                            ? text_answer(200, "application/octet-stream", std::move(reply->bytes))
                            : error_answer(reply.error()));
}

Result<ApiTask> write_volume_archive(ApiCall& call) {
  JobCall request{.kind = JobCall::Kind::write, .bytes = std::move(call.exchange.request().body)};
  TRY(request.position, archive_position(call, "offset"));
  return relay_import_chunk(job_context_of(call), call.name, std::move(request));
}

Result<ApiJson> list_holding_volumes(const ApiMoment& now, const ApiCall& call) {
  TRY(const core::NodeId node, existing_node(*now.view, call.name));
  ApiJson volumes = ApiJson::array();
  for (const auto& [key, instances] : volumes_holding(*now.view, node)) {
    container::Words names;
    for (const container::InstanceKey& instance : instances) names.push_back(text_of(instance));
    volumes.push_back({{"name", key.name}, {"instances", names}});
  }
  return ApiJson{{"volumes", std::move(volumes)}};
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
