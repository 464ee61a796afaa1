#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/cluster/feature.h"
#include "base/core/identity.h"
#include "base/core/ids.h"
#include "base/core/time.h"
#include "base/core/wal_place.h"

namespace cluster {

/// The latest life of a node.
struct NodeRow {
  core::Epoch epoch{};
  core::Beats beats = 0;
  bool fenced = false;
  std::string address;
  std::uint32_t slots = 1;
  std::uint64_t token = 0;
  std::uint32_t oldest_format = 0;
  std::uint32_t newest_format = 0;
  std::string build{};
  core::Epoch opened{};        // The newest of its lives that had a write-ahead log.
  core::WallMs told_ms = 0;    // What time it was when the node, in whatever life, said so last.
  core::Index used{};          // As its last heartbeat said...
  std::uint64_t stuck_ms = 0;  // ...both.
  bool left = false;    // It fenced itself and left nothing behind that the log does not know.
  std::string kafka{};  // As RegisterNode says.
  std::string kafka_external{};
  static constexpr std::size_t kFieldsAtFirst = 15;
  bool operator==(const NodeRow&) const = default;
};

/// A life whose write-ahead log may hold records that are nowhere else. Rule P02.
struct LifeRow {
  core::Life life;
  core::WalPlace wal;
  std::uint32_t newest_format = 0;  // That its build could read; of the level that it wrote.
  std::uint64_t wal_length = 0;     // The highest Heartbeat::wal_length.
  static constexpr std::size_t kFieldsAtFirst = 3;
  bool operator==(const LifeRow&) const = default;
};

/// Which cluster this is.
struct Founding {
  core::ClusterIdentity identity;  // Unknown until the log's first entry is applied.
  std::string label;
  std::uint32_t format_level = 0;
  bool operator==(const Founding&) const = default;

  bool supports(const Feature& feature) const { return format_level >= feature.level; }
  core::Result<void> require(const Feature& feature) const { return feature.require(format_level); }
};

/// Part of every service's view. Ordered, because iteration must be the same on every node.
struct Nodes {
  Founding cluster;
  std::map<core::NodeId, NodeRow> rows;
  std::vector<LifeRow> lives;  // Unrecovered, the running ones too; by node, then oldest first.
  std::vector<core::Life> abandoned;  // Whose logs were given up; what is left of them stays.
  bool operator==(const Nodes&) const = default;

  const NodeRow* find(core::NodeId id) const {
    const auto found = rows.find(id);
    return found == rows.end() ? nullptr : &found->second;
  }

  const LifeRow* find(core::Life life) const {
    const auto found =
        std::lower_bound(lives.begin(), lives.end(), life,
                         [](const LifeRow& row, core::Life wanted) { return row.life < wanted; });
    return found == lives.end() || found->life != life ? nullptr : &*found;
  }

  bool is_abandoned(core::Life life) const {
    return std::find(abandoned.begin(), abandoned.end(), life) != abandoned.end();
  }

  bool is_live(core::Life life) const {
    const NodeRow* row = find(life.node);
    return row != nullptr && row->epoch == life.epoch && !row->fenced;
  }

  /// Whether `life` is its node's last one, and over. From then on others may speak for the node:
  /// recover its logs, close and place its streams. Until it registers again: then it speaks for
  /// itself, and what they say in the name of the life before it counts no more (rule P02).
  bool is_fenced(core::Life life) const {
    const NodeRow* row = find(life.node);
    return row != nullptr && row->epoch == life.epoch && row->fenced;
  }

  /// Whether no write-ahead log of any life of `node` is left to be recovered.
  bool is_recovered(core::NodeId node) const {
    const auto first = std::lower_bound(
        lives.begin(), lives.end(), node,
        [](const LifeRow& row, core::NodeId wanted) { return row.life.node < wanted; });
    return first == lives.end() || first->life.node != node;
  }
};

}  // namespace cluster
