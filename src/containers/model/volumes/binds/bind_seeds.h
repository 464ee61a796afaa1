#pragma once

#include <string>

#include "containers/model/state/state.h"

namespace container {

// How the volume of a writable relative bind relates to its source in the deployed stack. See
// "Relative binds" in docs/reference/container-storage.md.

/// The seed digest of a bind whose source did not exist.
inline constexpr const char* kEmptySeed = "empty";

/// Identifies the first content that a mount gives its volume: the digest of its upload, the
/// fingerprint of a streamed source with a prefix, or kEmptySeed.
std::string seed_digest(const Mount& mount);
bool is_streamed_seed(const std::string& digest);

/// A mount of the volume in the deployed stack; null if there is none, or it is not a bind's
/// volume.
const Mount* find_bind_mount(const State& state, const std::string& stack,
                             const std::string& volume);

/// The seed_digest() of find_bind_mount(); empty if there is no such mount.
std::string deployed_seed(const State& state, const std::string& stack, const std::string& volume);

/// Whether the volume is that of a bind with this source, such as `./data`.
bool is_bind_source(const std::string& source, const std::string& volume);

/// The bind's source among the stack's stored inputs, such as `./data`; empty: it is unknown.
std::string deployed_source(const State& state, const std::string& stack,
                            const std::string& volume);

/// Whether a deploy of a source with this digest may replace the copy's data, provided that a
/// comparison finds the data unmodified.
bool may_follow(const StackRow& stack, const VolumeRow& row, const std::string& digest);

/// Whether a job must still compare the copy, and replace it with the deployed source.
bool awaits_follow(const State& state, const VolumeKey& key);

/// The same for any copy that the instance mounts, or has mounted last.
bool awaits_follow(const State& state, const InstanceKey& instance);

/// Whether the copy has no data until a client streams the source to it.
bool awaits_stream(const State& state, const VolumeKey& key);

/// Why no container may be created on the copy; empty: its seed is no obstacle.
std::string find_seed_obstacle(const State& state, const VolumeKey& key);

/// The instances that are placed on the copy, or have completed on it.
std::vector<InstanceKey> bind_users(const State& state, const VolumeKey& key);

}  // namespace container
