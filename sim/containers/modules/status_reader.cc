#include "sim/containers/modules/status_reader.h"

#include "containers/model/health/cluster_problems.h"
#include "containers/service/api/backup_changes.h"
#include "containers/service/api/json/metrics.h"
#include "containers/service/api/json/stack_json.h"
#include "containers/service/api/json/view_json.h"
#include "containers/service/api/json/volumes_json.h"
#include "containers/service/api/network/network_json.h"
#include "containers/service/modules/volume_backups/backup_routes.h"
#include "containers/service/modules/volume_jobs/job_routes.h"

namespace sim {
namespace {

void format_status(const drivers::ApiMoment& moment) {
  const container::State& state = *moment.view;
  for (const auto& [id, node] : state.nodes) (void)drivers::describe_node(moment, id);
  for (const auto& [name, stack] : state.stacks) (void)drivers::stack_json(moment, name);
  for (const auto& [id, job] : state.volume_jobs) {
    if (job.is_running()) (void)drivers::with_job_instances(state, id, job);
  }
  (void)container::cluster_problems(state, moment.date_ms());
  (void)drivers::readiness_of(moment);
  (void)drivers::describe_cluster(state);
  (void)drivers::stacks_json(moment);
  (void)drivers::instances_json(moment, "");
  (void)drivers::list_failovers(state);
  (void)drivers::all_settings(state);
  (void)drivers::git_backup_status(state);
  (void)drivers::container_samples(moment);
  (void)drivers::listed_volumes(state, "", {});
  (void)drivers::list_volume_jobs(state);
  (void)drivers::volume_backup_status(moment);
  (void)drivers::cluster_network_status(state);
  (void)drivers::list_networks(state);
  (void)drivers::list_services(state);
}

}  // namespace

ports::Task<void> read_status_of_each_view(drivers::ContainerService& node,
                                           const ports::Timers& timers) {
  for (;;) {
    const drivers::ApiMoment moment = drivers::moment_of(node, timers);
    format_status(moment);
    co_await node.changed(moment.view->applied);
  }
}

}  // namespace sim
