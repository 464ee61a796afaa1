#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "containers/model/compose/syntax/place.h"
#include "containers/model/spec/service_spec.h"

namespace container::compose {

/// The key that mounts something. A later enumerator wins a target over an earlier one.
enum class MountList : std::uint8_t { configs, secrets, volumes, tmpfs };

/// An entry of such a key.
struct TargetUse {
  MountList list;
  std::size_t index;  // In `files` of the spec for configs and secrets, and otherwise in `mounts`.
  Place place;
};

/// An entry of `volumes_from`.
struct VolumesFrom {
  std::string service;
  bool read_only;
  Place place;
};

/// A service in the making. Where several keys speak of one thing it is settled once all are read.
struct ServiceDraft {
  ServiceSpec spec;
  Texts file_environment;                 // env_file's: `environment` comes before it.
  std::set<std::string> unset;            // What `environment` names without a value.
  std::optional<std::uint64_t> replicas;  // deploy.replicas or scale.
  std::optional<RestartPolicy> deploy_restart;
  std::optional<BuildSpec> build;
  std::optional<bool> replaces_unhealthy;
  std::vector<std::pair<std::string, std::string>> link_aliases;  // The service and its alias.
  std::vector<Place> mount_places;                                // Of each of spec.mounts.
  std::vector<TargetUse> targets;
  std::vector<VolumesFrom> volumes_from;
  std::map<std::string, Place> links;    // `depends_on` comes before them.
  std::map<std::string, Place> awaited;  // Where it names the services that it waits for.
};

/// A service with all that its own keys say; how it goes with the others is for rules.h.
ServiceDraft read_service(const Place& place);

// Readers of a service's keys.
void read_environment(const Place& place, ServiceDraft& draft);
void read_env_files(const Place& place, ServiceDraft& draft);
void read_mounts(const Place& place, ServiceDraft& draft);
void read_tmpfs(const Place& place, ServiceDraft& draft);
void read_volumes_from(const Place& place, ServiceDraft& draft);
void read_file_uses(const Place& place, ServiceDraft& draft, bool is_secret);
void read_ports(const Place& place, ServiceDraft& draft);
void read_expose(const Place& place, ServiceDraft& draft);
void read_dependencies(const Place& place, ServiceDraft& draft);
void read_links(const Place& place, ServiceDraft& draft);
void read_health(const Place& place, ServiceDraft& draft);
void read_deploy(const Place& place, ServiceDraft& draft);
void read_restart(const Place& place, ServiceDraft& draft);
void read_network_uses(const Place& place, ServiceDraft& draft);
void read_network_mode(const Place& place, ServiceDraft& draft);
void read_build(const Place& place, ServiceDraft& draft);
void read_update_config(const Place& place, ServiceDraft& draft);
void read_rollback_config(const Place& place, ServiceDraft& draft);

/// Reads a duration and rejects one above `max_ms`.
std::uint64_t read_limited_duration_ms(const Place& place, std::uint64_t max_ms);

/// Reads a file mode as compose does.
std::uint32_t read_mode(const Place& place, std::uint32_t max_mode);

/// Keeps one mount, config or secret for each target, as compose does, and fills `mount_places`.
void settle_targets(ServiceDraft& draft);

/// Sets what two keys may say. Refused: they say different things.
template <class Value>
void settle(const Place& place, Value& field, const Value& unsaid, Value value) {
  if (field != unsaid && field != value) {
    place.refuse(
        "this value conflicts with another key for the same setting, such as its equivalent under "
        "`deploy`: remove one of the two");
  }
  field = value;
}

}  // namespace container::compose
