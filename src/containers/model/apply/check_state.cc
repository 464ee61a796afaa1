#include "containers/model/apply/check_state.h"

#include <fmt/format.h>

#include <algorithm>

#include "containers/model/apply/check_network.h"
#include "containers/model/drives/mounts.h"
#include "containers/model/placement/claim_rules.h"
#include "containers/model/placement/drives.h"
#include "containers/model/state/files.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

/// Goes through the state once and keeps the first thing that is wrong.
class StateCheck {
 public:
  explicit StateCheck(const State& state) : state_(state) {}

  std::string run() {
    expect(check(state_.settings).has_value(), "the failover settings are invalid");
    expect(state_.settings_version <= state_.applied && state_.lead.index <= state_.applied,
           "the settings or the leader record refer to a future log entry");
    for (const auto& [id, node] : state_.nodes) check_node(id, node);
    for (const auto& [id, node] : state_.removed) check_removed(id, node);
    for (const auto& [key, row] : state_.instances) check_instance(key, row);
    for (const auto& [run, row] : state_.leaving) check_leaving(run, row);
    check_slots();
    check_files();
    check_backup();
    check_volumes();
    expect(writers_ == state_.writers,
           "the index of drive writers does not match the running containers");
    check_writers();
    decltype(State::groups) groups;
    for (const auto& [name, row] : state_.stacks) groups[name] = groups_of(row.spec);
    expect(groups == state_.groups, "the index of groups does not match the stacks");
    return broken_.empty() ? check_network(state_) : broken_;
  }

 private:
  template <class... Args>
  void expect(bool holds, fmt::format_string<Args...> rule, Args&&... args) {
    if (!holds && broken_.empty()) broken_ = fmt::format(rule, std::forward<Args>(args)...);
  }

  void check_volumes() {
    for (const auto& [key, row] : state_.volumes.rows) {
      const auto job = state_.volume_jobs.find(row.job);
      expect(
          row.job == core::Index{} || (job != state_.volume_jobs.end() && job->second.is_running()),
          "volume {} is locked by a job that is not running", key.name);
      for (const Run& run : row.writers) {
        const auto placed = state_.instances.find(run.instance);
        const bool is_placed = placed != state_.instances.end() &&
                               placed->second.node != core::NodeId{} &&
                               placed->second.epoch == run.epoch;
        expect(is_placed || state_.leaving.contains(run), "volume {} has a writer that has stopped",
               key.name);
      }
    }
    for (const auto& [id, job] : state_.volume_jobs) {
      for (const VolumeTransfer& one : job.transfers) {
        const auto row = state_.volumes.rows.find(one.volume);
        const bool is_locked = row != state_.volumes.rows.end() && row->second.job == id;
        expect(is_locked || !job.is_running() || job.is_live, "a job has lost its volume {}",
               one.volume.name);
      }
    }
  }

  void check_node(core::NodeId id, const NodeRow& node) {
    expect(core::raw(id) != 0 && core::raw(id) <= state_.last_node, "node {} was never added",
           core::raw(id));
    expect(names_.insert(node.name).second && keys_.insert(node.key).second,
           "node {} has the same name or key as another node", node.name);
    // Rules Q12 and Q29: whoever waits for the node waits for as long as the present settings say.
    expect(node.fence_timeout_ms >= state_.settings.fence_timeout_ms &&
               node.stop_grace_ms >= state_.settings.stop_grace_ms,
           "node {} has shorter timeouts than the cluster's settings", node.name);
    expect(node.flagged <= state_.applied,
           "the reachability of node {} refers to a future log entry", node.name);
    for (const auto& [name, drive] : node.facts.drives) {
      expect(is_the_drive(state_, id, name, drive), "node {} uses different storage for drive {}",
             node.name, name);
      expect(is_attached(state_, id, name, drive.client),
             "node {} offers drive {} through a mount that is not attached", node.name, name);
    }
  }

  void check_removed(core::NodeId id, const NodeRow& node) {
    expect(!state_.nodes.contains(id) && core::raw(id) <= state_.last_node && !node.is_reachable,
           "node {} was removed but is still a member or marked reachable", core::raw(id));
    const auto is_its = [id = id](const auto& entry) { return entry.second.node == id; };
    expect(std::any_of(state_.leaving.begin(), state_.leaving.end(), is_its),
           "node {} was removed and has no containers, but its record remains", core::raw(id));
  }

  void check_instance(const InstanceKey& key, const InstanceRow& row) {
    const auto stack = state_.stacks.find(key.stack);
    expect(stack != state_.stacks.end() && stack->second.version == row.version,
           "{} does not have its stack's version", text_of(key));
    expect(find_spec(state_, key) != nullptr, "{} belongs to no service", text_of(key));
    expect(row.epoch <= core::raw(state_.applied), "{} has an epoch from a future log entry",
           text_of(key));
    if (row.node == core::NodeId{}) {
      expect(row.claims.empty() && !row.is_outdated,
             "{} has no node but holds a drive claim or is marked outdated", text_of(key));
      return;
    }
    expect(state_.nodes.contains(row.node) && row.last == row.node && row.epoch != 0,
           "{} is placed on an unknown node", text_of(key));
    add_run({key, row.epoch}, row.claims);
  }

