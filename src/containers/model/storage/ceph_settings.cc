#include "containers/model/storage/ceph_settings.h"

namespace container {
namespace {

/// Never change these: they identify the options that an operator has not touched.
Texts settings_of_release_0_4() {
  return {{"auth_allow_insecure_global_id_reclaim", "false"},
          {"osd_pool_default_size", "3"},
          {"osd_pool_default_min_size", "2"},
          {"osd_pool_default_pg_num", "8"},
          {"osd_pool_default_pg_autoscale_mode", "off"},
          {"osd_memory_target", "1073741824"},
          {"mon_memory_target", "536870912"},
          {"mds_cache_memory_limit", "536870912"},
          {"mon_data_avail_warn", "10"},
          {"mon_osd_blocklist_default_expire", "315360000"},
          {"osd_heartbeat_interval", "1"},
          {"osd_heartbeat_grace", "5"},
          {"osd_mon_report_interval", "1"},
          {"mon_osd_adjust_heartbeat_grace", "false"},
          {"osd_fast_shutdown_notify_mon", "true"},
          {"osd_max_backfills", "4"},
          {"osd_recovery_sleep_hdd", "0.01"},
          {"mon_lease", "2"},
          {"mon_election_timeout", "2"},
          {"mon_tick_interval", "1"},
          {"paxos_propose_interval", "0.2"},
          {"mon_client_ping_interval", "1"},
          {"mon_client_ping_timeout", "4"},
          {"mon_mgr_beacon_grace", "10"},
          {"mds_beacon_interval", "1"},
          {"mds_beacon_grace", "6"},
          {"mds_beacon_mon_down_grace", "6"},
          {"mds_tick_interval", "1"},
          {"mds_reconnect_timeout", "5"},
          {"ms_max_backoff", "2"},
          {"rgw_thread_pool_size", "64"}};
}

/// Ceph prints a fraction with six digits. Empty: the option is not set.
std::string setting_value(const Texts& settings, const std::string& name) {
  std::string value = settings.contains(name) ? settings.at(name) : "";
  if (value.find('.') != std::string::npos) value.erase(value.find_last_not_of('0') + 1);
  if (value.ends_with('.')) value.pop_back();
  return value;
}

}  // namespace

Texts ceph_settings(std::uint64_t memory_per_disk) {
  Texts settings = settings_of_release_0_4();
  settings["mds_reconnect_timeout"] = std::to_string(kSafeReconnectTimeoutSec);
  // Ceph advises at least 2 GiB. A machine with 8 GB reports a little more than 7 GiB.
  if (memory_per_disk >= std::uint64_t{7} << 30) settings["osd_memory_target"] = "2147483648";
  // A snapshot keeps deleted data, and no quota counts it.
  settings["mds_snap_max_uid"] = "0";
  // By default, the data of a deleted S3 object stays for up to three hours.
  settings["rgw_gc_obj_min_wait"] = "300";
  settings["rgw_gc_processor_period"] = "120";
  return settings;
}

Texts settings_to_change(const Texts& wanted, const std::optional<Texts>& applied,
                         const Texts& current) {
  const Texts ours = applied.value_or(settings_of_release_0_4());
  Texts changes;
  for (const auto& [name, value] : wanted) {
    const std::string now = setting_value(current, name);
    if (now != value && now == setting_value(ours, name)) changes[name] = value;
  }
  return changes;
}

}  // namespace container
