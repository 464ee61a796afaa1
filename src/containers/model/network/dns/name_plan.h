#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "containers/model/network/ipv4.h"

namespace container {

/// Addresses by name. Names are in lower case. A name without an address belongs to a service that
/// has no backend at the moment, and must not resolve to anything else.
using NameRecords = std::map<std::string, std::vector<Ipv4>>;

/// The names of one network.
struct NameZone {
  std::string network;  // As a DNS name. Empty if it is not a valid one.
  Subnet subnet;
  NameRecords records = {};
  NameRecords stopping = {};  // The names of stopping containers, which only such containers see.
  std::map<Ipv4, std::string> reverse = {};
  bool operator==(const NameZone&) const = default;
};

/// The names that one container can resolve.
struct NameView {
  std::vector<Ipv4> addresses;             // Of the container.
  std::vector<std::uint32_t> zones;        // Positions in NamePlan::zones, in order of precedence.
  NameRecords own = {};                    // These take precedence over the zones.
  bool forwards = false;                   // Other names go to the upstream servers.
  std::vector<std::string> upstream = {};  // IP addresses. Empty: the host's servers.
  bool has_network_suffixes = false;       // NAME.NETWORK resolves too.
  bool is_stopping = false;
  bool operator==(const NameView&) const = default;
};

/// The names that the containers of one node can resolve.
struct NamePlan {
  std::vector<NameZone> zones;
  std::vector<NameView> views;
  bool operator==(const NamePlan&) const = default;
};

/// The view of the container with that address; null: there is none.
const NameView* find_view(const NamePlan& plan, Ipv4 client);

/// The addresses that `name`, in lower case, has for a container. Null: it is no cluster name.
const std::vector<Ipv4>* look_up_name(const NamePlan& plan, const NameView& view,
                                      const std::string& name);

}  // namespace container
