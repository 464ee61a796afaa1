#pragma once

#include <map>
#include <string>

#include "containers/model/network/dns/name_plan.h"

namespace sim {

/// Every address that a container can get from DNS, with one of its names.
inline std::map<container::Ipv4, std::string> visible_records(const container::NamePlan& plan,
                                                              const container::NameView& view) {
  std::map<container::Ipv4, std::string> visible;
  const auto add = [&](const container::NameRecords& records) {
    for (const auto& [name, ignored] : records) {
      const auto* addresses = look_up_name(plan, view, name);
      if (addresses == nullptr) continue;
      for (const container::Ipv4 address : *addresses) visible.try_emplace(address, name);
    }
  };
  add(view.own);
  for (const container::NameZone& zone : plan.zones) {
    add(zone.records);
    add(zone.stopping);
  }
  return visible;
}

}  // namespace sim
