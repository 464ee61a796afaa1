#include "sim/containers/modules/status_reader.h"

#include "base/core/check.h"
#include "containers/service/api/backup_changes.h"
#include "containers/service/api/json/metrics.h"
#include "containers/service/api/json/view_json.h"
#include "containers/service/api/json/volumes_json.h"
#include "containers/service/api/network/network_json.h"
#include "containers/service/modules/volume_backups/backup_routes.h"
#include "containers/service/modules/volume_jobs/job_routes.h"

namespace sim {
namespace {

void format_status(const drivers::ApiMoment& moment) {
  const container::State& state = *moment.view;
  for (const auto& [id, node] : state.nodes) CHECK(drivers::node_json(moment, node.name));
  for (const auto& [name, stack] : state.stacks) CHECK(drivers::stack_json(moment, name));
  for (const auto& [key, row] : state.instances) CHECK(drivers::instance_json(moment, key));
  for (const auto& [id, job] : state.volume_jobs) {
    if (job.is_running()) (void)drivers::with_job_instances(state, id, job);
  }
  (void)drivers::ready_json(moment);
  (void)drivers::cluster_json(state);
  (void)drivers::stacks_json(moment);
  (void)drivers::instances_json(moment, "");
  (void)drivers::failovers_json(moment);
  (void)drivers::settings_json(state);
  (void)drivers::backup_json(state);
  (void)drivers::container_samples(moment);
  (void)drivers::volume_list_json(state, "", {});
  (void)drivers::volume_jobs_json(state);
  (void)drivers::volume_backups_json(moment);
  (void)drivers::network_status_json(state);
  (void)drivers::networks_json(state);
  (void)drivers::services_json(state);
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
