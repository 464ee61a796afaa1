#include "containers/cli/daemon/membership.h"

#include <fmt/format.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>
#include <filesystem>
#include <utility>

#include "base/adapters/clock/asio_timers.h"
#include "base/adapters/files/directory_lock.h"
#include "base/adapters/files/file.h"
#include "base/adapters/files/whole_file.h"
#include "base/adapters/tls/keys.h"
#include "base/core/check.h"
#include "containers/adapters/peers/join.h"
#include "containers/adapters/raft/raft_directory.h"
#include "containers/adapters/raft/raft_log.h"
#include "containers/model/network/network_settings.h"
#include "containers/model/state/format.h"

namespace app {
namespace {

namespace asio = boost::asio;
using core::Errc;
using core::fail;

// There from before this node gets its identity until its log is there as well. Without it, an
// identity without a log is a node that has forgotten what it promised (rule Q31).
constexpr const char* kUnderWay = "joining";

core::Result<void> begin(const NodeConfig& config) {
  return adapters::replace_file(config.data_dir, kUnderWay, "");
}

core::Result<void> end(const NodeConfig& config) {
  TRY_VOID(adapters::remove_file(config.data_dir + "/" + kUnderWay));
  adapters::sync_directory_or_die(config.data_dir);
  return {};
}

core::ClusterIdentity draw_identity() {
  constexpr std::size_t kDigits = 32;
  return core::parse_cluster_identity(adapters::make_secret().substr(0, kDigits)).value();
}

/// Who this node is already.
struct Present {
  adapters::NodeIdentity identity;
  bool is_half_made = false;  // By an earlier try that was cut off.
};

core::Result<std::optional<Present>> find_present(const NodeConfig& config) {
  auto identity = adapters::load_identity(config.data_dir);
  if (!identity && identity.error().code == Errc::not_found) return std::nullopt;
  if (!identity) return std::unexpected(identity.error());
  TRY(const bool is_half_made, adapters::exists(config.data_dir + "/" + kUnderWay));
  return Present{std::move(*identity), is_half_made};
}

template <class Ask>
core::Result<adapters::NodeIdentity> run_to_end(Ask ask) {
  asio::io_context loop{1};
  adapters::AsioTimers timers;
  auto joined = asio::co_spawn(loop, ask(timers), asio::use_future);
  loop.run();
  return joined.get();
}

/// This node has an identity. An emergency may have left it behind, which only the cluster knows.
core::Result<adapters::NodeIdentity> join_again(const NodeConfig& config,
                                                const adapters::NodeIdentity& present,
                                                const adapters::JoinToken& token) {
  TRY(auto joined, run_to_end([&](ports::Timers& timers) {
        return adapters::rejoin_cluster(timers, present, token, config.name, config.address.text());
      }));
  TRY_VOID(enter_generation(config, joined, adapters::RaftLog::prepare_to_join));
  return joined;
}

/// The log is made whole or not at all. One that an earlier try made stays as it is: a daemon may
/// have used it since.
core::Result<bool> has_log(const adapters::RaftOptions& options) {
  TRY(const bool is_there, adapters::exists(options.directory));
  if (is_there) TRY_VOID(adapters::check_raft_directory(options));
  return is_there;
}

}  // namespace

adapters::RaftOptions raft_options(const NodeConfig& config,
                                   const adapters::NodeIdentity& identity) {
  adapters::RaftOptions options;
  options.directory = fmt::format("{}/raft/{}", config.data_dir, identity.generation);
  options.cluster = identity.cluster;
  options.self = identity.node;
  options.seed = core::raw(identity.node);
  return options;
}

core::Result<void> enter_generation(
    const NodeConfig& config, const adapters::NodeIdentity& identity,
    const std::function<core::Result<void>(const adapters::RaftOptions&)>& make_log) {
  TRY(const auto present, adapters::load_identity(config.data_dir));
  CHECK(present.generation < identity.generation);
  const adapters::RaftOptions options = raft_options(config, identity);
  // What an earlier try left there is nobody's, and may be of another emergency.
  std::error_code error;
  std::filesystem::remove_all(options.directory, error);
  TRY_VOID(make_log(options));
  return adapters::exchange_identity(config.data_dir, identity);
}

core::Result<adapters::NodeIdentity> found_cluster(const NodeConfig& config) {
  if (config.role == container::NodeRole::learner) {
    return fail(Errc::invalid,
                "node.role is learner, but the first node of a cluster must be a voter");
  }
  TRY(const auto lock, adapters::DirectoryLock::take(config.data_dir));
  TRY(auto present, find_present(config));
  if (present && !present->is_half_made) {
    return fail(Errc::conflict,
                fmt::format("the data directory {} already belongs to node {} of a cluster; start "
                            "that node with `clouduler daemon`, or choose another data_dir",
                            config.data_dir, core::raw(present->identity.node)));
  }
  if (!present) {
    TRY_VOID(begin(config));
    present.emplace();
    TRY(present->identity,
        adapters::found_identity(config.data_dir, draw_identity(), config.address.text(),
                                 adapters::AsioTimers().wall_now()));
  }
  const adapters::RaftOptions options = raft_options(config, present->identity);
  TRY(const bool is_there, has_log(options));
  if (!is_there) TRY_VOID(adapters::RaftLog::bootstrap(options, config.address.text()));
  TRY_VOID(end(config));
  return std::move(present->identity);
}

container::FoundCluster founding_command(const NodeConfig& config,
                                         const adapters::NodeIdentity& identity,
                                         core::WallMs at_ms) {
  const auto public_key = adapters::public_key_of(identity.key);
  CHECK(public_key);  // Whoever loaded the identity has read it.
  return {.identity = identity.cluster,
          .label = config.name,
          .node = config.name,
          .address = config.address.text(),
          .key = adapters::fingerprint_of(*public_key),
          .at_ms = at_ms,
          .format_level = container::kNewestFormat,
          .network = container::new_cluster_network_settings(),
          .failover = config.failover};
}

core::Result<adapters::NodeIdentity> join_cluster(const NodeConfig& config,
                                                  const std::string& token) {
  TRY(const adapters::JoinToken parsed, adapters::parse_join_token(token));
  TRY(const auto lock, adapters::DirectoryLock::take(config.data_dir));
  TRY(auto present, find_present(config));
  if (present && !present->is_half_made) return join_again(config, present->identity, parsed);
  if (!present) {
    TRY_VOID(begin(config));
    present.emplace();
    TRY(present->identity, run_to_end([&](ports::Timers& timers) {
          return adapters::join_cluster(timers, config.data_dir, parsed, config.name,
                                        config.address.text());
        }));
  }
  const adapters::RaftOptions options = raft_options(config, present->identity);
  TRY(const bool is_there, has_log(options));
  if (!is_there) TRY_VOID(adapters::RaftLog::prepare_to_join(options));
  TRY_VOID(end(config));
  return std::move(present->identity);
}

}  // namespace app
