#include "containers/service/api/api_schemas.h"

#include <iterator>

namespace drivers {
namespace {

// clang-format off
constexpr http::NamedSchema kContainerSchemas[] = {
  {"Role", "'voter'|'learner'"},
  {"PortMode", "'ingress'|'host'"},
  {"Change", "'new'|'changed'|'none'"},
  {"Readiness", "{ready:bool, quorum:bool, fenced:bool, leader:str|null, role:Role|null, "
    "node:str, quorum_age:str|null, guard_stops_in:str|null, reason?:str}"},
  {"Cluster", "{name:str, id:str, generation:uint, format_level:uint, newest_format:uint, "
    "key_rotation:{step:1..3, waits_for:[str]}|null}"},
  {"Failover", "{node:str, unreachable_at:str|null, silent_before:str, instances:uint, "
    "placed:uint, last_placed_at:str|null, back_at:str|null}"},
  {"Node", "{name:str, id:uint, role:Role, reachable:bool, "
    "availability:'active'|'paused'|'drained', fenced:bool, leader:bool, last_probe:str|null, "
    "problem:str|null, address:str, labels:{*:str}, drives:{*:{replicated:bool}}, "
    "disk_full:bool, instance_count:uint, network:{state:str, problem:str|null}, quorum?:bool, "
    "quorum_age?:str|null, guard_stops_in?:str|null, epoch?:uint, hostname?:str, build?:str, "
    "api?:str|null, cpus?:num, memory_bytes?:uint, docker?:bool, guard?:bool, "
    "keeps_newest_settings?:bool, instances?:[Instance]}"},
  {"Stack", "{name:str, version:uint, deployed_at:str|null, service_count:uint, "
    "instance_count:uint, up:uint, cluster_network:bool, one_off:bool, stopped:bool, "
    "compose_defaults:bool, failover_defaults:bool, requested_version?:uint, "
    "services?:[StackService], instances?:[Instance], leaving?:[LeavingRun], "
    "volumes?:[InstanceVolume], updates?:[Update], applied_index?:uint, warnings?:[str], "
    "compose?:str, variables?:[str], files?:[str]|null, binds?:[Bind]}"},
  {"StackService", "{name:str, image:str, digest:str|null, replicas:uint|'global', "
    "ports:[{address:str, published:uint, container:uint, protocol:str, mode:PortMode}], "
    "mode:'replicated'|'global'|'replicated-job'|'global-job', stopped:bool}"},
  {"Update", "{service:str, phase:str, why:str|null, since:uint, changed_at:str|null, "
    "handles_failures:bool}"},
  {"StackVersion", "{version:uint, current:bool, deployed_at:str|null, "
    "cause:'deploy'|'scale'|'rollback'|'automatic_rollback'|'run', restores:uint|null, "
    "service:str|null, images:{*:str}, changes:[str]}"},
  {"Deploy", "{name?:str, compose:str, variables?:{*:str|null}, files?:{*:{base64:str, "
    "executable?:bool}}, keep_inputs?:bool, merged_by_default?:bool, pull_wait?:str, "
    "cluster_network?:bool, ingress_ports?:[str], image_ids?:{*:str}, replicas?:{*:uint}, "
    "stopped_services?:[str], follows_sources?:bool, compose_defaults?:bool, "
    "failover_defaults?:bool, force?:bool, images?:{*:str}, pull?:bool, "
    "project_owner?:str, "
    "dry_run?:bool, resolve_images?:bool, unbuilt?:[str], new_volumes?:[str], "
    "adopt_volumes?:[str], allow_foreign_writers?:[str], stopped?:bool, "
    "stop_if_volumes_missing?:bool, saved_volumes?:{volumes:[SavedVolume], aliases?:{*:str}, "
    "policies?:{*:SavedPolicy}}}"},
  {"VolumeChoices", "{new_volumes?:[str], adopt_volumes?:[str], allow_foreign_writers?:[str]}"},
  {"VolumeOutcome", "{name:str, action:'kept'|'adopted'|'new'|'left-behind'|'missing', "
    "location:str|null, text:str, source?:str, source_action?:'follow'|'keep', services?:[str], "
    "target?:str}"},
  {"Bind", "{volume:str, source:str, node:str, location:str, job:uint|null, error:str|null, "
    "placed:bool, state:'current'|'updating'|'awaiting-data'|'modified'|'outdated'}"},
  {"DeployResult", "{name:str, warnings:[str], version?:uint, pulling?:[Pull], change?:Change, "
    "unresolved?:[str], image_ids?:{*:str}, "
    "services?:[ServiceForecast], refusal?:str, diagnostics?:[Diagnostic], "
    "volumes?:[VolumeOutcome], volumes_changed?:bool, stopped?:bool, applied_index?:uint, "
    "survival?:Survival}"},
  {"Survival", "{survives:bool|null, text:str, losses:[{node:str|null, "
    "cause:'quorum'|'storage'|'data'|'image'|'placement', services:[str], reason:str, "
    "remedy:str}]}"},
  {"Diagnostic", "{severity:str, file:str, line:uint, column:uint, path:str, text:str, "
    "formatted:str}"},
  {"Pull", "{image:str, node:str}"},
  {"ServiceForecast", "{name:str, action:str, instances_before:uint, instances_after:uint, "
    "settings:[str], restarts:[str], failed:[str], order:'start-first'|'stop-first'|null, "
    "stop_first_reason:str|null, parallelism:uint|null, unbuilt:bool}"},
  {"Service", "{id:str, stack:str, name:str, cluster_network:bool, endpoint_mode:'vip'|'dnsrr', "
    "replicas:uint, healthy:uint, networks:[{name:str, virtual_ip:str|null, names:[str]}], "
    "ports:[{published:uint, target:uint, protocol:str, mode:PortMode, host_ip:str}], "
    "backends:[{instance:str, node:str, state:str, addresses:{*:str}, gets_traffic:bool}]}"},
  {"Instance", "{id:str, stack:str, service:str, slot:uint, node:str|null, epoch:uint, "
    "desired:'running'|'completed'|'stopped', state:str, ports:[str], outdated:bool, "
    "container:str|null, "
    "why:str|null, restarts:uint, exit_code:int|null, seen_at:str|null, stable:bool, "
    "total_restarts:uint, last_exit_code:int|null, oom_killed:bool, stopped_by_user:bool, "
    "start_failures:uint, unschedulable:bool, addresses:{*:str}, image:str|null, "
    "placed_at:str|null, exited_server:bool, moves_with?:[str]}"},
  {"LeavingRun", "{id:str, node:str, epoch:uint, writes:bool, serving:bool, safe_in:str|null, "
    "why:str|null}"},
  {"InstanceVolume", "{name:str, node:str, instance:str, path:str, "
    "state:'in-use'|'left-behind'}"},
  {"Move", "{instance:str, epoch:uint, from:str, to:str, with:[str], interrupts:[str]}"},
  {"LogRecord", "{time:str, instance:str, node:str, stream:'stdout'|'stderr'|'notice', "
    "text:str, partial?:bool}"},
  {"InstanceStats", "{id:str, node:str|null, cpu_percent:num|null, memory_bytes:uint|null, "
    "memory_limit_bytes:uint|null, restarts:uint|null}"},
  {"NodeStats", "{name:str, cpus:num, cpu_percent:num|null, memory_bytes:uint|null, "
    "memory_limit_bytes:uint, containers:uint|null, restarts:uint|null}"},
  {"NetworkCheck", "{node:str, step:str, result:'ok'|'failed'|'skipped', detail:str, "
    "remedy:str|null}"},
  {"StackPort", "{port:str, service:str, mode:'ingress'|'host', open_on:[str], "
    "closed_on:[{node:str, reason:str}]}"},
  {"NetworkStatus", "{enabled:bool, mtu:uint, floating_ip:{address:str, holder:str|null, "
    "withdrawn:bool, used_by?:str|null}|null, "
    "nodes:[{name:str, id:uint, state:str, problem:str|null, "
    "public_key:str|null, link_mtu:uint|null, unreached:[str], blocked_ports:[str]}], "
    "warnings:[str]}"},
  {"Network", "{name:str, subnet:str, internal:bool, standalone:bool, stacks:[str], "
    "free_addresses:uint, services:[{id:str, virtual_ip:str|null, names:[str], healthy:uint, "
    "backends:[{instance:str, node:str, address:str, state:str}]}], docker_name?:str}"},
  {"File", "{name:str, version:uint, changed_at:str|null, used_by:[str], base64?:str}"},
  {"FileResult", "{name:str, version?:uint, change?:Change, warnings?:[str]}"},
  {"Volume", "{name:str, node:str, stack:str, kind:str, in_use:bool, used_by:[str], "
    "type?:str, phase?:str, writers?:[str], location?:str, drive?:str|null, path?:str, "
    "target?:str|null, source?:str|null, job?:{id:uint, kind:str, to:str|null}|null}"},
  {"SavedVolume", "{name:str, type:str, stack?:str, node?:str, drive?:str, path:str, "
    "users?:[str], target?:str, image?:str, seed_source?:str, seed_digest?:str, inferred?:bool, "
    "driver?:bool, "
    "retired?:bool}"},
  {"SavedPolicy", "{method?:str, command?:[str], service?:str, quota_bytes?:uint}"},
  {"VolumeBackup", "{state:'off'|'unset'|'paused'|'pending'|'ok'|'failed'|'overdue'|"
    "'incomplete', "
    "method:'unset'|'snapshot'|'stop'|'command'|'none', command:[str], last_at:str|null, "
    "snapshot:str|null, bytes:uint|null, next_at:str|null, error:str|null}"},
  {"VolumeBackupSettings", "{repository:str, repository_id:str, restored_from:str, interval:str, "
    "at:str, freeze_timeout:str, keep_last:str, keep_hourly:str, keep_daily:str, keep_weekly:str, "
    "keep_monthly:str, keep_yearly:str, warnings?:[str]}"},
  {"RestoredVolume", "{name:str, node?:str, snapshot:str, time?:str|null, cluster?:str}"},
  {"VolumeQuota", "{name:str, quota_bytes:uint|null, used_bytes:uint|null, problem:str|null}"},
  {"VolumeJob", "{id:uint, kind:str, state:'running'|'switching'|'done'|'failed', worker:str, "
    "volumes:[{name:str, location:str, old_copy:str|null, snapshot?:str}], error:str|null, "
    "warnings:[str], "
    "changed_at:str|null, instances?:[str], replaces_data?:bool, "
    "step?:'waiting'|'stopping'|'copying'|'verifying', bytes?:uint, problem?:str|null}"},
  {"Drive", "{name:str, replicated:bool, default:bool, fence:'none'|'command'|'cephfs', "
    "nodes:[{node:str, state:str, free_bytes:uint|null, total_bytes:uint|null, client:str, "
    "problem:str}]}"},
  {"Storage", "{configured:bool, drive?:str, fsid?:str, "
    "state?:'initializing'|'healthy'|'degraded'|'unavailable'|'unknown', summary?:str, "
    "copies?:uint|null, rebuilt_percent?:uint|null, total_bytes?:uint|null, used_bytes?:uint|null, "
    "gateways?:bool, hosts?:[{node:str, address:str, monitor:str, metadata_server:str, "
    "disks:[{device:str, osd:str|null, state:str, total_bytes:uint|null, used_bytes:uint|null, "
    "kernel_name:str|null, path:str|null, serial:str|null, uuid:str}]}], "
    "pending?:[str], problems?:[{node:str, text:str}], warnings?:[str], ceph_health?:[str], "
    "ceph_errors?:[str]}"},
  {"StoragePlan", "{plan:[str], warnings:[str]}"},
  {"RegistryLogin", "{registry:str, username:str, changed_at:str|null}"},
  {"Settings", "{node_timeout:str, fence_timeout:str, probe_interval:str, stop_grace:str, "
    "handover:'safe'|'prompt', drive_timeout:str, version:uint, graces:[{service:str, "
    "stop_grace:str}], compose_stop_grace:str, warnings:[str], unfenced_drives:[str], "
    "volumes?:{default_drive:str}, network?:NetworkSettings, volume_backups?:VolumeBackupSettings}"},
  {"NetworkSettings", "{enabled:bool, port_mode:PortMode, range:str, subnet_prefix:uint, "
    "tunnel_port:uint, mtu:uint|'auto', floating_ip:str, warnings:[str], notes?:[str]}"},
  {"Backup", "{state:'off'|'saved'|'waiting'|'failing', url:str|null, branch:str|null, "
    "credentials:'none'|'ssh-key'|'password', host_key:str|null, after:str|null, "
    "commit:str|null, saved_at:str|null, tried_at:str|null, problem:str|null, "
    "changed_at:str|null, incomplete:[str], recovery_key:RecoveryKey|null, checked?:bool}"},
  {"RecoveryKey", "{public_key:str, made_at:str|null}"},
};
// clang-format on

}  // namespace

std::vector<http::NamedSchema> container_schemas() {
  return {std::begin(kContainerSchemas), std::end(kContainerSchemas)};
}

}  // namespace drivers
