#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/core/json/fields.h"
#include "streams/model/retention/retention_state.h"

// The messages of /admin/retention and /admin/erasure.

namespace admin {

using stream::Retention;

struct PrefixRetention {
  std::string prefix;
  core::Inline<Retention> limits;
};

struct RetentionDefaults {
  bool available;  // The format level supports retention.
  std::uint64_t revision;
  Retention topics;
  std::vector<PrefixRetention> prefixes{};
};

/// Has either `prefix` or `topics`.
struct DefaultRetentionRequest {
  static constexpr bool kRefusesNull = true;
  std::optional<std::string> prefix{};
  core::Defaulted<bool> topics{};
  core::Inline<Retention> limits{};
};

struct StreamRetentionRequest {
  static constexpr bool kRefusesNull = true;
  std::string stream;
  core::Inline<Retention> limits{};
  core::Defaulted<bool> dry_run{};
};

struct ApplyRetentionRequest {
  static constexpr bool kRefusesNull = true;
  std::optional<std::string> prefix{};
  core::Defaulted<bool> topics{};  // Leaves other streams out.
  std::optional<std::uint64_t> from{};
  /// The revision that the operator has previewed. None: this is the preview.
  std::optional<std::uint64_t> revision{};
};

struct StreamRetentionChange {
  std::string stream;
  core::Inline<Retention> limits;  // Those that apply afterwards.
  std::uint64_t deleted_records;
  std::uint64_t deleted_bytes;
  std::uint64_t remaining_records;  // Of those that are uploaded.
  bool is_partition;
  Retention previous;
};

/// Limits the streams that a RetentionChange lists.
inline constexpr std::size_t kMaxListedRetentions = 100;

/// The actual or previewed effect of a change on existing streams.
struct RetentionChange {
  std::uint64_t revision;  // Of the defaults.
  std::uint64_t changed_streams = 0;
  std::uint64_t shortened_streams = 0;  // Those that lose records at once.
  std::uint64_t deleted_records = 0;
  std::uint64_t deleted_bytes = 0;
  std::vector<StreamRetentionChange> streams{};  // Those that lose the most bytes.
  core::Nullable<std::uint64_t> next{};
};

struct ErasureProgress {
  bool available;  // The format level supports erasure.
  std::uint64_t round;
  std::uint64_t finished_round;
  bool pending;
  std::int64_t oldest_pending_ms;
  std::vector<std::string> waiting_for;
};

struct SparedHolder {
  std::string kind;
  std::string name;
  std::string detail;
};

struct ErasureStatus {
  core::Inline<ErasureProgress> progress;
  std::vector<SparedHolder> spared{};
  std::uint64_t unlisted_spared;
};

}  // namespace admin
