#include "containers/model/network/dns/name_plan.h"

#include <algorithm>

namespace container {
namespace {

const std::vector<Ipv4>* find_record(const NameRecords& records, const std::string& name) {
  const auto found = records.find(name);
  return found == records.end() ? nullptr : &found->second;
}

const std::vector<Ipv4>* look_up_in_zone(const NameZone& zone, const NameView& view,
                                         const std::string& name) {
  const auto* stopping = view.is_stopping ? find_record(zone.stopping, name) : nullptr;
  return stopping != nullptr ? stopping : find_record(zone.records, name);
}

}  // namespace

const NameView* find_view(const NamePlan& plan, Ipv4 client) {
  const auto found = std::ranges::find_if(plan.views, [client](const NameView& view) {
    return std::ranges::count(view.addresses, client) > 0;
  });
  return found == plan.views.end() ? nullptr : &*found;
}

const std::vector<Ipv4>* look_up_name(const NamePlan& plan, const NameView& view,
                                      const std::string& name) {
  if (const auto* own = find_record(view.own, name)) return own;
  for (const std::uint32_t position : view.zones) {
    if (const auto* found = look_up_in_zone(plan.zones.at(position), view, name)) return found;
  }
  if (!view.has_network_suffixes) return nullptr;
  for (const std::uint32_t position : view.zones) {
    const NameZone& zone = plan.zones.at(position);
    if (zone.network.empty() || !name.ends_with("." + zone.network)) continue;
    const std::string plain = name.substr(0, name.size() - zone.network.size() - 1);
    if (const auto* found = look_up_in_zone(zone, view, plain)) return found;
  }
  return nullptr;
}

}  // namespace container
