#pragma once

#include <compare>
#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "containers/model/spec/service_spec.h"
#include "containers/model/state/instance_key.h"
#include "containers/model/state/node_facts.h"

namespace container {

/// Something that a run writes to and others may, too: a path on a replicated drive (rule Q28).
struct Claim {
  std::string drive;
  std::string path;        // Normalised; overlaps with all that lies in it. Empty: the whole drive.
  bool is_shared = false;  // Its service says that others may write there, if theirs says so, too.
  /// The run does not write here, but belongs to a group that does, and must be on the same node.
  bool is_member = false;
  auto operator<=>(const Claim&) const = default;
  static constexpr std::size_t kFieldsAtFirst = 3;
};

/// A claim and who holds it.
struct Writer {
  Claim claim;
  Run run;
  auto operator<=>(const Writer&) const = default;
};

/// Whether one path lies in the other.
bool overlaps(const Claim& left, const Claim& right);

/// Whether the two may not be held on different nodes at the same time.
inline bool excludes(const Claim& left, const Claim& right) {
  return !(left.is_shared && right.is_shared) && overlaps(left, right);
}

/// The paths on the replicated ones of these drives that the service's own mounts write to.
std::vector<Claim> write_claims_of(const ServiceSpec& spec,
                                   const std::map<std::string, Drive>& drives);

/// Whether a holder is no obstacle to a claim, although the two exclude each other.
using MayShare = std::function<bool(const Writer& holder, const Claim& wanted)>;

/// A holder that excludes one of the claims; none: there is no such holder.
std::optional<Run> find_writer(const std::set<Writer>& writers, const std::vector<Claim>& claims,
                               const MayShare& may_share = {});

}  // namespace container
