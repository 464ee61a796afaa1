#pragma once

#include <compare>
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
  auto operator<=>(const Claim&) const = default;
};

/// A claim and who holds it.
struct Writer {
  Claim claim;
  Run run;
  auto operator<=>(const Writer&) const = default;
};

/// Whether one path lies in the other.
bool overlaps(const Claim& left, const Claim& right);

/// Whether the two may not be held at the same time.
inline bool excludes(const Claim& left, const Claim& right) {
  return !(left.is_shared && right.is_shared) && overlaps(left, right);
}

/// What a run of the service on a node with these drives may write to besides others.
std::vector<Claim> claims_of(const ServiceSpec& spec, const std::map<std::string, Drive>& drives);

/// One of the writers that excludes somebody with these claims; none: nobody does.
std::optional<Run> find_writer(const std::set<Writer>& writers, const std::vector<Claim>& claims);

}  // namespace container
