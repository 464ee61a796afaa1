// The flags of `clouduler serve`, in the order and under the headings of its help.
#include "base/cli/flags.h"
#include "streams/cli/server/kafka/kafka_timeout_flags.h"
#include "streams/cli/server/serve_options.h"

namespace app {
namespace {

std::vector<FlagSpec> general_flags() {
  return {
      {"log-level", "LEVEL", "info",
       "Minimum level of the server log on stderr: trace, debug, info, warn or error"},
      hidden({"phase-file", "FILE", "",
              "For crash tests: file in which the node counts operations in progress"}),
      hidden({"newest-format", "LEVEL", "",
              "For upgrade tests: act as a release that reads formats up to this level"}),
  };
}

std::vector<FlagSpec> listener_flags() {
  return {
      {"listen", "ADDRESS:PORT", "127.0.0.1:4437", "Address on which to serve streams over HTTP"},
      {"admin-listen", "ADDRESS:PORT", "127.0.0.1:9090",
       "Address for /health, /ready, /metrics and the admin API; keep it private"},
      {"stream-prefix", "PATH", "",
       "Extra URL path for streams besides /v1/stream/; use the same on all nodes (repeatable)",
       true},
      {"long-poll-timeout-sec", "DURATION", "25s",
       "Time that a long poll waits for data; keep it below your proxy's idle timeout"},
      {"sse-max-duration-sec", "DURATION", "55s",
       "Time after which a server-sent events (SSE) response ends and the client reconnects"},
      {"sse-heartbeat-sec", "DURATION", "15s",
       "Idle time after which an SSE connection receives a keep-alive comment"},
  };
}

std::vector<FlagSpec> storage_flags() {
  return {
      {"data-dir", "DIR", "./data",
       "Default directory for the command log, data objects and write-ahead log (WAL)"},
      {"meta-url", "URL", "",
       "Command log location: sqlite:PATH, sqlite::memory: or, for a cluster, "
       "postgres://USER@HOST/DB (default: meta.db in --data-dir)"},
      {"storage", "URL", "",
       "Object store location: file://DIR or s3://BUCKET/PREFIX?endpoint=URL (default: objects in "
       "--data-dir)"},
      {"wal", "URL", "",
       "WAL location: file://DIR, chain+file://DIR (a directory shared by all nodes), s3://..., "
       "rados://USER@POOL or postgres://...; change it only after a clean shutdown (default: the "
       "--storage bucket, or "
       "wal in --data-dir)"},
      {"pause-retention", "", "",
       "Delete nothing by retention, TTL or expiry time on this node, for example to inspect a "
       "restored backup"},
      {"erase-within", "DURATION", "24h",
       "Time within which deleted, trimmed and expired records leave the data objects and WALs; at "
       "least 1s, and the same on all nodes"},
  };
}

std::vector<FlagSpec> cluster_flags() {
  return {
      {"node-id", "N", "1", "ID of this node; must be unique in the cluster"},
      {"cluster-id", "NAME", "clouduler",
       "Cluster name; a node refuses to use the command log of a differently named cluster"},
      {"leave-behind", "IDENTITY", "",
       "Create a new cluster in an empty database although the stores hold this cluster, whose "
       "data is then neither served nor deleted (repeatable, up to 1000)",
       true},
      {"http-address", "URL", "",
       "URL at which clients and other nodes reach this node (default: derived from --listen)"},
      {"slots", "N", "1",
       "Weight of this node when new streams are placed, relative to other nodes"},
      {"routing", "HOW", "redirect",
       "Handling of requests for another node's streams: redirect returns 307, proxy forwards the "
       "request"},
      {"heartbeat-interval-sec", "DURATION", "5s",
       "Time between this node's heartbeats; use at most a third of --node-timeout-sec"},
      {"node-timeout-sec", "DURATION", "30s",
       "Time without a heartbeat after which a node is fenced and its streams fail over"},
      {"wal-stall-timeout", "DURATION", "",
       "Time after which a node exits if its WAL hangs and another node's does not (default: "
       "--node-timeout-sec)"},
      {"lease-ttl-sec", "DURATION", "10s",
       "Time after which another node replaces an unresponsive failover coordinator; use at most "
       "--node-timeout-sec"},
  };
}

std::vector<FlagSpec> kafka_flags() {
  return {
      {"kafka-listen", "ADDRESS:PORT", "127.0.0.1:9092",
       "Address for Kafka clients. If this flag is unset and the default port is taken, the node "
       "runs without Kafka"},
      {"kafka-advertise", "HOST:PORT", "",
       "Address advertised to Kafka clients; set it in a cluster (default: --kafka-listen)"},
      {"kafka-external-listen", "ADDRESS:PORT", "",
       "Address of a second Kafka listener, for clients on another network; set it on all nodes"},
      {"kafka-external-advertise", "HOST:PORT", "",
       "Address advertised to clients of the second Kafka listener (default: "
       "--kafka-external-listen)"},
      {"kafka-partitions", "N", "1",
       "Number of partitions for topics created without a partition count (Kafka's "
       "num.partitions)"},
      {"no-auto-topics", "", "",
       "Do not create a missing topic when a client produces to it or consumes from it"},
      {"no-kafka", "", "", "Disable the Kafka listener and serve only HTTP"},
  };
}

std::vector<FlagSpec> compaction_flags() {
  return {
      {"compaction-memory", "BYTES", "256MiB",
       "Memory for key compaction, from 8MiB to 64GiB; a partition with more keys than fit takes "
       "several passes"},
      {"compaction-rate", "BYTES", "128MiB",
       "Maximum bytes per second that key compaction reads and writes; at least 64KiB, or 0 for no "
       "limit"},
      {"compaction-interval", "DURATION", "15s",
       "Minimum time between automatic key compactions of a partition, and the delay before shared "
       "data objects with removed records are rewritten"},
  };
}

std::vector<FlagSpec> access_flags() {
  return {
      {"tls-cert", "FILE", "",
       "PEM certificate chain for non-loopback listeners; reloaded when the file changes"},
      {"tls-key", "FILE", "", "PEM private key for --tls-cert"},
      {"tls-ca", "FILE", "",
       "PEM file of CA certificates for verifying other nodes (default: the system's CAs)"},
      {"require-token", "", "", "Require an access token on loopback listeners too"},
      {"bootstrap-token-file", "FILE", "",
       "File with an admin token for this node, for creating the first tokens; generated if "
       "missing"},
      {"jwt-issuers", "FILE", "",
       "JSON file of the applications whose JWTs this node accepts, with their keys and prefixes"},
      repeatable({"anonymous-read", "PREFIX", "",
                  "Allow HTTP clients without an access token to read and list the streams whose "
                  "names start with this prefix (repeatable, up to 100)"}),
      {"admin-origin", "ORIGIN", "",
       "Web origin allowed to read the admin API, such as https://dash.example, or * (repeatable)",
       true},
      {"insecure-allow-remote", "", "",
       "Give remote clients full access without a token, and without TLS unless --tls-cert is set"},
  };
}

std::vector<FlagSpec> limit_flags() {
  return {
      {"max-body-bytes", "BYTES", "10MiB",
       "Maximum size of a request body, up to 128MiB; larger requests get status 413"},
      {"request-memory-bytes", "BYTES", "",
       "Memory for all HTTP and Kafka requests and responses in progress (default: 512MiB, or 8 "
       "times --max-body-bytes if that is more)"},
      {"max-answer-bytes", "BYTES", "",
       "Approximate maximum size of one read response, useful behind a CDN (default: no limit)"},
      {"backlog-bytes", "BYTES", "4GiB",
       "Maximum data waiting for upload to the object store; further appends get status 503"},
      {"wal-queue-bytes", "BYTES", "256MiB",
       "Maximum data waiting to be written to the WAL; further appends get status 503"},
      {"append-timeout-sec", "DURATION", "30s",
       "Time that an append waits for the WAL before it gets status 503 with Stream-Outcome: "
       "unknown"},
      {"producer-expiry-sec", "DURATION", "7d",
       "Idle time after which a producer is forgotten, so its retries are no longer deduplicated"},
  };
}

std::vector<FlagSpec> shutdown_flags() {
  return {
      {"shutdown-drain-sec", "DURATION", "0s",
       "Time that a stopping node keeps serving after /ready starts to fail, for load balancers"},
      {"shutdown-timeout-sec", "DURATION", "30s",
       "Time that a stopping node waits for requests in flight"},
  };
}

std::vector<FlagSpec> tuning_flags() {
  return {
      {"network-threads", "N", "",
       "Number of threads for network connections (default: cores - 1, or 0 with two cores or "
       "fewer)"},
      {"log-cache-bytes", "BYTES", "256MiB",
       "Memory for caching records that are not yet uploaded to the object store"},
      {"block-cache-bytes", "BYTES", "256MiB",
       "Memory for blocks that are read from the object store, cached, or being sent"},
      {"upload-bytes", "BYTES", "16MiB",
       "Upload a data object when this many bytes of records are waiting"},
      {"upload-records", "N", "10000",
       "Upload a data object when this many WAL records are waiting; with a WAL on s3://, the "
       "default is 500"},
      {"upload-interval-sec", "DURATION", "5s",
       "Upload a data object when the oldest record has waited this long"},
      {"snapshot-entries", "N", "100000",
       "Number of command log entries between snapshots; fewer entries make startup faster"},
      {"wal-segment-bytes", "BYTES", "64MiB", "Size of each segment file of a file:// WAL"},
      {"wal-flush-ms", "DURATION", "",
       "Minimum time between WAL objects, except on file:// and rados://, in milliseconds unless "
       "it has a unit; higher values save "
       "requests but delay appends (default: "
       "50ms on s3://, otherwise 0)"},
      {"compact-count", "N", "8",
       "Number of small data objects of similar size that triggers a merge"},
      {"sweep-interval-sec", "DURATION", "1s",
       "Time between checks for data objects to merge or delete"},
  };
}

}  // namespace

const std::vector<FlagSpec>& serve_flags() {
  static const std::vector<FlagSpec> flags = [] {
    std::vector<FlagSpec> all = general_flags();
    add_section(all, "Listeners", listener_flags());
    add_section(all, "Storage", storage_flags());
    add_section(all, "Cluster", cluster_flags());
    add_section(all, "Kafka", kafka_flags());
    add_section(all, "Kafka groups and transactions", kafka_timeout_flags());
    add_section(all, "Key compaction", compaction_flags());
    add_section(all, "TLS and access control", access_flags());
    add_section(all, "Limits", limit_flags());
    add_section(all, "Shutdown", shutdown_flags());
    add_section(all, "Tuning", tuning_flags());
    return all;
  }();
  return flags;
}

}  // namespace app
