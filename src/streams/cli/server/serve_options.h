#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/cli/flags.h"
#include "base/cluster/command.h"
#include "base/core/ids.h"
#include "base/core/result.h"
#include "base/core/time.h"
#include "streams/adapters/postgres/place.h"
#include "streams/kafka/groups/group_options.h"
#include "streams/model/founding/founding_options.h"

namespace app {

/// Where the command log lies.
struct MetaUrl {
  bool in_memory = false;                                          // Gone when the process ends.
  std::string path;                                                // Of the SQLite file.
  std::optional<adapters::PostgresPlace> postgres = std::nullopt;  // Instead of a file.
  bool operator==(const MetaUrl&) const = default;
};

enum class WalKind : std::uint8_t {
  local,  // file:// segments of this machine.
  chain,  // Numbered objects in a shared directory, a bucket, a database or a Ceph pool.
};

struct WalUrl {
  WalKind kind = WalKind::local;
  std::string path;  // A directory, or an s3://, postgres:// or rados:// URL.
  bool operator==(const WalUrl&) const = default;
};

/// Everything `clouduler serve` was told, checked.
struct ServeOptions {
  core::NodeId node_id{};
  std::string cluster_id;
  std::uint64_t slots = 1;

  HostPort listen;
  HostPort admin_listen;
  std::optional<HttpUrl> http_address;   // None: where it listens.
  std::optional<HostPort> kafka_listen;  // None: --no-kafka.
  bool is_kafka_optional = false;  // No --kafka-listen: run without Kafka if the port is taken.
  std::string kafka_advertise;     // HOST:PORT; empty: where it listens.
  std::optional<HostPort> kafka_external_listen;
  std::string kafka_external_advertise;  // HOST:PORT; empty: the bound address.
  std::int32_t kafka_partitions = 1;     // Of a topic that nobody sized.
  bool makes_asked_topics = true;        // --no-auto-topics: only those that somebody creates.
  core::Time kafka_max_transaction_timeout{};
  drivers::GroupOptions kafka_groups{};
  std::string tls_certificate;  // PEM files, as the next two. Empty: no TLS.
  std::string tls_key;
  std::string tls_authorities;    // Of other nodes; empty: those that the system trusts.
  bool trusts_everybody = false;  // --insecure-allow-remote: nobody is asked for a token...
  bool asks_everybody = false;    // ...and --require-token: everybody is, also on loopback.
  std::string first_token_file;   // Empty: none.
  std::string jwt_issuers_file;   // Empty: JWTs are not accepted.
  std::vector<std::string> anonymous_prefixes;

  /// Whether who comes to this listener must show a token.
  bool asks(const HostPort& where) const {
    return asks_everybody || (!where.is_loopback() && !trusts_everybody);
  }

  MetaUrl meta;
  std::string storage_path;  // The object directory, or an s3:// URL.
  WalUrl wal;
  stream::FoundingOptions founding;

  bool relays = false;  // --routing proxy: this node fetches what another one serves.
  core::Time heartbeat_interval{};
  core::Time node_timeout{};
  std::optional<core::Time> wal_stall_timeout;
  core::Time lease_ttl{};
  core::Time shutdown_drain{};
  core::Time shutdown_timeout{};
  core::Time long_poll_timeout{};
  core::Time sse_max_duration{};
  core::Time sse_heartbeat{};
  std::vector<std::string> stream_prefixes;  // Beside /v1/stream/.
  std::vector<std::string> admin_origins;    // Whose web pages may read administration.

  std::optional<std::size_t> network_threads;  // None: see network_threads() in stream_node.cc.
  std::size_t max_body_bytes = 0;
  std::uint64_t request_memory_bytes = 0;
  std::size_t max_answer_bytes = 0;  // Of a read that does not wait; 0: no limit.
  std::size_t log_cache_bytes = 0;
  std::size_t block_cache_bytes = 0;
  std::size_t upload_bytes = 0;      // Records wait for so many of their kind...
  std::uint64_t upload_records = 0;  // ...in so many records of the log...
  core::Time upload_interval{};      // ...or so long, before they are packed into an object.
  std::uint64_t backlog_bytes = 0;   // Appends are refused while so many wait for that.
  std::size_t wal_queue_bytes = 0;   // Appends are refused while so many wait to be durable...
  core::Time append_timeout{};       // ...and each is told after so long that nothing is known.
  core::Time producer_expiry{};
  std::uint64_t snapshot_entries = 0;
  std::uint64_t wal_segment_bytes = 0;
  core::Time wal_flush{};                   // The least time between two objects of a chain.
  std::size_t compact_count = 0;            // So many small objects are merged...
  core::Time sweep_interval{};              // ...when the node looks, which it does so often.
  std::size_t compaction_memory_bytes = 0;  // See drivers::CleanerOptions for these three.
  std::uint64_t compaction_bytes_per_s = 0;
  core::Time compaction_interval{};
  core::Time erase_within{};
  bool is_retention_paused = false;
  std::string phase_file;                                // Empty: none.
  std::uint32_t newest_format = cluster::kNewestFormat;  // That this build reads, or pretends to.
  std::string log_level;                                 // trace, debug, info, warn or error.
};

const std::vector<FlagSpec>& serve_flags();

/// Where the command log is, by --meta-url or --data-dir alone. invalid: as below.
core::Result<MetaUrl> parse_meta_url(const Flags& flags);

/// Of all that `serve` is told, only where its stores are: --meta-url, --storage, --wal, or below
/// --data-dir. invalid: as below.
core::Result<ServeOptions> parse_store_places(const Flags& flags);

/// invalid: one line that names the flag, its value and the rule.
core::Result<ServeOptions> parse_serve_options(const Flags& flags);

}  // namespace app
