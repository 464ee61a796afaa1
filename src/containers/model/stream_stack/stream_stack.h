#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"

// The decisions of `clouduler storage deploy-streams`. It maintains a project directory for
// packaging/streams-on-storage.yaml.

namespace container::stream_stack {

using Variables = std::map<std::string, std::string>;

/// The repository of the images that the command builds from the running program.
inline constexpr std::string_view kBuiltImage = "clouduler.invalid/stream-node:";

/// An empty member keeps the value in .env.
struct Options {
  std::string name;
  std::string directory;
  std::string image = {};
  std::string postgres_image = {};
  std::string wal = {};  // `rados`, `s3` or `postgres`.
  std::optional<std::uint64_t> replicas = {};
  std::vector<std::string> advertise = {};  // NODE=HOST.
  std::string domain = {};                  // For the cluster's HTTPS proxy, or `none`.
  std::string backup_to = {};               // An absolute path, an s3:// URL or `none`.
  std::string backup_every = {};
  std::string backup_retention = {};
  std::string backup_credentials = {};  // The content of an AWS credentials file.

  bool changes_backup() const {
    return !(backup_to + backup_every + backup_retention + backup_credentials).empty();
  }
};

struct Node {
  std::uint64_t id = 0;
  std::string name;
  std::string address;  // HOST:PORT.
};

enum class Database : std::uint8_t {
  none,
  present,
  missing,  // The cluster has a record of the volume, but no data.
};

struct Cluster {
  std::string drive;
  std::vector<Node> nodes;
  std::optional<std::string> compose = {};  // Of the deployed stack, if there is one.
  Database database = Database::none;
  std::string database_volume = {};  // Its name in `volume ls`.
};

/// The state of the project directory.
struct Project {
  std::optional<std::string> compose = {};
  Variables variables = {};
  std::string password_fingerprint = {};  // Empty if the directory has no PostgreSQL password.
  bool has_admin_token = false;
  std::string backup_credentials = {};
};

struct Bucket {
  std::string name;
  std::uint64_t port = 0;
  std::string region;
  std::string access_key;
};

struct Plan {
  Variables variables;                  // To set in .env.
  std::vector<std::string> hosts;       // At which clients reach the nodes.
  bool builds_image = false;            // `variables` then lacks STREAMS_IMAGE.
  bool is_compose_old = false;          // compose.yaml lacks the services `monitor` and `backup`.
  bool lacks_ceph = false;              // compose.yaml lacks the secret for a WAL in RADOS.
  bool lacks_domain = false;            // compose.yaml does not use the domain.
  bool needs_pool = false;              // The WAL is in RADOS.
  bool moves_to_pool = false;           // It was not there before.
  std::string backup_credentials = {};  // Empty: the file stays.
  std::string ceph_config = {};         // Empty: the file stays.
};

/// Whether the cluster's storage accepts this name for a bucket.
bool is_bucket_name(std::string_view name);

/// Checks what can be checked without a cluster. Fails with `invalid`.
core::Result<void> check_options(const Options& options);

/// Whether the WAL goes to RADOS although no flag says so. That is the default of a new stack with
/// a built image.
bool defaults_to_rados(const Options& options, const Cluster& cluster, const Project& project);

/// The name for `POST /v1/storage/pools`.
std::string pool_request(const std::string& name);

/// The variables that locate the WAL in `pool`.
Variables pool_variables(const std::string& pool);

/// Fails with `conflict` unless stream nodes at that format level can keep their WAL in RADOS.
core::Result<void> check_stream_format(const Options& options, std::uint64_t level);

/// The path of PostgreSQL's data on the drive.
std::string database_path(const std::string& name);

/// Fails with `conflict` if a deploy from this directory would give an existing stack or database
/// other secrets.
core::Result<Plan> plan_project(const Options& options, const Cluster& cluster,
                                const Project& project);

/// The variables that locate the bucket. Fails with `conflict` if the database belongs to the
/// bucket of other storage.
core::Result<Variables> plan_bucket(const Options& options, const Cluster& cluster,
                                    const Project& project, const Bucket& bucket);

/// The line that ties a compose file to one project directory.
std::string project_marker(std::string_view password_fingerprint);

/// Sets variables in the text of an env file, and keeps all other lines.
std::string with_variables(std::string_view text, const Variables& variables);

}  // namespace container::stream_stack
