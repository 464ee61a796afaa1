#pragma once

#include <optional>
#include <vector>

#include "containers/model/schedule/board.h"

namespace container {

struct Member {
  std::uint32_t slot = 0;
  std::uint32_t service = 0;  // Of Board::services.
};

/// Instances that go to one node together, or one that goes alone, and how they stand.
struct Unit {
  std::vector<Member> waiting;
  std::vector<Member> placed;
  std::uint32_t seat = kNowhere;  // Of those that are placed.
  bool is_misplaced = false;      // One of those cannot run there.
  std::vector<Member> apart;      // Placed elsewhere: they had no group before a service joined it.
};

/// Whether the placed instance's node is well, except that it has lost one of the instance's
/// drives, or has a full disk and no running container of the instance.
bool is_misplaced(const Board& board, const Slot& slot);

/// The unit of that instance. What has completed is left out.
Unit unit_of(const Board& board, Member member);

/// An image volume that a placed member would leave behind by going to a waiting member's data.
struct DataApart {
  VolumeKey volume;
  core::NodeId needed_on{};
};

/// A deploy refuses to separate such data, but cannot foresee a volume that a failover or drain is
/// about to create. The waiting member then waits until an operator moves one of the volumes.
std::optional<DataApart> find_data_apart(const Board& board, const Unit& unit);

}  // namespace container
