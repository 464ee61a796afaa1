#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/ports/signal.h"
#include "containers/model/handover/reclaim.h"
#include "containers/model/quorum/probe_tracker.h"
#include "containers/model/roster/membership.h"
#include "containers/model/roster/stalled_joins.h"
#include "containers/model/schedule/network_moves.h"
#include "containers/model/schedule/updates.h"
#include "containers/service/drives/storage_fences.h"
#include "containers/service/node_ports.h"
#include "containers/service/proposer.h"
#include "containers/service/pulse.h"
#include "containers/service/service.h"

namespace drivers {

/// What only the leader of the log does: it probes all nodes and says who is unreachable (C01 to
/// C05), gives instances to nodes, decides when a run that nobody saw stop counts as stopped, and
/// makes the log's group follow the roster. All of it from the view, so that the next leader goes
/// on with it.
class Leader {
 public:
  struct Options {
    core::NodeId node{};
    std::function<std::optional<core::Life>()> life;
    std::function<container::ProbeAnswer()> probe;  // This node's own answer.
  };

  Leader(const ContainerNodePorts& ports, ContainerProposer& proposer, const Pulse& pulse,
         StorageFences& fences, Options options);

  /// Leads whenever this node is the leader, for ever.
  ports::Task<void> run();

  /// Something has changed: who leads, or the view.
  void wake() { woken_.notify_all(); }

  /// Empty while it does not lead.
  container::News news() const;
  const std::map<container::Run, ContainerStatus::Handover>& handovers() const {
    return handovers_;
  }

  std::function<void(const std::string&)> log_line = [](const std::string&) {};
  std::function<void(const std::string&)> log_warning = [](const std::string&) {};

 private:
  /// Of one lead: what is still under way when it ends must not touch the next one's.
  struct Lead {
    Lead(std::uint64_t of, const ContainerNodePorts& ports)
        : term(of), tracker(ports.timers.now()) {}
    const std::uint64_t term;
    container::ProbeTracker tracker;
    std::optional<core::Time> probed;
    core::Index scheduled{};   // The view that was last planned from.
    bool is_updating = false;  // Something in it waits to be renewed.
    bool is_changing_group = false;
    container::Updates updates;
    container::DriveWatch drives;
    container::StalledJoins joins;
    container::NetworkMoves network_moves;
  };
  using LeadPtr = std::shared_ptr<Lead>;

  bool is_leader(std::uint64_t term) const;
  ports::Task<void> lead(std::uint64_t term);
  ports::Task<bool> take_lead(std::uint64_t term);
  ports::Task<void> listen(LeadPtr lead);
  ports::Task<void> rule(LeadPtr lead);
  void probe_all(const LeadPtr& lead);
  ports::Task<void> probe(LeadPtr lead, core::NodeId node, core::Time patience);
  ports::Task<bool> decide(LeadPtr lead);
  std::vector<container::Command> plan_handovers(const container::State& view, Lead& lead);
  std::optional<container::GroupChange> next_change() const;
  ports::Task<void> change_group(container::GroupChange change, LeadPtr lead);
  ports::Task<void> carry_out(container::GroupChange change);

  const ContainerNodePorts& ports_;
  ContainerProposer& proposer_;
  const Pulse& pulse_;
  StorageFences& fences_;
  Options options_;
  core::Time next_resignation_{};
  LeadPtr lead_;
  std::map<container::Run, ContainerStatus::Handover> handovers_;
  ports::Signal woken_;
};

}  // namespace drivers
