#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/core/ids.h"

namespace stream {

// Retention that is not part of a topic's configuration. Its commands are invalid below
// kStreamRetention. These limits are part of the command log's meaning.

inline constexpr std::int64_t kUnlimitedRetention = -1;
inline constexpr std::int64_t kMinRetentionMs = 1'000;
inline constexpr std::int64_t kMaxRetentionMs = std::int64_t{36'500} * 24 * 60 * 60 * 1'000;
inline constexpr std::size_t kMaxRetentionPrefixes = 100;  // Every copy of the view has them.

/// A limit that is not set comes from the next source (retention_rules.h). kUnlimitedRetention
/// overrides that source.
struct Retention {
  std::optional<std::int64_t> max_age_ms{};
  std::optional<std::int64_t> max_bytes{};
  bool operator==(const Retention&) const = default;

  bool empty() const { return !max_age_ms && !max_bytes; }
};

struct StreamRetention {
  Retention own{};
  /// The default at the stream's creation, or at the last ApplyRetentionDefaults.
  Retention inherited{};
  bool operator==(const StreamRetention&) const = default;
};

struct RetentionDefaults {
  std::uint64_t revision = 0;  // Counts the changes.
  Retention topics{};
  std::map<std::string, Retention> prefixes{};  // No entry is empty.
  bool operator==(const RetentionDefaults&) const = default;
};

/// Sets the default of the streams that are created from now on, or removes it if `retention` is
/// empty. invalid: a limit is out of range, or there are too many prefixes.
struct SetRetentionDefault {
  core::Life life;
  std::optional<std::string> prefix{};  // None: the default of topics.
  Retention retention{};
  bool operator==(const SetRetentionDefault&) const = default;
};

/// Replaces a stream's own retention. not_found: the stream is gone. invalid: a limit is out of
/// range, or the stream is internal.
struct SetRetention {
  core::Life life;
  core::StreamId stream{};
  Retention retention{};
  bool operator==(const SetRetention&) const = default;
};

/// Gives existing streams the present defaults. changed_since: the defaults have another revision.
struct ApplyRetentionDefaults {
  core::Life life;
  std::uint64_t revision = 0;
  std::vector<core::StreamId> streams{};
  bool operator==(const ApplyRetentionDefaults&) const = default;
};

}  // namespace stream
