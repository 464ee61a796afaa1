#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "streams/engine/local_node.h"
#include "streams/model/plan/retention_plan.h"

namespace drivers {

// An operator's changes of retention. Each one fails with `conflict` below kStreamRetention.

/// Limits the streams that a RetentionChange lists.
inline constexpr std::size_t kMaxListedRetentions = 100;

/// The actual or previewed effect of a change on existing streams.
struct RetentionChange {
  struct Stream {
    std::string name;
    stream::Retention limits{};  // Those that apply afterwards.
    stream::RetentionEffect effect{};
    stream::Retention previous{};
    bool is_partition = false;
    std::uint64_t remaining_records = 0;  // Of those that are uploaded.
  };
  std::uint64_t revision = 0;  // Of the defaults.
  std::uint64_t changed_streams = 0;
  std::uint64_t shortened_streams = 0;  // Those that lose records at once.
  stream::RetentionEffect total{};
  std::vector<Stream> streams{};  // Those that lose the most bytes.
  std::optional<core::StreamId> next{};
};

struct DefaultsApplication {
  std::string prefix{};
  core::StreamId from{};
  /// The revision that the operator has previewed. None: this is the preview.
  std::optional<std::uint64_t> revision{};
  bool is_for_topics = false;  // Leaves other streams out.
};

/// See stream::SetRetentionDefault.
ports::Task<core::Result<void>> set_retention_default(const LocalNode& local,
                                                      std::optional<std::string> prefix,
                                                      stream::Retention retention);

/// not_found: there is no such stream.
ports::Task<core::Result<RetentionChange>> set_stream_retention(const LocalNode& local,
                                                                std::string name,
                                                                stream::Retention retention,
                                                                bool is_preview);

/// Handles a page of the streams. conflict: the defaults have changed since the preview.
ports::Task<core::Result<RetentionChange>> apply_retention_defaults(const LocalNode& local,
                                                                    DefaultsApplication wanted);

}  // namespace drivers
