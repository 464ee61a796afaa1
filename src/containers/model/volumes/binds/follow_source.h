#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "containers/model/state/state.h"

namespace container {

// A bind follows its source in three steps. A deploy marks its copies. For each copy, a job stops
// the users and compares the data with its upload. If the two are equal, the job's end retires the
// data, and the next container's node seeds the volume as if it were new.

/// The number of old copies that are kept for each copy of a bind that follows its source.
inline constexpr std::size_t kKeptFollowedCopies = 3;

/// Part of a deploy's apply. Marks the copies of the `followed` volumes whose source has changed,
/// and unmarks those whose source is no longer deployed. Returns whether a row has changed.
bool mark_followed_binds(State& state, const std::string& stack, const Words& followed);

/// The binds of a service whose uploaded source differs between two versions of its stack, by the
/// index of the mount in `after`.
std::map<std::size_t, std::string> reseeded_binds(const State& state, const std::string& stack,
                                                  const StackSpec& before, const StackSpec& after,
                                                  const std::string& service);

/// The jobs that the node should begin now, without their tokens and times. The copies of one
/// volume take turns, so that replicas restart one node at a time.
std::vector<VolumeJob> plan_follow_jobs(const State& state, const std::string& node);

/// Whether the storage has exactly the content that the seed digest describes. `digest` is from
/// VolumeData::upload_digest().
bool has_seed_content(const std::string& seed, const StorageState& found,
                      const std::string& digest);

/// Part of apply. `is_unmodified`: the result of the comparison; none: the job has failed.
void end_follow_job(State& state, const VolumeKey& key, std::optional<bool> is_unmodified,
                    core::WallMs at_ms);

/// The old copies beyond kKeptFollowedCopies that the node should delete.
std::vector<VolumeKey> surplus_followed_copies(const State& state, const std::string& node);

}  // namespace container
