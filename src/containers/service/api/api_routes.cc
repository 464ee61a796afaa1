#include "containers/service/api/api_routes.h"

#include <algorithm>
#include <type_traits>
#include <variant>

#include "base/drivers/access/token_routes.h"
#include "base/http/openapi.h"
#include "base/http/target.h"
#include "containers/model/api/monitoring.h"
#include "containers/ports/volume_copies.h"
#include "containers/service/api/api_handler.h"
#include "containers/service/api/asked.h"
#include "containers/service/api/backup_changes.h"
#include "containers/service/api/changes.h"
#include "containers/service/api/file_request.h"
#include "containers/service/api/json/backups_json.h"
#include "containers/service/api/json/stack_json.h"
#include "containers/service/api/network/network_json.h"
#include "containers/service/api/network/network_routes.h"
#include "containers/service/api/network/network_settings_json.h"
#include "containers/service/api/reads.h"
#include "containers/service/api/releases/rebalancing.h"
#include "containers/service/api/releases/release_json.h"
#include "containers/service/api/releases/stack_changes.h"
#include "containers/service/api/releases/stack_operations.h"
#include "containers/service/api/releases/stack_survival.h"
#include "containers/service/api/row_handlers.h"
#include "containers/service/modules/drives/drives_module.h"
#include "containers/service/modules/exec/exec_module.h"
#include "containers/service/modules/health/status_route.h"
#include "containers/service/modules/https/https_routes.h"
#include "containers/service/modules/images/images_module.h"
#include "containers/service/modules/logs/logs_module.h"
#include "containers/service/modules/network/network_module.h"
#include "containers/service/modules/notifications/notification_routes.h"
#include "containers/service/modules/run/run_module.h"
#include "containers/service/modules/stats/stats_module.h"
#include "containers/service/modules/storage/storage_routes.h"
#include "containers/service/modules/storage/storage_status.h"
#include "containers/service/modules/volume_backups/backup_routes.h"
#include "containers/service/modules/volume_backups/policy_routes.h"
#include "containers/service/modules/volume_jobs/job_routes.h"
#include "containers/service/modules/volumes/volume_restore.h"
#include "containers/service/modules/volumes/volumes_module.h"

