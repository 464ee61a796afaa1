#pragma once

#include <cstdint>
#include <limits>
#include <string>
#include <vector>

#include "containers/model/state/state.h"

namespace container {

// The state as the scheduler works on it: nodes and instances in arrays, and what each node has to
// do after all that is planned so far.

constexpr std::uint32_t kNowhere = std::numeric_limits<std::uint32_t>::max();

/// A port with a fixed number on the host, and the instance that publishes it.
struct TakenPort {
  PublishedPort port;
  const InstanceKey* holder = nullptr;
};

struct Seat {
  core::NodeId id{};
  const NodeRow* row = nullptr;
  std::uint32_t instances = 0;
  Resources reserved;
  std::vector<TakenPort> ports;
  std::string network_problem = {};  // NetworkHealth::problem().
};

struct Slot {
  const InstanceKey* key = nullptr;
  const InstanceRow* row = nullptr;
  std::uint32_t seat = kNowhere;  // Where it is, or will be.
};

/// A service and its instances: slots `first` to `end`, in the order of their numbers.
struct ServiceSlots {
  const std::string* stack = nullptr;
  const std::string* name = nullptr;
  const StackSpec* of = nullptr;
  const ServiceSpec* spec = nullptr;
  std::uint32_t first = 0;
  std::uint32_t end = 0;
};

class Board {
 public:
  explicit Board(const State& state);

  const State& state() const { return state_; }
  const std::vector<Seat>& seats() const { return seats_; }
  const std::vector<Slot>& slots() const { return slots_; }
  const std::vector<ServiceSlots>& services() const { return services_; }

  const std::map<std::string, Drive>& replicated() const { return replicated_; }

  std::uint32_t seat_of(core::NodeId node) const;
  /// None: npos of services().
  std::size_t service_at(const std::string& stack, const std::string& name) const;

  /// Takes the instance away from where it is and gives it to `seat`, which may be kNowhere.
  void move(std::uint32_t slot, const ServiceSpec& spec, std::uint32_t seat);

  /// Keeps the ports of an instance that cannot be placed yet from other instances.
  void reserve_ports(std::uint32_t slot, const ServiceSpec& spec, std::uint32_t seat);

  /// How many instances of the service each seat has.
  std::vector<std::uint32_t> count(const ServiceSlots& service) const;

 private:
  void load(Seat& seat, const ServiceSpec& spec);
  void unload(Seat& seat, const ServiceSpec& spec, const InstanceKey* instance);

  const State& state_;
  const std::map<std::string, Drive> replicated_;
  std::vector<Seat> seats_;
  std::vector<Slot> slots_;
  std::vector<ServiceSlots> services_;
};

}  // namespace container
