#pragma once

#include <cstdint>
#include <string>

#include "base/core/identity.h"
#include "base/core/ids.h"
#include "base/core/time.h"
#include "base/core/wal_place.h"

namespace cluster {

// The format levels of the stream service that this build reads and writes.
// streams/model/features.h lists what each level adds.
inline constexpr std::uint32_t kOldestFormat = 2;
inline constexpr std::uint32_t kNewestFormat = 12;

// What can happen to the nodes of a cluster. Both services take these into their own variant.

/// The log's first entry: which cluster this is, for ever. Nothing that comes before it applies.
/// exists: it was founded already, as another one.
struct FoundCluster {
  core::ClusterIdentity identity;
  std::string label;  // `--cluster-id`, for people.
  std::uint32_t format_level = kNewestFormat;
  bool operator==(const FoundCluster&) const = default;
};

/// Begins the next life of `node`: its row gets the next epoch, which the proposer reads from the
/// outcome's value. No clock is involved. `token` is drawn at random by each process, so that a
/// repeat of the same proposal (whose answer was lost) is answered as redundant with its epoch.
struct RegisterNode {
  core::NodeId node{};
  std::string address;  // Where clients reach it: a URL that other nodes redirect to.
  std::uint32_t slots = 1;
  std::uint64_t token = 0;
  // What its build reads and writes (rule P10). invalid: the cluster's level is not among them.
  std::uint32_t oldest_format = kOldestFormat;
  std::uint32_t newest_format = kNewestFormat;
  std::string build{};  // For people.
  std::string kafka{};  // Where Kafka's clients reach it: HOST:PORT. Empty: nowhere.
  /// HOST:PORT of the external Kafka listener; empty if there is none. Since stream format
  /// level 11.
  std::string kafka_external{};
  static constexpr std::size_t kFieldsAtFirst = 8;
  bool operator==(const RegisterNode&) const = default;
};

struct Heartbeat {
  core::Life life;
  core::Index used{};          // The oldest view that the node may still read from (rule P15).
  std::uint64_t stuck_ms = 0;  // How long its oldest unconfirmed WAL write waits (rule P13).
  /// The number of records that were ever durable in its WAL. Since stream format level 11.
  std::uint64_t wal_length = 0;
  static constexpr std::size_t kFieldsAtFirst = 3;
  bool operator==(const Heartbeat&) const = default;
};

/// Applies only if the node is exactly as the proposer saw it: same epoch, same beats, not fenced.
struct FenceNode {
  core::Life by;  // Who says so; not_live if its own life is over.
  core::Life life;
  core::Beats beats = 0;
  bool operator==(const FenceNode&) const = default;
};

/// A node's last word about itself: unconditional for its current life. Whoever says it with
/// nothing left in write-ahead logs has told the log all that it knew (NodeRow::left).
struct FenceSelf {
  core::Life life;
  bool operator==(const FenceSelf&) const = default;
};

struct SetSlots {
  core::Life by;
  core::NodeId node{};
  std::uint32_t slots = 1;
  bool operator==(const SetSlots&) const = default;
};

/// Raises what formats are written, never beyond what every node that is not fenced, and every life
/// that is not recovered, can read (changed_since). Never lowered (redundant).
struct SetFormatLevel {
  core::Life by;
  std::uint32_t level = kNewestFormat;
  bool operator==(const SetFormatLevel&) const = default;
};

/// The life has a write-ahead log now, and where. Comes before its first append, and a life that
/// never said so has acknowledged nothing. exists: it said so before, of another place.
struct OpenWal {
  core::Life life;
  core::WalPlace place;
  bool operator==(const OpenWal&) const = default;
};

/// All that is in the write-ahead log of `ended` is in data objects or needed by nobody: the log
/// may be removed. `by` may be the life itself, as its last but one word.
///
/// Of another node than `by`'s: `of` is that node's last life, and only its oldest log may go
/// (P02). changed_since: `of` is not, or no longer, over as the proposer saw it.
struct RecoverLife {
  core::Life by;
  core::Life ended;
  core::Life of{};
  bool operator==(const RecoverLife&) const = default;
};

/// An operator gives up the write-ahead log of a life that is over: what its streams had beyond
/// their committed end is lost, and they say so. Applies only to the very state that the operator
/// was shown: `seen` is the newest entry applied then (changed_since otherwise).
/// not_found: that life has no log that is not recovered. not_live: it is not over.
struct AbandonWal {
  core::Life ended;
  core::Index seen{};
  core::WallMs at_ms = 0;
  bool operator==(const AbandonWal&) const = default;
};

}  // namespace cluster