  void check_leaving(const Run& run, const LeavingRow& row) {
    const std::string name = text_of(run.instance);
    expect(find_node(state_, row.node) != nullptr, "{} is stopping on an unknown node", name);
    expect(run.epoch < core::raw(row.withdrawn) && row.withdrawn <= state_.applied,
           "{} was withdrawn before it was placed", name);
    expect(row.overlaps ? row.claims.empty() : !row.is_serving,
           "{} holds a drive claim while its replacement may run", name);
    add_run(run, row.claims);
  }

  void add_run(const Run& run, const std::vector<Claim>& claims) {
    expect(epochs_.insert({run.epoch, run.instance}).second, "{} runs twice at epoch {}",
           text_of(run.instance), run.epoch);
    for (const Claim& claim : claims) writers_.insert({claim, run});
  }

  /// Each service has its instances, 1 to as many as it asks for.
  void check_slots() {
    for (const auto& [name, stack] : state_.stacks) {
      for (const auto& [service, update] : stack.updates) {
        expect(stack.spec.services.contains(service) && update.since <= state_.applied,
               "the update of {}.{} has no service or refers to a future log entry", name, service);
      }
      for (const auto& [service, spec] : stack.spec.services) {
        const auto first = state_.instances.lower_bound({name, service, 0});
        const auto beyond = state_.instances.upper_bound({name, service, ~std::uint64_t{0}});
        const auto count = static_cast<std::uint64_t>(std::distance(first, beyond));
        const std::uint64_t highest = count == 0 ? 0 : std::prev(beyond)->first.slot;
        expect(spec.is_global || (count == spec.replicas && highest == count),
               "{}.{} has {} instances with slots up to {}, but specifies {} replicas", name,
               service, count, highest, spec.replicas);
      }
    }
  }

  void check_files() {
    for (const auto& [file, row] : state_.files) {
      expect(row.version <= state_.applied, "{} refers to a future log entry", text_of(file));
    }
    for (const auto& [name, stack] : state_.stacks) {
      expect(find_missing_file(state_, stack.spec) == nullptr,
             "stack {} uses a config or secret that does not exist", name);
    }
  }

  void check_backup() {
    const BackupRow& row = state_.backup;
    expect(row.place.url.empty() || !state_.recovery.public_key.empty(),
           "a backup is configured without a recovery key");
    expect(row.version <= state_.applied && row.changed <= state_.applied &&
               row.saved <= row.changed && row.tried <= row.version,
           "the backup status refers to a future log entry");
  }

  /// Two overlap if one's path is the other's or above it: so it is enough to look from each to the
  /// folders that it lies in.
  void check_writers() {
    std::map<std::pair<std::string, std::string>, std::vector<const Writer*>> at;
    for (const Writer& writer : writers_) {
      at[{writer.claim.drive, writer.claim.path}].push_back(&writer);
    }
    for (const Writer& writer : writers_) {
      for (std::string path = writer.claim.path;;) {
        const auto found = at.find({writer.claim.drive, path});
        if (found != at.end()) check_against(writer, found->second);
        if (path.empty()) break;
        const std::size_t slash = path.rfind('/');
        path.resize(slash == std::string::npos ? 0 : slash);
      }
    }
  }

  /// A stopping run's stack may be gone, so only its node can be checked.
  bool are_one_group(const Writer& one, const Writer& other) const {
    if (!state_.cluster.supports(feature::kFailoverGroups)) return false;
    if (node_of(state_, one.run) != node_of(state_, other.run)) return false;
    if (one.claim.is_member || other.claim.is_member) return true;
    if (one.run.instance == other.run.instance) return false;
    // A deploy may have turned the groups off for runs that an update has yet to replace.
    return state_.leaving.contains(one.run) || state_.leaving.contains(other.run) ||
           owning_stack(state_, one.run.instance.stack) ==
               owning_stack(state_, other.run.instance.stack);
  }

  void check_against(const Writer& writer, const std::vector<const Writer*>& others) {
    for (const Writer* other : others) {
      expect(other->run == writer.run || (writer.claim.is_shared && other->claim.is_shared) ||
                 are_one_group(writer, *other),
             "{} and {} may both write to {}:{}", text_of(other->run.instance),
             text_of(writer.run.instance), writer.claim.drive, writer.claim.path);
    }
  }

  const State& state_;
  std::set<std::string> names_;
  std::set<std::string> keys_;
  std::set<std::pair<std::uint64_t, InstanceKey>> epochs_;
  std::set<Writer> writers_;
  std::string broken_;
};

}  // namespace

std::string check_state(const State& state) {
  return StateCheck(state).run();
}

}  // namespace container
