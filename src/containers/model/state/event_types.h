#pragma once

#include <cstdint>
#include <string_view>

namespace container {

/// Whether the event reports a change to the content of a backup.
enum class InBackup : std::uint8_t { no, yes };

/// A snapshot stores only an event's name and sentence, so the sentence is also the stored form of
/// the event's fields. When you reword a sentence, keep its previous wording in `earlier`.
struct EventType {
  std::string_view name;
  /// `{node}` is a field, whose value is one word. `{}` is free text, and no field can follow it.
  std::string_view sentence;
  InBackup in_backup = InBackup::no;
  std::string_view earlier = {};
};

inline constexpr EventType kEventTypes[] = {
    {"access-granted", "access token {token} was created"},
    {"access-revoked", "access token {token} was revoked"},
    {"address-moved", "the address_command of node {node} has moved the public address there"},
    {"backup-changed", "{}"},
    {"backup-failed", "the backup failed: {}"},
    {"backup-works", "the backup succeeded after an earlier failure"},
    {"cluster-founded", "node {node} created the cluster"},
    {"drive-attached", "node {node} can use drive {drive}{}"},
    {"drive-fenced", "the storage of drive {drive} has fenced node {node}{}"},
    {"drive-fencing", "the mount of drive {drive} on node {node} is being fenced because {}"},
    {"drive-reclaimed",
     "drive {drive} is writable again after a wait of {} for containers from before the forced "
     "quorum recovery to stop"},
    {"file-changed", "{} was {}", InBackup::yes},
    {"file-removed", "{} was removed", InBackup::yes},
    {"floating-ip-moved", "node {node} now holds the floating IP {address}"},
    {"format-raised",
     "the command log now uses format {level}, which earlier releases cannot read"},
    {"generation-begun",
     "a forced quorum recovery made node {node} the only voter; the cluster continues from that "
     "node's state",
     InBackup::yes},
    {"heartbeat-changed", "the outgoing heartbeat was {}"},
    {"https-changed", "an operator changed the settings of HTTPS, which is {}", InBackup::yes},
    {"instance-completed", "{instance} {state} with exit code {exit_code}"},
    {"instance-failed", "{instance} {state} with exit code {exit_code}"},
    {"instance-moved", "an operator requested a move of {instance} to node {node}", InBackup::no,
     "an operator moves {instance} to node {node}"},
    {"instance-placed", "{instance} was placed on node {node}", InBackup::no,
     "{instance} runs on node {node}"},
    {"instance-restarted", "{instance} exited with code {exit_code} and was restarted{}"},
    {"instance-stopped", "{instance} was stopped with `docker stop`, and stays stopped"},
    {"instance-unhealthy", "{instance} fails its health check{}"},
    {"keys-rotated", "all nodes switched to the new CA and secret encryption key"},
    {"keys-rotating", "rotation of the CA and the secret encryption key started"},
    {"network-created", "network {network} was created", InBackup::yes},
    {"network-removed", "network {network} was removed", InBackup::yes},
    {"node-added", "node {node} {} the cluster"},
    {"node-availability", "node {node} is {availability}"},
    {"node-confirmed-down", "an operator confirmed that node {node} is down"},
    {"node-reachable", "node {node} is reachable again"},
    {"node-removed", "node {node} was removed"},
    {"node-stopping", "node {node} is shutting down; its instances will move to other nodes"},
    {"node-unreachable",
     "node {node} has not responded for {}; its instances will move to other nodes", InBackup::no,
     "node {node} has not answered for {}"},
    {"recovery-key-changed", "{}", InBackup::yes},
    {"registry-login", "the cluster logged in to registry {registry}"},
    {"registry-logout", "the cluster logged out of registry {registry}"},
    {"rollback-completed", "the {operation} of {stack}.{service} {}"},
    {"rollback-started", "the {operation} of {stack}.{service} {}"},
    {"run-given-up", "{instance} {}"},
    {"service-restarted", "an operator requested a restart of {stack}.{service}"},
    {"service-started", "an operator started {stack}.{service}", InBackup::yes},
    {"service-stopped", "an operator stopped {stack}.{service}", InBackup::yes},
    {"settings-changed", "{}", InBackup::yes},
    {"stack-deployed", "stack {stack} was deployed", InBackup::yes},
    {"stack-removed", "stack {stack} was removed", InBackup::yes},
    {"stack-started", "stack {stack} was started", InBackup::yes},
    {"stack-stopped", "stack {stack} was stopped", InBackup::yes},
    {"storage-changed", "{}"},
    {"update-completed", "the {operation} of {stack}.{service} {}"},
    {"update-paused", "the {operation} of {stack}.{service} {}"},
    {"update-resumed", "the {operation} of {stack}.{service} {}"},
    {"volume-backups-resumed", "an operator resumed the backups of volume {}"},
    {"volume-exported", "an operator exported volume {}"},
    {"volume-job-failed", "the {operation} of volume {}"},
    {"volume-left-behind", "{instance} starts on node {node} without the data of volume {}"},
    {"volume-moved", "an operator moved volume {}", InBackup::yes},
    {"volume-policy-changed", "an operator changed the backup method or quota of volume {}",
     InBackup::yes},
    {"volume-removed", "volume {}", InBackup::yes},
    {"volume-replaced", "new data replaced volume {}", InBackup::yes},
    {"webhook-changed", "webhook {webhook} was {}"},
};

/// Returns null for an event that only another release records.
constexpr const EventType* find_event_type(std::string_view name) {
  for (const EventType& type : kEventTypes) {
    if (type.name == name) return &type;
  }
  return nullptr;
}

}  // namespace container
