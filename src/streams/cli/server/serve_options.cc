#include "streams/cli/server/serve_options.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <limits>
#include <string_view>

#include "base/adapters/http/server.h"
#include "base/cli/server/log_lines.h"
#include "base/core/encoding/ascii.h"
#include "base/core/encoding/duration.h"
#include "streams/adapters/postgres/place.h"
#include "streams/adapters/rados/rados_url.h"
#include "streams/adapters/s3/place.h"
#include "streams/cli/server/listener_options.h"
#include "streams/cli/server/log_location.h"
#include "streams/cli/server/object_stores.h"
#include "streams/protocol/http/body.h"

namespace app {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t kMost = std::numeric_limits<std::int64_t>::max();

/// At most twenty objects a second: docs/internals/s3.md has what that costs.
constexpr core::Time kS3Flush = 50ms;
// A takeover reads each WAL record with a request of its own.
constexpr std::uint64_t kS3UploadRecords = 500;
// Far more clusters than use one database in turn.
constexpr std::size_t kMaxLeftBehind = 1000;

bool has_scheme(const std::string& url, std::string_view scheme) {
  return url.starts_with(scheme);
}

/// The directory or file behind a scheme; only plain paths.
core::Result<std::string> path_of(const Flags& flags, const std::string& name,
                                  std::string_view scheme) {
  const std::string path = flags.text(name).substr(scheme.size());
  if (path.empty()) return flags.refuse(name, "must name a path after " + std::string(scheme));
  for (const char letter : path) {
    const auto c = static_cast<unsigned char>(letter);
    if (std::iscntrl(c) != 0 || c == '?' || c == '#') {
      return flags.refuse(name, "the path must not contain ?, # or control characters");
    }
  }
  return path;
}

core::Result<MetaUrl> parse_meta(const Flags& flags, const std::string& data_dir) {
  if (!flags.is_set("meta-url")) return MetaUrl{.in_memory = false, .path = data_dir + "/meta.db"};
  const std::string& url = flags.text("meta-url");
  if (is_postgres(url)) {
    auto place = adapters::parse_postgres_url(url);
    if (!place) return flags.refuse("meta-url", place.error().context);
    return MetaUrl{.in_memory = false, .path = {}, .postgres = std::move(*place)};
  }
  if (url == "sqlite::memory:") return MetaUrl{.in_memory = true, .path = {}};
  if (!has_scheme(url, "sqlite:")) {
    return flags.refuse("meta-url",
                        "must be sqlite:PATH, sqlite::memory: or postgres://USER@HOST/DATABASE");
  }
  TRY(auto path, path_of(flags, "meta-url", "sqlite:"));
  return MetaUrl{.in_memory = false, .path = std::move(path)};
}

/// Nothing of the URL is repeated: whoever does not know that it takes no secrets may put one
/// there.
core::Result<std::string> bucket_of(const std::string& name, const std::string& url) {
  const auto place = adapters::s3::parse_place(url);
  if (place) return adapters::s3::text_of(*place);
  return core::fail(core::Errc::invalid, "--" + name + " s3://...: " + place.error().context);
}

core::Result<std::string> parse_storage(const Flags& flags, const std::string& data_dir) {
  if (!flags.is_set("storage")) return data_dir + "/objects";
  const std::string& url = flags.text("storage");
  if (has_scheme(url, "s3://")) return bucket_of("storage", url);
  if (!has_scheme(url, "file://")) {
    return flags.refuse("storage", "must be file://DIR or s3://BUCKET");
  }
  return path_of(flags, "storage", "file://");
}

core::Result<WalUrl> parse_wal(const Flags& flags, const std::string& data_dir,
                               const std::string& storage) {
  if (!flags.is_set("wal")) {
    if (has_scheme(storage, "s3://")) return WalUrl{.kind = WalKind::chain, .path = storage};
    return WalUrl{.kind = WalKind::local, .path = data_dir + "/wal"};
  }
  const std::string& url = flags.text("wal");
  const std::string choices =
      "file://DIR, chain+file://DIR, s3://BUCKET, rados://USER@POOL or "
      "postgres://USER:PASSWORD@HOST/DB";
  if (is_rados(url)) {
    if (const auto pool = adapters::parse_rados_url(url); !pool) {
      return core::fail(core::Errc::invalid, "--wal rados://...: " + pool.error().context);
    }
    return WalUrl{.kind = WalKind::chain, .path = url};
  }
  if (is_postgres(url)) {
    if (const auto place = adapters::parse_postgres_url(url); !place) {
      return flags.refuse("wal", place.error().context);
    }
    return WalUrl{.kind = WalKind::chain, .path = url};
  }
  if (has_scheme(url, "s3://")) {
    TRY(auto bucket, bucket_of("wal", url));
    return WalUrl{.kind = WalKind::chain, .path = std::move(bucket)};
  }
  if (has_scheme(url, "chain+file://")) {
    TRY(auto path, path_of(flags, "wal", "chain+file://"));
    return WalUrl{.kind = WalKind::chain, .path = std::move(path)};
  }
  if (!has_scheme(url, "file://")) return flags.refuse("wal", "must be " + choices);
  TRY(auto path, path_of(flags, "wal", "file://"));
  return WalUrl{.kind = WalKind::local, .path = std::move(path)};
}

core::Result<void> parse_stores(const Flags& flags, ServeOptions& options) {
  TRY(const auto data_dir, path_of(flags, "data-dir", ""));
  TRY(options.meta, parse_meta(flags, data_dir));
  TRY(options.storage_path, parse_storage(flags, data_dir));
  TRY(options.wal, parse_wal(flags, data_dir, options.storage_path));
  if (options.meta.postgres && options.wal.kind == WalKind::local) {
    return flags.refuse(
        "wal",
        fmt::format("with the command log in PostgreSQL, other nodes must be able to read this "
                    "node's write-ahead log for failover, but a file:// WAL is local{}; use "
                    "s3://BUCKET, or chain+file://DIR on a directory that all nodes share",
                    flags.is_set("wal") ? "" : " (the default, " + options.wal.path + ")"));
  }
  if (options.meta.postgres && is_postgres(options.wal.path)) {
    // An outage of the one would be an outage of the other: S36 and S37 say that it is not.
    const auto wal = adapters::parse_postgres_url(options.wal.path);
    if (wal && wal->name == options.meta.postgres->name) {
      return flags.refuse(
          "wal", fmt::format("the command log is also in PostgreSQL {}; give the write-ahead log a "
                             "separate database, ideally on a separate server, so that appends "
                             "continue while the command log is unavailable",
                             wal->name));
    }
  }
  const bool is_bucket = has_scheme(options.wal.path, "s3://");  // Where names keep them apart.
  if (options.wal.path == options.storage_path && !is_bucket) {
    return flags.refuse("wal", "must not be the directory of --storage");
  }
  options.founding.database = database_name(options);
  options.founding.is_volatile = options.meta.in_memory;
  return {};
}

core::Result<void> parse_left_behind(const Flags& flags, ServeOptions& options) {
  const std::vector<std::string> words = flags.list("leave-behind");
  if (words.size() > kMaxLeftBehind) {
    return flags.refuse("leave-behind",
                        fmt::format("must list at most {} clusters", kMaxLeftBehind));
  }
  for (const std::string& word : words) {
    const auto identity = core::parse_cluster_identity(word);
    if (!identity) {
      return flags.refuse("leave-behind",
                          "each cluster identity must be 32 lower-case hexadecimal digits, as "
                          "printed by the refused start");
    }
    options.founding.left_behind.insert(*identity);
  }
  return {};
}

core::Result<bool> parse_routing(const Flags& flags) {
  const std::string& routing = flags.text("routing");
  if (routing == "redirect") return false;
  if (routing == "proxy") return true;
  return flags.refuse("routing", "must be redirect or proxy");
}

core::Result<void> parse_times(const Flags& flags, ServeOptions& options) {
  TRY(options.heartbeat_interval, flags.seconds("heartbeat-interval-sec", 10ms));
  TRY(options.node_timeout, flags.seconds("node-timeout-sec", 10ms));
  if (options.node_timeout <= options.heartbeat_interval) {
    return flags.refuse("node-timeout-sec", "must be greater than --heartbeat-interval-sec (" +
                                                flags.text("heartbeat-interval-sec") + ")");
  }
  if (!flags.text("wal-stall-timeout").empty()) {
    TRY(options.wal_stall_timeout, flags.seconds("wal-stall-timeout", 10ms));
    if (*options.wal_stall_timeout < options.node_timeout) {
      return flags.refuse("wal-stall-timeout", "must be at least --node-timeout-sec (" +
                                                   flags.text("node-timeout-sec") + ")");
    }
  }
  TRY(options.lease_ttl, flags.seconds("lease-ttl-sec", 100ms));
  TRY(options.shutdown_drain, flags.seconds("shutdown-drain-sec", 0s));
  TRY(options.shutdown_timeout, flags.seconds("shutdown-timeout-sec", 0s));
  TRY(options.long_poll_timeout, flags.seconds("long-poll-timeout-sec", 1us));
  TRY(options.sse_max_duration, flags.seconds("sse-max-duration-sec", 1us));
  TRY(options.sse_heartbeat, flags.seconds("sse-heartbeat-sec", 1ms));
  return {};
}

core::Result<void> parse_limits(const Flags& flags, ServeOptions& options) {
  if (!flags.text("network-threads").empty()) {
    TRY(options.network_threads, flags.count("network-threads", 0, 256));
  }
  TRY(options.max_body_bytes, flags.bytes("max-body-bytes", 1, kMost));
  if (options.max_body_bytes > durable::kLargestBody) {
    return flags.refuse(
        "max-body-bytes",
        fmt::format("must be at most {} bytes, because small JSON messages can grow sixfold when "
                    "stored and a stored append is limited to 1 GiB",
                    durable::kLargestBody));
  }
  // Small JSON messages grow sixfold when they are stored, and by a third more in base64.
  const std::uint64_t largest_request = 8 * options.max_body_bytes;
  options.request_memory_bytes = std::max(adapters::kDefaultRequestMemoryBytes, largest_request);
  if (flags.is_set("request-memory-bytes")) {
    TRY(options.request_memory_bytes, flags.bytes("request-memory-bytes", 16 << 20, kMost));
  }
  if (options.request_memory_bytes < largest_request) {
    return flags.refuse("request-memory-bytes", "must be at least 8 times --max-body-bytes (" +
                                                    flags.text("max-body-bytes") + ")");
  }
  if (!flags.text("max-answer-bytes").empty()) {
    TRY(options.max_answer_bytes, flags.bytes("max-answer-bytes", 64 << 10, 64 << 20));
  }
  TRY(options.log_cache_bytes, flags.bytes("log-cache-bytes", 1 << 20, kMost));
  TRY(options.block_cache_bytes, flags.bytes("block-cache-bytes", 1 << 20, kMost));
  TRY(options.upload_bytes, flags.bytes("upload-bytes", 1, kMost));
  TRY(options.upload_records, flags.count("upload-records", 1, 1'000'000'000));
  if (!flags.is_set("upload-records") && has_scheme(options.wal.path, "s3://")) {
    options.upload_records = kS3UploadRecords;
  }
  TRY(options.wal_queue_bytes, flags.bytes("wal-queue-bytes", 1 << 20, kMost));
  TRY(options.append_timeout, flags.seconds("append-timeout-sec", 10ms));
  TRY(options.upload_interval, flags.seconds("upload-interval-sec", 10ms));
  TRY(options.backlog_bytes, flags.bytes("backlog-bytes", 1, kMost));
  if (!flags.is_set("backlog-bytes")) {
    // A command line that predates this flag may have a larger --upload-bytes than its default.
    options.backlog_bytes = std::max<std::uint64_t>(options.backlog_bytes, options.upload_bytes);
  }
  if (options.backlog_bytes < options.upload_bytes) {
    return flags.refuse("backlog-bytes",
                        "must be at least --upload-bytes (" + flags.text("upload-bytes") +
                            "), or appends would be rejected before an upload starts");
  }
  TRY(options.producer_expiry, flags.seconds("producer-expiry-sec", 1s));
  TRY(options.snapshot_entries, flags.count("snapshot-entries", 10, kMost));
  TRY(options.wal_segment_bytes, flags.bytes("wal-segment-bytes", 64 << 10, 1 << 30));
  options.wal_flush = has_scheme(options.wal.path, "s3://") ? kS3Flush : core::Time(0);
  if (!flags.text("wal-flush-ms").empty()) {
    const auto flush = core::parse_duration(flags.text("wal-flush-ms"), "ms");
    if (!flush || *flush > 10s) {
      return flags.refuse(
          "wal-flush-ms",
          "must be a duration such as 50ms, or a number of milliseconds, and at most 10s");
    }
    options.wal_flush = *flush;
  }
  TRY(options.compact_count, flags.count("compact-count", 2, 1'000));
  TRY(options.sweep_interval, flags.seconds("sweep-interval-sec", 10ms));
  options.phase_file = flags.text("phase-file");
  if (!flags.text("newest-format").empty()) {
    TRY(const std::uint64_t level, flags.count("newest-format", cluster::kOldestFormat, 1'000));
    options.newest_format = static_cast<std::uint32_t>(level);
  }
  options.log_level = flags.text("log-level");
  if (std::find(kLogLevels.begin(), kLogLevels.end(), options.log_level) == kLogLevels.end()) {
    return flags.refuse("log-level", "must be trace, debug, info, warn or error");
  }
  return {};
}

core::Result<void> parse_compaction(const Flags& flags, ServeOptions& options) {
  // The minimum holds a few blocks and a useful key index.
  TRY(options.compaction_memory_bytes,
      flags.bytes("compaction-memory", 8 << 20, std::uint64_t{64} << 30));
  TRY(options.compaction_bytes_per_s, flags.bytes("compaction-rate", 0, std::uint64_t{1} << 40));
  // At a lower rate, the pause after a single block would look like a hang.
  if (options.compaction_bytes_per_s != 0 && options.compaction_bytes_per_s < (64U << 10U)) {
    return flags.refuse("compaction-rate", "must be at least 64KiB per second, or 0 for no limit");
  }
  TRY(options.compaction_interval, flags.seconds("compaction-interval", 10ms));
  TRY(options.is_retention_paused, flags.on("pause-retention"));
  TRY(options.erase_within, flags.seconds("erase-within", 1s));
  return {};
}

core::Result<std::string> parse_cluster_id(const Flags& flags) {
  const std::string& id = flags.text("cluster-id");
  if (!core::is_plain_word(id, "-_.") || id.size() > 64) {
    return flags.refuse("cluster-id",
                        "must be 1 to 64 letters, digits, dots, dashes or underscores");
  }
  return id;
}

}  // namespace

core::Result<ServeOptions> parse_store_places(const Flags& flags) {
  ServeOptions options;
  TRY_VOID(parse_stores(flags, options));
  return options;
}

core::Result<MetaUrl> parse_meta_url(const Flags& flags) {
  TRY(const auto data_dir, path_of(flags, "data-dir", ""));
  return parse_meta(flags, data_dir);
}

core::Result<ServeOptions> parse_serve_options(const Flags& flags) {
  ServeOptions options;
  TRY(const auto node_id, flags.count("node-id", 1, std::numeric_limits<std::uint32_t>::max()));
  options.node_id = core::NodeId{static_cast<std::uint32_t>(node_id)};
  TRY(options.cluster_id, parse_cluster_id(flags));
  TRY(options.slots, flags.count("slots", 1, 1'000'000));
  TRY_VOID(parse_listeners(flags, options));
  TRY_VOID(parse_stores(flags, options));
  TRY_VOID(parse_left_behind(flags, options));
  TRY_VOID(parse_times(flags, options));
  TRY(options.relays, parse_routing(flags));
  TRY_VOID(parse_limits(flags, options));
  TRY_VOID(parse_compaction(flags, options));
  return options;
}

}  // namespace app
