#include "containers/model/schedule/board.h"

#include <algorithm>
#include <tuple>

#include "containers/model/network/node_health.h"
#include "containers/model/placement/claim_rules.h"

namespace container {

Board::Board(const State& state) : state_(state), replicated_(replicated_drives(state)) {
  seats_.reserve(state.nodes.size());
  const NetworkHealth health(state);
  for (const auto& [id, row] : state.nodes) {
    seats_.push_back({.id = id,
                      .row = &row,
                      .reserved = {},
                      .ports = {},
                      .network_problem = health.problem(id)});
  }

  // Stacks, their services and instances are in the same order: one walk over all three.
  slots_.reserve(state.instances.size());
  auto instance = state.instances.begin();
  for (const auto& [stack, row] : state.stacks) {
    for (const auto& [name, spec] : row.spec.services) {
      ServiceSlots service{.stack = &stack, .name = &name, .of = &row.spec, .spec = &spec};
      service.first = static_cast<std::uint32_t>(slots_.size());
      for (; instance != state.instances.end() && instance->first.stack == stack &&
             instance->first.service == name;
           ++instance) {
        slots_.push_back({.key = &instance->first, .row = &instance->second});
        const std::uint32_t seat = seat_of(instance->second.node);
        if (seat != kNowhere) move(static_cast<std::uint32_t>(slots_.size() - 1), spec, seat);
      }
      service.end = static_cast<std::uint32_t>(slots_.size());
      services_.push_back(service);
    }
  }
}

std::uint32_t Board::seat_of(core::NodeId node) const {
  if (node == core::NodeId{}) return kNowhere;
  const auto found =
      std::lower_bound(seats_.begin(), seats_.end(), node,
                       [](const Seat& seat, core::NodeId wanted) { return seat.id < wanted; });
  const bool is_there = found != seats_.end() && found->id == node;
  return is_there ? static_cast<std::uint32_t>(found - seats_.begin()) : kNowhere;
}

std::size_t Board::service_at(const std::string& stack, const std::string& name) const {
  const auto found = std::lower_bound(services_.begin(), services_.end(), std::tie(stack, name),
                                      [](const ServiceSlots& service, const auto& wanted) {
                                        return std::tie(*service.stack, *service.name) < wanted;
                                      });
  const bool is_there = found != services_.end() && *found->stack == stack && *found->name == name;
  return is_there ? static_cast<std::size_t>(found - services_.begin()) : services_.size();
}

void Board::move(std::uint32_t slot, const ServiceSpec& spec, std::uint32_t seat) {
  Slot& moved = slots_[slot];
  // What has completed needs nothing where it did so.
  const bool is_work = !is_completed(*moved.row);
  if (is_work && moved.seat != kNowhere) unload(seats_[moved.seat], spec, moved.key);
  if (is_work && seat != kNowhere) {
    load(seats_[seat], spec);
    reserve_ports(slot, spec, seat);
  }
  moved.seat = seat;
}

void Board::reserve_ports(std::uint32_t slot, const ServiceSpec& spec, std::uint32_t seat) {
  for (const PublishedPort& port : spec.ports) {
    if (port.host_port != 0) seats_[seat].ports.push_back({port, slots_[slot].key});
  }
}

std::vector<std::uint32_t> Board::count(const ServiceSlots& service) const {
  std::vector<std::uint32_t> counts(seats_.size());
  for (std::uint32_t slot = service.first; slot < service.end; ++slot) {
    if (slots_[slot].seat != kNowhere) ++counts[slots_[slot].seat];
  }
  return counts;
}

void Board::load(Seat& seat, const ServiceSpec& spec) {
  seat.instances += 1;
  seat.reserved.nano_cpus += spec.reservations.nano_cpus;
  seat.reserved.memory_bytes += spec.reservations.memory_bytes;
  seat.reserved.pids += spec.reservations.pids;
}

void Board::unload(Seat& seat, const ServiceSpec& spec, const InstanceKey* instance) {
  seat.instances -= 1;
  seat.reserved.nano_cpus -= spec.reservations.nano_cpus;
  seat.reserved.memory_bytes -= spec.reservations.memory_bytes;
  seat.reserved.pids -= spec.reservations.pids;
  std::erase_if(seat.ports, [instance](const TakenPort& one) { return one.holder == instance; });
}

}  // namespace container
