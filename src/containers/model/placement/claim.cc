#include "containers/model/placement/claim.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/core/path.h"
#include "containers/model/spec/parts.h"

namespace container {
namespace {

/// The first of the writers from `first` on that excludes `claim`. They are in the order of their
/// paths, and `ends` says where to stop looking.
template <class Ends>
std::optional<Run> first_excluded(const std::set<Writer>& writers, Claim first, const Claim& claim,
                                  const MayShare& may_share, Ends ends) {
  for (auto at = writers.lower_bound(Writer{std::move(first), Run{}}); at != writers.end(); ++at) {
    if (at->claim.drive != claim.drive || ends(at->claim.path)) break;
    if (excludes(at->claim, claim) && !(may_share && may_share(*at, claim))) return at->run;
  }
  return std::nullopt;
}

std::optional<Run> find_writer(const std::set<Writer>& writers, const Claim& claim,
                               const MayShare& may_share) {
  // Who claims a folder above it: each of its beginnings is looked up.
  for (std::size_t end = 0; end < claim.path.size(); end = claim.path.find('/', end + 1)) {
    const std::string above = claim.path.substr(0, end);
    const auto beyond = [&](const std::string& path) { return path != above; };
    if (auto run = first_excluded(writers, Claim{claim.drive, above}, claim, may_share, beyond))
      return run;
  }
  // Who claims it, or something in it. Others may stand between, such as `a-b` between `a` and
  // `a/b`: so the two are looked up one by one.
  const auto beyond_it = [&](const std::string& path) { return path != claim.path; };
  if (auto run =
          first_excluded(writers, Claim{claim.drive, claim.path}, claim, may_share, beyond_it)) {
    return run;
  }
  const std::string inside = claim.path.empty() ? "" : claim.path + "/";
  const auto beyond_all = [&](const std::string& path) { return !path.starts_with(inside); };
  return first_excluded(writers, Claim{claim.drive, inside}, claim, may_share, beyond_all);
}

}  // namespace

bool overlaps(const Claim& left, const Claim& right) {
  return left.drive == right.drive &&
         (core::is_within(left.path, right.path) || core::is_within(right.path, left.path));
}

std::vector<Claim> write_claims_of(const ServiceSpec& spec,
                                   const std::map<std::string, Drive>& drives) {
  std::vector<Claim> claims;
  for (const Mount& mount : spec.mounts) {
    if (mount.kind != MountKind::drive || mount.read_only) continue;
    const auto drive = drives.find(mount.source);
    if (drive == drives.end() || !drive->second.is_replicated) continue;
    claims.push_back({mount.source, drive_path_of(mount), spec.may_share_writers});
  }
  std::sort(claims.begin(), claims.end());
  claims.erase(std::unique(claims.begin(), claims.end()), claims.end());
  return claims;
}

std::optional<Run> find_writer(const std::set<Writer>& writers, const std::vector<Claim>& claims,
                               const MayShare& may_share) {
  for (const Claim& claim : claims) {
    if (auto run = find_writer(writers, claim, may_share)) return run;
  }
  return std::nullopt;
}

}  // namespace container
