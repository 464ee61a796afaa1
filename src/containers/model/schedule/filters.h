#pragma once

#include <span>
#include <string>
#include <vector>

#include "containers/model/schedule/board.h"

namespace container {

/// What instances that go to one node together ask of it.
struct Need {
  // Of the node itself: many services ask for the same.
  struct Lasting {
    std::vector<Constraint> constraints;
    std::vector<std::string> drives;   // Ascending.
    std::vector<std::string> written;  // Those of them that are written to.
    bool uses_cluster_network = false;
    bool operator==(const Lasting&) const = default;
  };
  Lasting lasting;
  std::vector<core::NodeId> only;  // It must be each of these: their volumes are there (Q13), or
                                   // they are a global service's instance for that node.
  std::vector<core::NodeId> with_data;  // Nodes that may take them even with a full disk.
  // Of what it has to do already.
  Resources reserved;
  std::vector<PublishedPort> ports;
  std::vector<const NodeRow*> address_owners;  // The nodes to whose addresses ports are bound.
  std::vector<const ServiceSpec*> services;    // For their images.
};

/// Adds what the instance in `slot` asks for.
void add(Need& need, const Board& board, const ServiceSpec& spec, const Slot& slot);

/// One rule about who may go where.
struct Filter {
  bool (*applies)(const Need& need);
  bool (*fits)(const Need& need, const Seat& seat);
  /// What is wrong with nodes that do not fit, to stand behind their number.
  std::string (*explain)(const Need& need, const Seat& seat);
};

/// Whether the node has all the images or may be able to fetch them (rule Q44). No filter: where no
/// node has, one of them goes on trying.
bool may_have_images(const Need& need, const Seat& seat);

/// Rules that hang on Need::lasting and the node alone, and all others.
std::span<const Filter> lasting_filters();
std::span<const Filter> present_filters();

bool fits(std::span<const Filter> filters, const Need& need, const Seat& seat);

/// Whether one node cannot publish both.
bool is_same_port(const PublishedPort& left, const PublishedPort& right);

}  // namespace container
