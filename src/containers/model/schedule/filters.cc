#include "containers/model/schedule/filters.h"

#include <fmt/format.h>

#include <algorithm>

#include "containers/model/network/host_routes.h"
#include "containers/model/placement/claim_rules.h"
#include "containers/model/placement/constraints.h"
#include "containers/model/spec/parts.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

bool always(const Need&) {
  return true;
}

bool has_drives(const Need& need, const Seat& seat) {
  const auto& drives = seat.row->facts.drives;
  return std::all_of(need.lasting.drives.begin(), need.lasting.drives.end(),
                     [&drives](const std::string& drive) { return drives.contains(drive); });
}

bool writes_replicated(const Need& need, const Seat& seat) {
  return std::any_of(need.lasting.written.begin(), need.lasting.written.end(),
                     [&seat](const std::string& name) {
                       const auto drive = seat.row->facts.drives.find(name);
                       return drive != seat.row->facts.drives.end() && drive->second.is_replicated;
                     });
}

/// Compose files usually name a role as Swarm does. The stack stores the name that `node ls` shows.
std::string shown_value(const Constraint& constraint) {
  if (constraint.key != "node.role") return constraint.value;
  if (constraint.value == name_of(NodeRole::learner)) return "worker (learner)";
  if (constraint.value == name_of(NodeRole::voter)) return "manager (voter)";
  return constraint.value;
}

std::string text_of(const std::vector<Constraint>& constraints) {
  std::string text;
  for (const Constraint& constraint : constraints) {
    text += fmt::format("{}{} {} {}", text.empty() ? "" : " and ", constraint.key,
                        constraint.is_equal ? "==" : "!=", shown_value(constraint));
  }
  return text;
}

constexpr Filter kLasting[] = {
    {always, [](const Need&, const Seat& seat) { return seat.row->epoch != core::Epoch{}; },
     [](const Need&, const Seat&) { return std::string("daemon has never started"); }},
    {always, [](const Need&, const Seat& seat) { return seat.row->is_reachable; },
     [](const Need&, const Seat&) { return std::string("unreachable"); }},
    {always,
     [](const Need&, const Seat& seat) { return seat.row->availability == Availability::active; },
     [](const Need&, const Seat&) { return std::string("paused or drained"); }},
    {always, [](const Need&, const Seat& seat) { return seat.row->facts.has_engine; },
     [](const Need&, const Seat&) { return std::string("Docker is not responding"); }},
    {[](const Need& need) { return !need.lasting.constraints.empty(); },
     [](const Need& need, const Seat& seat) {
       return satisfies(seat.id, *seat.row, need.lasting.constraints);
     },
     [](const Need& need, const Seat&) {
       return fmt::format("constraint {} is not met", text_of(need.lasting.constraints));
     }},
    {[](const Need& need) { return need.lasting.uses_cluster_network; },
     [](const Need&, const Seat& seat) { return seat.network_problem.empty(); },
     [](const Need&, const Seat&) {
       return std::string("the cluster network is down; see `clouduler network status`");
     }},
    {[](const Need& need) { return !need.lasting.drives.empty(); }, has_drives,
     [](const Need& need, const Seat&) {
       return fmt::format("drive {} is missing; see `clouduler drive ls`",
                          fmt::join(need.lasting.drives, " or "));
     }},
    {[](const Need& need) { return !need.lasting.written.empty(); },
     [](const Need& need, const Seat& seat) {
       return seat.row->facts.has_guard || !writes_replicated(need, seat);
     },
     [](const Need&, const Seat&) {
       return std::string("no guard, which is required to write to a replicated drive");
     }},
    {[](const Need& need) { return !need.lasting.written.empty(); },
     [](const Need& need, const Seat& seat) {
       return !seat.row->facts.has_stuck_run || !writes_replicated(need, seat);
     },
     [](const Need&, const Seat&) {
       return std::string("a container did not stop when it was killed");
     }},
};

// ---- what a node has to do already -----------------------------------------------------------

/// A node that does not tell what it has is taken to have enough.
bool has_room(std::uint64_t capacity, std::uint64_t taken, std::uint64_t more) {
  return more == 0 || capacity == 0 || (taken <= capacity && more <= capacity - taken);
}

bool has_resources(const Need& need, const Seat& seat) {
  const Resources& all = seat.row->facts.capacity;
  return has_room(all.nano_cpus, seat.reserved.nano_cpus, need.reserved.nano_cpus) &&
         has_room(all.memory_bytes, seat.reserved.memory_bytes, need.reserved.memory_bytes) &&
         has_room(all.pids, seat.reserved.pids, need.reserved.pids);
}

const TakenPort* find_taken_port(const Need& need, const Seat& seat) {
  for (const PublishedPort& port : need.ports) {
    for (const TakenPort& taken : seat.ports) {
      if (is_same_port(port, taken.port)) return &taken;
    }
  }
  return nullptr;
}

bool has_ports(const Need& need, const Seat& seat) {
  return find_taken_port(need, seat) == nullptr;
}

