#include "streams/node/repository/restore_claim.h"

#include <algorithm>
#include <utility>

#include "base/log/entry.h"
#include "streams/model/state/command.h"

namespace drivers {

using core::Errc;
using ports::Task;

namespace {

constexpr std::size_t kRestoreClaimsPerRead = 256;

std::unexpected<core::Error> log_is_in_use() {
  return core::fail(Errc::invalid,
                    "the destination's command log already contains a cluster, and a restore never "
                    "overwrites one. Set --data-dir to a new directory, or --meta-url to an empty "
                    "database");
}

/// The claim at position i has the log index i + 1.
Task<core::Result<std::vector<cluster::FoundCluster>>> read_restore_claims(ports::CommandLog& log) {
  CO_TRY(const auto snapshot, co_await log.load_snapshot());
  if (snapshot) co_return log_is_in_use();
  std::vector<cluster::FoundCluster> claims;
  for (;;) {
    const auto after = static_cast<core::Index>(claims.size());
    const auto entries = co_await log.read(after, kRestoreClaimsPerRead);
    if (!entries && entries.error().code == Errc::not_found) co_return log_is_in_use();
    if (!entries) co_return std::unexpected(entries.error());
    if (entries->empty()) co_return claims;
    for (const ports::LogEntry& entry : *entries) {
      const auto command =
          cmdlog::decode_entry<stream::Command>(cmdlog::Service::stream, entry.payload);
      const auto* claim = command ? std::get_if<cluster::FoundCluster>(&*command) : nullptr;
      if (claim == nullptr || !claim->label.starts_with(kRestoreLabel)) co_return log_is_in_use();
      claims.push_back(*claim);
    }
  }
}

}  // namespace

Task<core::Result<void>> check_log_is_unused(ports::CommandLog& log) {
  CO_TRY_VOID(co_await read_restore_claims(log));
  co_return core::Result<void>();
}

Task<core::Result<RestoreClaim>> claim_log_for_restore(ports::CommandLog& log, std::string backup,
                                                       core::ClusterIdentity fresh) {
  CO_TRY(const auto earlier, co_await read_restore_claims(log));
  const std::string label = std::string(kRestoreLabel) + backup;
  const bool resumes = !earlier.empty() && earlier.back().label == label;
  RestoreClaim claim{.cluster = resumes ? earlier.back().identity : fresh};
  const stream::Command command =
      cluster::FoundCluster{claim.cluster, label, cluster::kNewestFormat};
  std::vector<std::string> batch(1, cmdlog::encode_entry(cmdlog::Service::stream, command));
  CO_TRY(claim.index, co_await log.append(std::move(batch), ports::LogSpace::ordinary));
  if (raw(claim.index) != earlier.size() + 1) {
    co_return core::fail(Errc::conflict,
                         "another restore or a node is writing to the destination's command log; "
                         "stop it and run the restore again");
  }
  for (const cluster::FoundCluster& other : earlier) {
    const bool is_known = std::ranges::count(claim.superseded, other.identity) > 0;
    if (other.identity != claim.cluster && !is_known) claim.superseded.push_back(other.identity);
  }
  co_return claim;
}

}  // namespace drivers
