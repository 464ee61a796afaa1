#pragma once

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "sim/streams/store.h"
#include "sim/streams/stream_node.h"
#include "streams/engine/repair/abandon_objects.h"
#include "tests/streams/sim/stream_client.h"

namespace sim {

inline std::string object_name_in(const stream::View& view, core::ObjectId id) {
  return name_of(stream::DataObject{view.nodes.cluster.identity, view.objects.find(id)->life, id});
}

/// Damages data objects, and keeps their original bytes as a backup would.
class ObjectFaults {
 public:
  ObjectFaults(SimWorld& world, SimStore& store) : world_(world), store_(store) {}

  bool has_damaged(const std::string& name) const { return originals_.contains(name); }
  void lose(const std::string& name) {
    originals_.emplace(name, store_.find(name).value());
    store_.erase(name);
  }
  void corrupt(const std::string& name, std::uint64_t position) {
    originals_.emplace(name, store_.find(name).value());
    store_.flip(name, position);
  }
  void repair_all() {
    for (const auto& [name, bytes] : originals_) {
      store_.erase(name);
      EXPECT_TRUE(world_.run(kClient, store_.put_if_absent(name, {bytes})));
    }
    originals_.clear();
  }

 private:
  SimWorld& world_;
  SimStore& store_;
  std::map<std::string, core::Bytes> originals_;
};

/// Runs `admin abandon-objects` on a node, and adds the ranges that it prints to `ranges`.
inline core::Result<void> abandon_objects_at(SimWorld& world, StreamNode& node, bool accepts_loss,
                                             std::vector<stream::LostRange>& ranges,
                                             core::Time timeout = std::chrono::minutes(1)) {
  for (std::optional<core::ObjectId> from = core::ObjectId{}; from;) {
    const drivers::AbandonObjectsRequest request{*from, accepts_loss, timeout};
    TRY(const drivers::AbandonObjectsPage page,
        world.run(node.id(), drivers::abandon_objects(*node.engine(), request)));
    ranges.insert(ranges.end(), page.ranges.begin(), page.ranges.end());
    from = page.next;
  }
  return {};
}

}  // namespace sim