namespace drivers {
namespace route_rows {
namespace {

using http::kAdmin, http::kOperator, http::kPublic, http::kViewer;
using http::kAnyMethod, http::kDelete, http::kPost, http::kPut, http::kRead;
using http::kListenerLimit, http::kNoBody;
using Section = RouteSection<ContainerApi>;

constexpr http::Methods kSet = kPut | kPost;
constexpr std::size_t kMaxRunBody = std::size_t{128} << 10;  // Linux's limit for one argument.

ports::Task<void> serve_container_openapi(ContainerApi&, RouteCall route) {
  const std::vector<const http::RouteTable*> tables(1, &route.table);
  co_return route.respond(http::openapi_document(tables));
}

// clang-format off
Section cluster_section() {
  return {"Health and cluster", {
    {kRead, "/health", kPublic, kNoBody, with<serve_health>(),
     "Returns 200 while the process runs.",
     {.response = core::kTypeOf<http::Health>}},
    {kAnyMethod, "/health", kPublic, kNoBody, with<serve_health>()},
    {kRead, "/ready", kPublic, kNoBody, with<serve_readiness>(),
     "Reports whether the node has registered, has a quorum and is not fenced. If not, the "
     "status is 503, with a `reason`. `quorum_age` is the time since the last confirmed quorum, "
     "and `guard_stops_in` the time until containers stop if no quorum is confirmed again.",
     {.response = core::kTypeOf<std::variant<api::Readiness, http::Error>>, .statuses = "200 503"}},
    {kRead, "/metrics", kViewer, kNoBody, with<serve_metrics>(),
     "Returns metrics in the Prometheus text format.", {.response = "text/plain"}},
    {kRead, "/v1/openapi.json", kViewer, kNoBody, serve_container_openapi,
     "Returns the OpenAPI 3.1 document of this API.", {.response = core::kTypeOf<ApiJson>}},
    {kRead, "/v1/status", kViewer, kNoBody, with<show_status>(),
     "Returns the problems, nodes and stacks as the responding node knows them, also without a "
     "quorum. `state` is the severity of the worst problem, or `ok` if all are notices."},
    {kRead, "/v1/cluster", kViewer, kNoBody, from_view<describe_cluster>(),
     "Returns the cluster's identity and format level. `newest_format` is that of the "
     "responding node. During a key rotation, `key_rotation` has the step and the nodes that it "
     "waits for."},
    {kPost, "/v1/cluster/rotate-keys", kAdmin, kListenerLimit, with<rotate_cluster_keys>(),
     "Starts a key rotation. Returns 409 on a learner, or while an earlier rotation is past "
     "step 1."},
    {kPost, "/v1/cluster/finalize-upgrade", kAdmin, kListenerLimit,
     with<finalize_container_upgrade>(),
     "Raises the format level. Returns 409 with the names of nodes that run an older release."},
    {kRead, "/v1/events", kViewer, kNoBody, with<list_events>(),
     "Lists the events after an index, oldest first. Without `after`, returns the newest "
     "events. The default `limit` is 100, and the cluster keeps 1,000.",
     {.query = "{after?:uint, limit?:0..10000}"}},
    {kRead, "/v1/failovers", kViewer, kNoBody, from_view<list_failovers>(),
     "Lists the failovers. `silent_before` is how long the node had been unresponsive, and "
     "`placed` counts those of its `instances` that were placed elsewhere."},
  }};
}

Section node_section() {
  return {"Nodes", {
    {kRead, "/v1/nodes", kViewer, kNoBody, from_view<list_nodes>(),
     "Lists the nodes. Warns about an even number of voters and about the cluster network."},
    {kRead, "/v1/nodes/{name}", kViewer, kNoBody, with<show_node>(),
     "Returns one node with its host's details and its instances."},
    {kRead, "/v1/nodes/{name}/rehearsal", kViewer, kNoBody, with<show_rehearsal>(),
     "Simulates the node's failure without changing anything. `quorum` is false if too few "
     "voters would remain. Each instance has either the target node `to` with the maximum delay "
     "`in`, or `why` it cannot move."},
    {kRead, "/v1/nodes/{name}/volumes", kViewer, kNoBody, with<list_holding_volumes>(),
     "Lists the volumes that keep instances on the node."},
    {kSet, "/v1/nodes/{name}", kOperator, kListenerLimit, with<change_node>(),
     "Sets the node's availability or role. A drain returns the instances that are `moving`, "
     "and those `stranded` because no other node can run them."},
    {kDelete, "/v1/nodes/{name}", kAdmin, kListenerLimit, with<remove_node>(),
     "Removes the node permanently. Warns if it must keep running until another node leads. "
     "Returns 409 if the cluster's own storage would stop without the node."},
    {kPost, "/v1/nodes/{name}/confirm-down", kAdmin, kListenerLimit, with<confirm_node_down>(),
     "Declares that an unreachable node's machine is off. `confirm` repeats the node's name."},
    {kRead, "/v1/tokens", kViewer, kNoBody, from_view<list_join_tokens>(),
     "Lists the join tokens without their secrets."},
    {kPost, "/v1/tokens", kAdmin, kListenerLimit, with<create_join_token>(),
     "Creates a join token and returns it once. The defaults are `voter` and `1h`, and the "
     "maximum `ttl` is 30 days."},
    {kDelete, "/v1/tokens/{id}", kAdmin, kListenerLimit, with<revoke_join_token>(),
     "Revokes a join token."},
  }};
}

Section stack_section() {
  return {"Stacks", {
    {kRead, "/v1/stacks", kViewer, kNoBody, from_view<stacks_json>(),
     "Lists the stacks. `up` counts the instances that are up."},
    {kRead, "/v1/stacks/{name}", kViewer, kNoBody, with<show_stack>(),
     "Returns one stack with its services, instances and compose text. `variables` and `files` "
     "have only names, and `files` is `null` if the files were not stored."},
    {kSet, "/v1/stacks/{name}", kOperator, kMaxDeployBodyBytes, with<deploy_stack>(),
     "Deploys the stack.", {.request = core::kTypeOf<api::Deploy>}},
    {kSet, "/v1/stacks", kOperator, kMaxDeployBodyBytes, with<deploy_stack>(),
     "Deploys the stack that the body's `name` field names.",
     {.request = core::kTypeOf<api::Deploy>}},
    {kDelete, "/v1/stacks/{name}", kOperator, kListenerLimit, with<remove_stack>(),
     "Removes the stack. Returns the number of containers that are still `stopping`, and warns "
     "about those on unreachable nodes."},
    {kRead, "/v1/stacks/{name}/history", kViewer, kNoBody, with<show_stack_history>(),
     "Lists the stack's versions, newest first. The oldest has no `changes`."},
    {kPost, "/v1/stacks/{name}/rollback", kOperator, kListenerLimit, with<roll_back_stack>(),
     "Deploys an earlier version. `dry_run`, `pull_wait` and `pulling` are as for a deploy."},
    {kRead, "/v1/stacks/{name}/survival", kViewer, kNoBody, with<show_stack_survival>(),
     "Computes whether the stack survives the loss of any one node, as a deploy does."},
    {kPost, "/v1/stacks/{name}/stop", kOperator, kListenerLimit, with<stop_stack>(),
     "Stops the stack's containers. `since` is an `applied_index` of the stack that shows it."},
    {kPost, "/v1/stacks/{name}/start", kOperator, kListenerLimit, with<start_stack>(),
     "Starts all stopped services of the stack. It checks their volumes as a deploy does."},
  }};
}

Section service_section() {
  return {"Services", {
    {kRead, "/v1/services", kViewer, kNoBody, from_view<list_services>(),
     "Lists the services of all stacks, including those outside the cluster network."},
    {kRead, "/v1/services/{id}", kViewer, kNoBody, with<show_service>(),
     "Returns one service. Its ID is `STACK.SERVICE`."},
    {kPost, "/v1/services/{id}/restart", kOperator, kListenerLimit, with<restart_service>(),
     "Starts a rolling restart. `since` is as in the stack's `updates`."},
    {kPost, "/v1/services/{id}/stop", kOperator, kListenerLimit, with<stop_service>(),
     "Stops the service's containers."},
    {kPost, "/v1/services/{id}/start", kOperator, kListenerLimit, with<start_service>(),
     "Starts a stopped service. It checks its volumes as a deploy does."},
    {kPost, "/v1/services/{id}/scale", kOperator, kListenerLimit, with<scale_service>(),
     "Sets the number of replicas. A dry run only checks the request."},
    {kPost, "/v1/services/{id}/run", kOperator, kMaxRunBody, with<start_one_off_run>(),
     "Starts a one-off run, and returns its instance and its temporary stack. A repeated "
     "request with the same `key` (up to 16 digits and lowercase letters) starts no second run."},
    {kRead, "/v1/discovery/traefik", kViewer, kNoBody, with<show_traefik_config>(),
     "Returns the configuration for Traefik's HTTP provider. A fenced node returns 503.",
     {.query = "{network?:str}"}},
    {kRead, "/v1/discovery/prometheus", kViewer, kNoBody, with<show_prometheus_targets>(),
     "Returns the targets for Prometheus's HTTP service discovery. A fenced node returns 503.",
     {.query = "{network?:str}"}},
  }};
}

Section instance_section() {
  return {"Instances", {
    {kRead, "/v1/instances", kViewer, kNoBody, with<list_instances>(),
     "Lists the instances of one stack or of all stacks.",
     {.query = "{stack?:str}"}},
    {kRead, "/v1/instances/{id}", kViewer, kNoBody, with<show_instance>(),
     "Returns one instance. `moves_with` lists the instances that must run on the same node."},
    {kPost, "/v1/instances/{id}/move", kOperator, kListenerLimit, with<move_instance>(),
     "Moves the instance to a node. Returns 409 if the instance needs the cluster network and "
     "the network is down on that node."},
    {kPost, "/v1/instances/{id}/exec", kOperator, kListenerLimit, with<serve_exec>(),
     "Runs a command in the instance's container. The request must upgrade the connection to "
     "the exec protocol.",
     {.request = core::kTypeOf<api::ExecRequest>, .statuses = "101"}},
    {kAnyMethod, "/v1/instances/{id}/exec", kOperator, kNoBody, with<serve_exec>()},
    {kPost, "/v1/instances/{id}/attach", kOperator, kListenerLimit, with<serve_attach>(),
     "Starts a one-off run that awaits a client, and connects to its streams. The request must "
     "upgrade the connection to the exec protocol.",
     {.request = core::kTypeOf<api::TerminalSize>, .statuses = "101"}},
    {kRead, "/v1/rebalance", kViewer, kNoBody, from_view<show_rebalance_plan>(),
     "Plans the moves that would balance the nodes."},
    {kPost, "/v1/rebalance", kOperator, kListenerLimit, with<start_rebalance_move>(),
     "Starts the first of a plan's remaining moves. Returns 409 if any of them is stale."},
  }};
}

Section monitoring_section() {
  constexpr std::string_view kLogQuery =
      "{tail?:0..100000|'all', since?:str, follow?:0..1, until_done?:0..1}";
  return {"Logs, health checks and resource use", {
    {kRead, "/v1/stacks/{name}/logs", kViewer, kNoBody, with<serve_logs, LogScope::stack>(),
     "Streams the logs of the stack's containers, merged by time. Each line is a `LogRecord` or "
     "is empty.", {.query = kLogQuery, .response = "application/x-ndjson"}},
    {kRead, "/v1/services/{id}/logs", kViewer, kNoBody, with<serve_logs, LogScope::service>(),
     "Streams the logs of the service's containers.",
     {.query = kLogQuery, .response = "application/x-ndjson"}},
    {kRead, "/v1/instances/{id}/logs", kViewer, kNoBody, with<serve_logs, LogScope::instance>(),
     "Returns the last `lines` (100) of the log as text. `exited=1` selects the last exited "
     "container, of which the node keeps 1,000 lines (at most 256 KiB). `previous=1` selects "
     "the container that ended last on any node. `format`, `follow` and `since` select a "
     "stream.",
     {.query = "{lines?:0..100000, exited?:0..1, previous?:0..1, format?:'ndjson', "
               "tail?:0..100000|'all', since?:str, follow?:0..1, until_done?:0..1}",
      .response = "text/plain application/x-ndjson"}},
    {kRead, "/v1/instances/{id}/health", kViewer, kNoBody, with<show_instance_health>(),
     "Returns the results of the latest health checks, oldest first."},
    {kRead, "/v1/stacks/{name}/stats", kViewer, kNoBody, with<show_stack_stats>(),
     "Returns the resource use of the stack's instances."},
    {kRead, "/v1/stats", kViewer, kNoBody, with<show_node_stats>(),
     "Returns the resource use of each node's containers."},
  }};
}

Section network_section() {
  return {"Cluster network", {
    {kRead, "/v1/network", kViewer, kNoBody, from_view<cluster_network_status>(),
     "Returns the state of the tunnel and of the floating IP."},
    {kRead, "/v1/network/checks", kViewer, kNoBody, with<show_network_checks>(),
     "Makes each reachable node send test packets through DNS, a virtual IP, its published ports "
     "and each tunnel. Takes up to 15 seconds."},
    {kRead, "/v1/stacks/{name}/ports", kViewer, kNoBody, with<show_stack_ports>(),
     "Asks the reachable nodes where the stack's fixed published ports are open, and why they are "
     "closed elsewhere. `assigned` has the host ports that Docker has chosen, and "
     "`disconnected` the instances whose container is off one of its networks."},
    {kRead, "/v1/networks", kViewer, kNoBody, from_view<list_networks>(),
     "Lists the networks that span the cluster. Single-node Docker networks are not listed."},
    {kRead, "/v1/networks/{name}", kViewer, kNoBody, with<show_network>(),
     "Returns one network."},
    {kSet, "/v1/networks/{name}", kOperator, kListenerLimit, with<create_cluster_network>(),
     "Creates a standalone network. Repeating the request changes nothing. Returns 409 if the "
     "cluster network is off, or if a different network has the name."},
    {kDelete, "/v1/networks/{name}", kOperator, kListenerLimit, with<remove_cluster_network>(),
     "Removes a standalone network. Returns 409 while a stack uses it."},
  }};
}

Section file_section() {
  constexpr bool kConfig = false;
  constexpr bool kSecret = true;
  return {"Configs and secrets", {
    {kRead, "/v1/configs", kViewer, kNoBody, from_view<list_configs>(),
     "Lists the configs."},
    {kRead, "/v1/configs/{name}", kViewer, kNoBody, with<show_kept_file, kConfig>(),
     "Returns one config with its content."},
    {kSet, "/v1/configs/{name}", kOperator, kListenerLimit, with<put_kept_file, kConfig>(),
     "Creates (POST) or replaces (PUT) a config. The instances that use it restart."},
    {kDelete, "/v1/configs/{name}", kOperator, kListenerLimit, with<remove_kept_file, kConfig>(),
     "Removes the config. Returns 409 while a stack uses it."},
    {kRead, "/v1/secrets", kViewer, kNoBody, from_view<list_secrets>(),
     "Lists the secrets."},
    {kRead, "/v1/secrets/{name}", kViewer, kNoBody, with<show_kept_file, kSecret>(),
     "Returns one secret without its value."},
    {kSet, "/v1/secrets/{name}", kOperator, kListenerLimit, with<put_kept_file, kSecret>(),
     "Creates (POST) or replaces (PUT) a secret. The instances that use it restart."},
    {kDelete, "/v1/secrets/{name}", kOperator, kListenerLimit, with<remove_kept_file, kSecret>(),
     "Removes the secret. Returns 409 while a stack uses it."},
  }};
}

Section storage_section() {
  return {"Volumes and drives", {
    {kRead, "/v1/volumes", kViewer, kNoBody, with<list_volumes>(),
     "Lists the volumes of one node or of all nodes. Warns about nodes that did not respond. "
     "Only a volume that the cluster has recorded has `type` and the fields after it. `node` is "
     "empty on a replicated drive.",
     {.query = "{node?:str}"}},
    {kPost, "/v1/volumes", kOperator, kListenerLimit, with<restore_volume_rows>(),
     "Adds up to 10,000 volume records from a backup, as `missing` or `retired`. A volume that "
     "the cluster already has keeps its record."},
    {kDelete, "/v1/volumes/{name}", kOperator, kListenerLimit, with<remove_volume>(),
     "Deletes a volume's data and then its record. Returns 409 if the volume is in use or the "
     "name is ambiguous. For data on a drive, `confirm` must repeat the name. With `forget=true`, "
     "only the record is dropped.",
     {.query = "{node?:str, confirm?:str, forget?:'true'|'false'}"}},
    {kRead, "/v1/volume-jobs", kViewer, kNoBody, from_view<list_volume_jobs>(),
     "Lists the running jobs, the 100 backups that ended last, and 100 other ended jobs."},
    {kPost, "/v1/volume-jobs", kOperator, kListenerLimit, with<begin_volume_job>(),
     "Begins a move, an import or an export, and stops the job's `instances`. A move without "
     "`to` selects another node, and a repeated move returns the running job. An import that "
     "`replaces_data` returns 409 without `replace`. The `id` is 0 if no job was begun."},
    {kRead, "/v1/volume-jobs/{id}", kViewer, kNoBody, with<show_volume_job>(),
     "Returns one job, and its progress until it has ended."},
    {kDelete, "/v1/volume-jobs/{id}", kOperator, kNoBody, with<cancel_volume_job>(),
     "Cancels a job. Returns 409 if it has switched to the new data."},
    {kRead, "/v1/volume-jobs/{id}/archive", kOperator, kNoBody, with<read_volume_archive>(),
     "Returns 1 MiB of an export's archive. Request the chunks in order, from 0 until one is "
     "empty, and repeat a request after a 503. The archive is valid once the job is `done`.",
     {.query = "{chunk:uint}", .response = "application/octet-stream"}},
    {kPut, "/v1/volume-jobs/{id}/archive", kOperator, ports::kArchiveChunkBytes,
     with<write_volume_archive>(),
     "Appends up to 1 MiB to an import's archive. An empty body ends the archive. Repeat a "
     "request after a 503. The request needs the header `X-Clouduler: 1`.",
     {.query = "{offset:uint}", .request = "application/octet-stream"}},
    {kRead, "/v1/drives", kViewer, kNoBody, with<list_drives>(),
     "Lists the drives with their state on each node."},
  }};
}

Section own_storage_section() {
  return {"Storage", {
    {kRead, "/v1/storage", kViewer, kNoBody, with<show_storage>(),
     "Asks Ceph for the state of the cluster's own storage. `copies` counts the current copies of "
     "the data that has the fewest, and `pending` lists the unfinished work. A disk's `device` is "
     "empty if its current name is unknown."},
    {kPost, "/v1/storage/init", kAdmin, kListenerLimit, with<add_storage_disks, true>(),
     "Begins to set up the storage. This and the next seven routes return 409 with one line for "
     "each failed check. An empty `plan` means that the change is already recorded. With the "
     "`plan` of a dry run in the request, any other plan is refused."},
    {kPost, "/v1/storage/add", kAdmin, kListenerLimit, with<add_storage_disks, false>(),
     "Begins to add disks."},
    {kPost, "/v1/storage/remove", kAdmin, kListenerLimit, with<remove_storage_disks>(),
     "Begins to remove a disk, which is a device or `osd.N`, or all of the node's disks."},
    {kPost, "/v1/storage/replace", kAdmin, kListenerLimit, with<replace_storage_disk>(),
     "Begins to replace the disk `old` with the device."},
    {kPost, "/v1/storage/restart", kAdmin, kListenerLimit, with<restart_storage>(),
     "Begins to restart Ceph's daemons on one node or on all."},
    {kPost, "/v1/storage/forget", kAdmin, kListenerLimit, with<forget_storage>(),
     "Drops the cluster's record of the storage. Ceph and the drive keep running."},
    {kPost, "/v1/storage/wipe", kAdmin, kListenerLimit, with<wipe_storage_disk>(),
     "Erases the labels of a stopped OSD that Ceph has released, or whose cluster has the fsid "
     "`destroy_all_data`. `device` is a path or the OSD's UUID."},
    {kPost, "/v1/storage/protect", kAdmin, kListenerLimit, with<protect_storage>(),
     "Closes the directory above the drive's mount to all users but root, on every node. Fails with 409 if a node may still be open."},
    {kPost, "/v1/storage/buckets", kAdmin, kListenerLimit, with<create_storage_bucket>(),
     "Starts an S3 gateway on every node, and returns the keys of a bucket, which it creates if "
     "necessary. Repeat the request after a 503."},
    {kPost, "/v1/storage/pools", kAdmin, kListenerLimit, with<create_storage_pool>(),
     "Returns the key of a Ceph user that can access only the pool `clouduler-NAME`, and creates "
     "both if necessary. Repeat the request after a 503."},
  }};
}

Section volume_backup_section() {
  return {"Volume backups and quotas", {
    {kRead, "/v1/volume-backups", kViewer, kNoBody, from_view<volume_backup_status>(),
     "Returns each volume's method and last backup, and the running backup `job`. One job backs "
     "up the volumes that have the same `group`."},
    {kPost, "/v1/volume-backups", kOperator, kListenerLimit, with<begin_volume_backup>(),
     "Begins the backup of the volume's group. Returns 409 while another backup is running."},
    {kPut, "/v1/volume-backups/repository", kOperator, kListenerLimit, with<set_backup_repository>(),
     "Opens or creates a restic repository, stores its secrets, and turns backups on. An omitted "
     "secret keeps its value. Warns about nodes that cannot open the repository."},
    {kRead, "/v1/volume-backups/snapshots", kViewer, kNoBody, with<list_volume_snapshots>(),
     "Lists the snapshots in the repository, oldest first. Warns if there is no repository."},
    {kPost, "/v1/volume-backups/restore-plan", kOperator, kListenerLimit,
     with<plan_volume_restore_request>(),
     "Chooses the snapshots for a restore of `volumes`, of a `stack`, or of `all` missing "
     "volumes. It changes nothing."},
    {kPost, "/v1/volume-backups/restore", kOperator, kListenerLimit, with<begin_volume_restore>(),
     "Begins the restore of one group of a plan. `node` is the new node of volumes whose node is "
     "not a member. Returns 409 without `replace` if a volume has data."},
    {kPut, "/v1/volumes/{name}/backup-method", kOperator, kListenerLimit, with<set_backup_method>(),
     "Chooses how the volume is backed up."},
    {kPost, "/v1/volumes/{name}/resume-backups", kOperator, kListenerLimit,
     with<resume_volume_backups>(), "Ends the pause of the volume's backups without a restore."},
    {kPut, "/v1/volumes/{name}/quota", kOperator, kListenerLimit, with<set_volume_quota>(),
     "Sets the quota of a volume on a cephfs drive. `null` removes it."},
    {kRead, "/v1/volume-quotas", kViewer, kNoBody, with<list_volume_quotas>(),
     "Lists the volumes that have a quota, with their usage."},
  }};
}

Section image_section() {
  return {"Images and registries", {
    {kRead, "/v1/images/{id}", kViewer, kNoBody, with<show_image>(),
     "Lists the reachable nodes that have a sent image."},
    {kPost, "/v1/images/{id}/uploads", kOperator, kListenerLimit, with<begin_image_upload>(),
     "Starts the upload of an image archive of `size` bytes."},
    {kPut, "/v1/images/uploads/{upload}", kOperator, kListenerLimit, with<write_image_chunk>(),
     "Stores a chunk of up to 2 MiB, and returns the number of bytes so far. A chunk may be "
     "repeated, but may not leave a gap."},
    {kPost, "/v1/images/{id}/distribute", kOperator, kListenerLimit, with<distribute_image>(),
     "Loads an upload, and copies the image to a second node. Omit `upload` if a node has the "
     "image. Repeat the request until `ready` is true."},
    {kRead, "/v1/registries", kViewer, kNoBody, with<list_registry_logins>(),
     "Lists the registry logins without their passwords."},
    {kPut, "/v1/registries/{host}", kOperator, kListenerLimit, with<log_in_to_registry>(),
     "Stores a login. Returns 409 unless the registry accepts it."},
    {kDelete, "/v1/registries/{host}", kOperator, kListenerLimit, with<log_out_of_registry>(),
     "Removes a login."},
  }};
}

Section notification_section() {
  return {"Notifications", {
    {kRead, "/v1/notifications", kViewer, kNoBody, from_view<notification_settings>(),
     "Lists the webhooks and the heartbeat, without their URLs."},
    {kPut, "/v1/notifications/webhooks/{name}", kAdmin, kListenerLimit, with<set_webhook>(),
     "Adds or changes a webhook. An omitted field keeps its value, or for a new webhook is `json` "
     "or `unknown`."},
    {kDelete, "/v1/notifications/webhooks/{name}", kAdmin, kListenerLimit, with<remove_webhook>(),
     "Removes a webhook and its queued messages."},
    {kPost, "/v1/notifications/webhooks/{name}/test", kAdmin, kListenerLimit, with<test_webhook>(),
     "Sends a test message from the responding node. Returns 409 unless the receiver accepts it."},
    {kPut, "/v1/notifications/heartbeat", kAdmin, kListenerLimit, with<set_heartbeat>(),
     "Sets the URL that the leader requests while it has a quorum. The default interval is `1m`."},
    {kDelete, "/v1/notifications/heartbeat", kAdmin, kListenerLimit, with<remove_heartbeat>(),
     "Turns the heartbeat off."},
  }};
}

Section https_section() {
  return {"HTTPS", {
    {kRead, "/v1/https", kViewer, kNoBody, with<show_https>(),
     "Returns the settings, each domain with its check and its certificate, and the certificates "
     "that users have added. `address_holder` is the node that runs its `address_command`."},
    {kPut, "/v1/https/certificates/{name}", kAdmin, kListenerLimit, with<add_certificate>(),
     "Adds or replaces a certificate. `pem` has its chain and its key."},
    {kDelete, "/v1/https/certificates/{name}", kAdmin, kListenerLimit, with<remove_certificate>(),
     "Removes a certificate that a user has added."},
    {kRead, "/v1/settings/https", kViewer, kNoBody, from_view<https_settings>(),
     "Returns the settings of HTTPS."},
    {kPut, "/v1/settings/https", kAdmin, kListenerLimit, with<change_https>(),
     "Changes any of those settings, and deploys or removes the proxy's `stack`. Returns 409 while "
     "a stack or a program has one of the proxy's ports."},
  }};
}

Section settings_section() {
  return {"Settings", {
    {kRead, "/v1/settings", kViewer, kNoBody, from_view<all_settings>(),
     "Returns the failover settings, with the others under `volumes` and `network`."},
    {kRead, "/v1/settings/failover", kViewer, kNoBody, from_view<failover_settings>(),
     "Returns the failover settings. `graces` lists the services with their own grace period, "
     "and `unfenced_drives` the replicated drives without a fence."},
    {kSet, "/v1/settings/failover", kOperator, kListenerLimit, with<set_failover_settings>(),
     "Changes any of the failover settings atomically."},
    {kRead, "/v1/settings/volumes", kViewer, kNoBody, from_view<volume_settings>(),
     "Returns the default drive. An empty string means none."},
    {kSet, "/v1/settings/volumes", kOperator, kListenerLimit, with<set_volume_settings>(),
     "Sets the default drive. Warns if no node has the drive."},
    {kRead, "/v1/settings/volume_backups", kViewer, kNoBody, from_view<volume_backup_settings>(),
     "Returns the settings of volume backups."},
    {kSet, "/v1/settings/volume_backups", kOperator, kListenerLimit, with<set_backup_settings>(),
     "Changes any of those settings atomically. An empty `repository` turns backups off."},
    {kRead, "/v1/settings/network", kViewer, kNoBody, from_view<network_settings>(),
     "Returns the network settings. Warns if the range overlaps a node's route. `floating_ip` "
     "is an empty string if there is none."},
    {kSet, "/v1/settings/network", kOperator, kListenerLimit, with<set_network_settings>(),
     "Changes any of the network settings atomically. `notes` explain when the change takes "
     "effect. Returns 409 until an upgrade from a release without the cluster network is "
     "finalized."},
  }};
}

Section backup_section() {
  return {"Backup", {
    {kRead, "/v1/backup", kViewer, kNoBody, from_view<git_backup_status>(),
     "Returns the status of the git backup."},
    {kPut, "/v1/backup", kAdmin, kListenerLimit, with<configure_git_backup>(),
     "Sets the repository. Omitted credentials, `host_key` and `after` keep their values if the "
     "URL is unchanged. Returns 409 without a recovery key."},
    {kPost, "/v1/backup/now", kOperator, kListenerLimit, with<run_git_backup>(),
     "Backs up now. Returns when the attempt ends, or after 20 seconds with `checked` false."},
    {kDelete, "/v1/backup", kAdmin, kListenerLimit, with<turn_off_git_backup>(),
     "Turns the backup off."},
    {kPut, "/v1/recovery-key", kAdmin, kListenerLimit, with<set_recovery_key>(),
     "Sets the recovery key's public key (64 hexadecimal digits). Only a voter accepts this "
     "request."},
  }};
}

// clang-format on

/// The grants and statuses of requests that match no route. These rows reach no handler.
Section fallback_section() {
  constexpr http::Methods kChange = kSet | kDelete;
  constexpr NoRoute k404{.is_always_404 = true};
  constexpr NoRoute k405{.assumed = kRead | kChange};
  std::vector<Route<ContainerApi>> rows{
      {kRead, "{rest...}", kViewer, kNoBody, k404},
      {kAnyMethod, "/ready", kPublic, kNoBody, k405},
      {kAnyMethod, "/metrics", kOperator, kNoBody, k405},
      {kAnyMethod, "/v1/images/{rest...}", kOperator, kNoBody, k404},
      {kAnyMethod, "/v1/registries/{rest...}", kOperator, kNoBody, k404},
      {kDelete, "/v1/nodes/{rest...}", kAdmin, kNoBody, k404}};
  const auto add = [&](std::string_view pattern, http::RouteGrant grant) {
    rows.push_back({kChange, pattern, grant, kNoBody, k404});
    rows.push_back({kAnyMethod, pattern, grant, kNoBody, k405});
  };
  for (const char* pattern :
       {"/v1/tokens/{rest...}", "/v1/cluster/{rest...}", "/v1/recovery-key/{rest...}", "/v1/backup",
        "/v1/nodes/{name}/confirm-down"}) {
    add(pattern, kAdmin);
  }
  add("{rest...}", kOperator);
  return {"", std::move(rows)};
}

}  // namespace
}  // namespace route_rows

const Router<ContainerApi>& container_router() {
  using namespace route_rows;
  static const Router<ContainerApi> router(
      {.title = "Clouduler container API",
       .syntax = http::PathSyntax::lenient,
       .allows_empty_body = true,
       .other_messages = {&core::kTypeOf<api::LogRecord>}},
      {cluster_section(), node_section(), stack_section(), service_section(), instance_section(),
       monitoring_section(), network_section(), file_section(), storage_section(),
       own_storage_section(), volume_backup_section(), image_section(), notification_section(),
       https_section(), settings_section(), backup_section(),
       token_routes<ContainerApi>("/v1/access", "/v1/access/{name...}"), fallback_section()});
  return router;
}

const http::RouteTable& container_routes() {
  return container_router().table();
}

std::vector<permit::Need> api_needs(const core::HttpRequest& request) {
  return container_routes().needs(request);
}

std::uint64_t route_body_limit(const http::RouteSpec* route) {
  const bool is_stated = route != nullptr && route->max_body_bytes != http::kListenerLimit;
  return std::max(kMaxApiBodyBytes, is_stated ? route->max_body_bytes : 0);
}

std::uint64_t api_body_limit(const core::HttpRequest& request) {
  return route_body_limit(
      container_routes().match(request.method, http::split_target(request.target).path).route);
}

}  // namespace drivers
