#include <fmt/format.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>
#include <map>
#include <optional>
#include <utility>

#include "base/adapters/clock/asio_timers.h"
#include "base/adapters/files/directory_lock.h"
#include "base/adapters/files/file.h"
#include "base/adapters/tls/keys.h"
#include "base/cli/client/client_flags.h"
#include "base/core/encoding/codec.h"
#include "containers/adapters/identity/recovery_key.h"
#include "containers/adapters/peers/visit.h"
#include "containers/adapters/raft/kept_log.h"
#include "containers/cli/commands.h"
#include "containers/cli/daemon/config_file.h"
#include "containers/cli/daemon/membership.h"
#include "containers/cli/recovery.h"
#include "containers/model/apply/generation.h"
#include "containers/model/quorum/probe_tracker.h"
#include "containers/model/roster/emergency.h"
#include "containers/service/kept_state.h"

namespace app {
namespace {

namespace asio = boost::asio;
using container::Witness;
using core::Errc;

constexpr const char* kEmergencyCommand = "emergency";

/// All that this node's part of the log comes to.
struct Kept : drivers::KeptState {
  /// There is nothing of it, and `state` is an empty cluster.
  bool is_lost = true;
};

core::Result<Kept> read_kept(const adapters::RaftOptions& options) {
  TRY(const bool is_there, adapters::exists(options.directory));
  if (!is_there) return Kept{};
  TRY(const adapters::KeptLog log, adapters::read_kept_log(options));
  TRY(drivers::KeptState kept, drivers::replay(log.snapshot, log.entries));
  const bool is_lost = !kept.state.cluster.identity.is_known();
  return Kept{std::move(kept), is_lost};
}

/// What is left without a log: who this node is.
container::State found_again(const NodeConfig& config, const adapters::NodeIdentity& identity) {
  const core::NodeId newest =
      identity.members.empty() ? identity.node : identity.members.rbegin()->first;
  return begin_empty(founding_command(config, identity, adapters::AsioTimers().wall_now()),
                     identity.node, newest, identity.generation);
}

// ---- who is there ----------------------------------------------------------------------------

/// An error: the cluster lives on without this node.
ports::Task<core::Result<Witness>> ask(ports::Timers& timers, adapters::NodeIdentity self,
                                       core::NodeId node, std::string address) {
  const auto answer = co_await adapters::visit(timers, std::move(self), std::move(address),
                                               ports::PeerTopic::probe);
  Witness witness{.node = node, .answers = answer.has_value(), .applied = {}, .problem = {}};
  if (answer) {
    const auto probe = core::decoded<container::ProbeAnswer>(*answer);
    if (probe) witness.applied = probe->applied;
    co_return witness;
  }
  witness.problem = answer.error().context;
  const Errc code = answer.error().code;
  if (code == Errc::unavailable || code == Errc::unknown) co_return witness;
  co_return core::fail(
      code,
      fmt::format("node {} is reachable but does not accept this node as a cluster member: {}",
                  core::raw(node), witness.problem));
}

using Addresses = std::map<core::NodeId, std::string>;

/// All other voters; without a log everybody of whom this node was told, whatever they were.
Addresses whom_to_ask(const adapters::NodeIdentity& self, const Kept& kept) {
  Addresses others;
  if (kept.is_lost) {
    others = self.members;
    others.erase(self.node);
  } else {
    for (const core::NodeId node : other_voters(kept.state, self.node)) {
      others[node] = kept.state.nodes.at(node).facts.address;
    }
  }
  return others;
}

ports::Task<core::Result<std::vector<Witness>>> ask_all(ports::Timers& timers,
                                                        const adapters::NodeIdentity& self,
                                                        const Addresses& others) {
  std::vector<Witness> witnesses;
  for (const auto& [node, address] : others) {
    CO_TRY(Witness witness, co_await ask(timers, self, node, address));
    witnesses.push_back(std::move(witness));
  }
  co_return witnesses;
}

core::Result<std::vector<Witness>> find_witnesses(const adapters::NodeIdentity& self,
                                                  const Kept& kept) {
  asio::io_context loop{1};
  adapters::AsioTimers timers;
  const Addresses others = whom_to_ask(self, kept);
  auto asked = asio::co_spawn(loop, ask_all(timers, self, others), asio::use_future);
  loop.run();
  return asked.get();
}

// ---- the new generation ----------------------------------------------------------------------

core::Result<adapters::NodeIdentity> next_identity(const adapters::NodeIdentity& present,
                                                   const container::State& state,
                                                   core::WallMs now) {
  adapters::NodeIdentity next = present;
  next.generation = state.cluster.generation;
  if (next.authority_key.empty()) {
    adapters::Authority authority = adapters::make_authority(next.cluster, now);
    next.authority = std::move(authority.certificate);
    next.authority_key = std::move(authority.key);
  }
  next.members.clear();
  for (const auto& [id, node] : state.nodes) next.members[id] = node.facts.address;
  TRY(const std::string public_key, adapters::public_key_of(next.key));
  TRY(next.certificate,
      adapters::issue_certificate(*next.signer(), {next.node, next.cluster, next.generation},
                                  public_key, now));
  return next;
}

core::Result<void> begin_emergency(const NodeConfig& config, const adapters::NodeIdentity& present,
                                   const Kept& kept) {
  const core::WallMs now = adapters::AsioTimers().wall_now();
  container::State state = begin_generation(
      kept.state,
      {.survivor = present.node, .learners_follow = present.signer().has_value(), .at_ms = now});
  TRY(const adapters::NodeIdentity identity, next_identity(present, state, now));
  if (identity.authority != present.authority && !state.recovery.public_key.empty()) {
    TRY(state.recovery.authority_key,
        adapters::seal_to_recovery_key(state.recovery.public_key, identity.authority_key));
  }
  ports::LogSnapshot snapshot = drivers::snapshot_of({std::move(state), kept.checksum});
  return enter_generation(config, identity, [&](const adapters::RaftOptions& options) {
    return adapters::begin_group(options, config.address.text(), std::move(snapshot));
  });
}

core::Result<void> end_quorumless(const NodeConfig& config, const Flags& flags) {
  const auto lock = adapters::DirectoryLock::take(config.data_dir);
  if (!lock) {
    return core::fail(
        lock.error().code,
        fmt::format("{}. Stop this node's daemon first; a node without a quorum runs no containers",
                    lock.error().context));
  }
  TRY(adapters::NodeIdentity identity, adapters::load_identity(config.data_dir));
  TRY(Kept kept, read_kept(raft_options(config, identity)));
  if (kept.is_lost) kept.state = found_again(config, identity);
  if (identity.authority_key.empty() && flags.is_set("recovery-key-file")) {
    TRY(identity.authority_key,
        recover_authority_key(identity, kept.state.recovery, flags.text("recovery-key-file")));
  }
  TRY(const std::vector<Witness> witnesses, find_witnesses(identity, kept));
  TRY_VOID(kept.is_lost ? container::check_loss(witnesses)
                        : check_emergency(kept.state, identity.node, witnesses));
  TRY_VOID(print(kept.is_lost ? describe_loss(kept.state, identity.node, witnesses)
                              : describe_emergency(kept.state, identity.node, witnesses,
                                                   identity.signer().has_value())));
  const std::string& name = kept.state.cluster.label;
  if (flags.text("confirm") != name) {
    return core::fail(
        Errc::invalid,
        fmt::format("nothing was changed. To proceed with the recovery, add --confirm {}", name));
  }
  return begin_emergency(config, identity, kept);
}

int run_emergency(const Invocation& invocation) {
  const std::string file = find_config(invocation.flags);
  const auto config = read_node_config(file);
  if (!config) return complain(kEmergencyCommand, config.error());
  const auto done = end_quorumless(*config, invocation.flags);
  if (!done) return complain(kEmergencyCommand, done.error());
  return finish(kEmergencyCommand,
                print(fmt::format("{} is now the only voter; start it with\n  {}\n", config->name,
                                  start_command(file))));
}

}  // namespace

CommandSpec emergency_command() {
  return {.path = kEmergencyCommand,
          .summary = "Force quorum recovery by making this node the only voter",
          .arguments = {},
          .flags = {config_flag(),
                    {"confirm", "NAME", "",
                     "Name of the cluster, to confirm the recovery; omit it for a preview"},
                    {"recovery-key-file", "FILE", "",
                     "File with the recovery key; on a learner, keeps the cluster's CA so that "
                     "other learners need not rejoin"}},
          .examples =
              "  # Probe the other voters and preview the recovery without changing anything\n"
              "  clouduler emergency\n"
              "  # Make this node the only voter of the cluster named shop\n"
              "  clouduler emergency --confirm shop\n",
          .run = run_emergency,
          .details =
              "Use this command only when a majority of the voters is permanently lost; it fails "
              "if a majority responds. Run it on the node with the longest command log, after "
              "stopping that node's daemon. See docs/how-to/containers-disaster-recovery.md."};
}

}  // namespace app