std::string explain_ports(const Need& need, const Seat& seat) {
  const TakenPort& taken = *find_taken_port(need, seat);
  return fmt::format("port {} is in use by service {}.{}", taken.port.host_port,
                     taken.holder->stack, taken.holder->service);
}

/// The one node whose address in the cluster is `address`; null: there is none, or it is loopback.
const NodeRow* find_address_owner(const State& state, const std::string& address) {
  const std::optional<Ipv4> wanted = parse_ipv4(address);
  if (!wanted || address.starts_with("127.")) return nullptr;
  const NodeRow* owner = nullptr;
  for (const auto& [id, node] : state.nodes) {
    if (ipv4_of_node(node) != wanted) continue;
    if (owner != nullptr) return nullptr;
    owner = &node;
  }
  return owner;
}

const NodeRow* find_other_address_owner(const Need& need, const Seat& seat) {
  const auto other = std::ranges::find_if(need.address_owners,
                                          [&seat](const NodeRow* one) { return one != seat.row; });
  return other == need.address_owners.end() ? nullptr : *other;
}

constexpr Filter kPresent[] = {
    {[](const Need& need) { return !need.address_owners.empty(); },
     [](const Need& need, const Seat& seat) {
       return find_other_address_owner(need, seat) == nullptr;
     },
     [](const Need& need, const Seat& seat) {
       return "a port is bound to the address of node " +
              find_other_address_owner(need, seat)->name;
     }},
    {[](const Need& need) { return !need.only.empty(); },
     [](const Need& need, const Seat& seat) {
       return std::all_of(need.only.begin(), need.only.end(),
                          [&seat](core::NodeId id) { return id == seat.id; });
     },
     [](const Need&, const Seat&) {
       return std::string("the instance's volumes are on another node");
     }},
    {always,
     [](const Need& need, const Seat& seat) {
       return !seat.row->facts.is_disk_full || std::ranges::count(need.with_data, seat.id) > 0;
     },
     [](const Need&, const Seat&) { return std::string("the disk is full"); }},
    {[](const Need& need) { return need.reserved != Resources{}; }, has_resources,
     [](const Need&, const Seat&) {
       return std::string("not enough unreserved CPU, memory or PIDs");
     }},
    {[](const Need& need) { return !need.ports.empty(); }, has_ports, explain_ports},
};

void insert(std::vector<std::string>& names, const std::string& name) {
  const auto at = std::lower_bound(names.begin(), names.end(), name);
  if (at == names.end() || *at != name) names.insert(at, name);
}

}  // namespace

void add(Need& need, const Board& board, const ServiceSpec& spec, const Slot& slot) {
  need.services.push_back(&spec);
  Need::Lasting& lasting = need.lasting;
  lasting.constraints.insert(lasting.constraints.end(), spec.constraints.begin(),
                             spec.constraints.end());
  for (const Mount& mount : drive_mounts_of(board.state(), *slot.key)) {
    insert(lasting.drives, mount.source);
    if (!mount.read_only) insert(lasting.written, mount.source);
  }
  for (const Claim& claim : claims_of(board.state(), *slot.key, board.replicated())) {
    insert(lasting.drives, claim.drive);
    insert(lasting.written, claim.drive);
  }
  if (is_on_cluster_network(board.state().stacks.at(slot.key->stack).spec, spec)) {
    lasting.uses_cluster_network = true;
  }
  if (spec.is_global) need.only.push_back(core::NodeId{static_cast<std::uint32_t>(slot.key->slot)});
  for (const DataPin& pin : data_pins(board.state(), *slot.key)) {
    if (!pin.may_fail_over) need.only.push_back(pin.node);
    need.with_data.push_back(pin.node);
  }
  if (spec.is_global) need.with_data.push_back(slot.row->last);
  need.reserved.nano_cpus += spec.reservations.nano_cpus;
  need.reserved.memory_bytes += spec.reservations.memory_bytes;
  need.reserved.pids += spec.reservations.pids;
  for (const PublishedPort& port : spec.ports) {
    if (port.host_port != 0 && port.mode != PortMode::ingress) need.ports.push_back(port);
    const NodeRow* owner = find_address_owner(board.state(), port.host_ip);
    if (owner != nullptr &&
        board.state().stacks.at(slot.key->stack).spec.behavior().follows_port_addresses) {
      need.address_owners.push_back(owner);
    }
  }
}

bool is_same_port(const PublishedPort& left, const PublishedPort& right) {
  const bool same_address =
      left.host_ip.empty() || right.host_ip.empty() || left.host_ip == right.host_ip;
  return left.host_port == right.host_port && left.protocol == right.protocol && same_address;
}

bool may_have_images(const Need& need, const Seat& seat) {
  return std::none_of(need.services.begin(), need.services.end(),
                      [&seat](const ServiceSpec* spec) { return lacks_image(*seat.row, *spec); });
}

std::span<const Filter> lasting_filters() {
  return kLasting;
}
std::span<const Filter> present_filters() {
  return kPresent;
}

bool fits(std::span<const Filter> filters, const Need& need, const Seat& seat) {
  return std::all_of(filters.begin(), filters.end(), [&](const Filter& filter) {
    return !filter.applies(need) || filter.fits(need, seat);
  });
}

}  // namespace container
