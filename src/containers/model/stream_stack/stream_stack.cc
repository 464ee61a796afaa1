#include "containers/model/stream_stack/stream_stack.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/core/encoding/duration.h"
#include "base/core/encoding/number.h"
#include "containers/model/spec/domain_route.h"

namespace container::stream_stack {
namespace {

using core::Errc;

constexpr std::size_t kMinBucketName = 3;   // S3's rule.
constexpr std::size_t kMaxBucketName = 63;  // S3's rule.
constexpr std::size_t kMaxStackName = 40;   // Leaves room for the names of one-off runs.
constexpr std::size_t kMaxHostName = 253;
constexpr std::size_t kMaxImageName = 400;
constexpr std::size_t kMaxBackupLocation = 1024;  // The limit of `admin backup`.
constexpr std::uint64_t kMinBackupPeriodMs = 60'000;
constexpr std::uint64_t kMaxBackupPeriodMs = kMinBackupPeriodMs * 60 * 24 * 365;
constexpr std::size_t kMarkerDigits = 16;
constexpr std::string_view kMarkerKey = "x-streams-project: ";
constexpr const char* kPostgresWal = "postgres://postgres@postgres/wal?sslmode=disable";
constexpr std::string_view kCephSecret = "ceph-config";
constexpr std::uint64_t kRadosFormatLevel = 12;  // stream::feature::kSegmentWal.
constexpr const char* kGuide = "docs/how-to/streams-on-containers.md";

bool is_lower_alnum(char c) {
  return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
}

/// Such text needs no quoting in .env, in a shell or in a certificate's list of names.
bool is_plain(std::string_view text, std::string_view punctuation, std::size_t max_size) {
  const auto is_allowed = [punctuation](char c) {
    return is_lower_alnum(c) || (c >= 'A' && c <= 'Z') ||
           punctuation.find(c) != std::string_view::npos;
  };
  return text.size() <= max_size && std::ranges::all_of(text, is_allowed);
}

bool is_host(std::string_view text) {
  return !text.empty() && !text.starts_with('.') && is_plain(text, ".-", kMaxHostName);
}

/// Removes the first part and its separator from `text`, and returns the part.
std::string take_part(std::string_view& text, char separator) {
  const std::size_t end = std::min(text.find(separator), text.size());
  std::string part(text.substr(0, end));
  text.remove_prefix(std::min(end + 1, text.size()));
  return part;
}

std::string stored(const Project& project, const std::string& name, std::string fallback = {}) {
  const auto found = project.variables.find(name);
  if (found == project.variables.end() || found->second.empty()) return fallback;
  return found->second;
}

/// Empty if the compose file has none.
std::string marker_in(std::string_view compose) {
  while (!compose.empty()) {
    const std::string line = take_part(compose, '\n');
    if (line.starts_with(kMarkerKey)) return line + "\n";
  }
  return {};
}

std::string restart_remedy(const Options& options, const Cluster& cluster) {
  return fmt::format(
      "Streams return only from `clouduler admin backup`. Run `clouduler stack rm {0} --wait` and "
      "`clouduler volume rm {1}{2}`, repeat this command with --replicas 0, and restore "
      "the backup as {3} describes",
      options.name, cluster.database_volume,
      cluster.database == Database::missing ? " --forget" : "", kGuide);
}

core::Result<void> check_ownership(const Options& options, const Cluster& cluster,
                                   const Project& project) {
  const std::string own = marker_in(project.compose.value_or(""));
  if (project.compose && own.empty()) {
    return core::fail(Errc::conflict,
                      fmt::format("{}/compose.yaml belongs to another project; choose another "
                                  "directory with --directory",
                                  options.directory));
  }
  const std::string deployed = marker_in(cluster.compose.value_or(""));
  if (cluster.compose && deployed.empty()) {
    return core::fail(Errc::conflict,
                      fmt::format("stack {} exists, and this command did not create it; choose "
                                  "another name, or move its streams as {} describes",
                                  options.name, kGuide));
  }
  if (cluster.database == Database::missing) {
    return core::fail(Errc::conflict, fmt::format("the database of stack {} is missing. {}",
                                                  options.name, restart_remedy(options, cluster)));
  }
  if (!cluster.compose && cluster.database == Database::none) return {};
  const bool has_secrets = !project.password_fingerprint.empty() && project.has_admin_token;
  const std::string expected = project.compose ? own : project_marker(project.password_fingerprint);
  if (has_secrets && (!cluster.compose || deployed == expected)) return {};
  return core::fail(
      Errc::conflict,
      fmt::format("{} {} exists, but {} does not have its files postgres-password and admin.token; "
                  "name its project directory with --directory, or see {} if that is lost",
                  cluster.compose ? "stack" : "the database of the removed stack", options.name,
                  options.directory, kGuide));
}

/// The hosts that replace the addresses of nodes, by node name.
core::Result<Variables> advertised_hosts(const Options& options, const Cluster& cluster,
                                         const Project& project) {
  Variables hosts;
  const std::string earlier = stored(project, "STREAMS_ADVERTISE");
  for (std::string_view rest = earlier; !rest.empty();) {
    const std::string node = take_part(rest, '=');
    hosts[node] = take_part(rest, ',');
  }
  for (std::string_view entry : options.advertise) {
    const std::string node = take_part(entry, '=');
    if (std::ranges::count(cluster.nodes, node, &Node::name) == 0) {
      return core::fail(Errc::invalid, fmt::format("--advertise {0}={1}: the cluster has no node "
                                                   "{0}; see `clouduler node ls`",
                                                   node, entry));
    }
    hosts[node] = entry;
  }
  return hosts;
}

core::Result<Plan> plan_addresses(const Options& options, const Cluster& cluster,
                                  const Project& project) {
  TRY(const Variables advertised, advertised_hosts(options, cluster, project));
  Plan plan;
  std::vector<std::string> by_id;
  std::vector<std::string> by_name;
  for (const Node& node : cluster.nodes) {
    std::string host = node.address.substr(0, node.address.rfind(':'));
    if (advertised.contains(node.name)) {
      host = advertised.at(node.name);
      by_name.push_back(node.name + "=" + host);
    }
    if (!is_host(host)) {
      return core::fail(Errc::invalid,
                        fmt::format("the address {1} of node {0} is neither an IPv4 address nor a "
                                    "host name; pass --advertise {0}=HOST",
                                    node.name, host));
    }
    by_id.push_back(fmt::format("{}={}", node.id, host));
    plan.hosts.push_back(host);
  }
  plan.variables["STREAMS_ADDRESSES"] = fmt::format("{}", fmt::join(by_id, ","));
  plan.variables["STREAMS_ADVERTISE"] = fmt::format("{}", fmt::join(by_name, ","));
  return plan;
}

core::Result<void> check_backup_options(const Options& options) {
  const std::string& to = options.backup_to;
  const bool is_valid =
      to.empty() || to == "none" ||
      (to.starts_with('/') && to.size() > 1 && is_plain(to, "._-/", kMaxBackupLocation)) ||
      (to.starts_with("s3://") && is_plain(to, "._-/:?&=%", kMaxBackupLocation));
  if (!is_valid) {  // The message omits the value, which may have a password.
    return core::fail(Errc::invalid,
                      "--backup-to must be none, s3://BUCKET/PREFIX without credentials, or an "
                      "absolute path of letters, digits, dots, underscores and hyphens");
  }
  for (const auto& [flag, text] : {std::pair("backup-every", options.backup_every),
                                   std::pair("backup-retention", options.backup_retention)}) {
    const std::uint64_t ms = core::parse_duration_ms(text).value_or(0);
    if (text.empty() || (ms >= kMinBackupPeriodMs && ms <= kMaxBackupPeriodMs)) continue;
    return core::fail(Errc::invalid,
                      fmt::format("--{} {}: must be a duration from 1m to 365d", flag, text));
  }
  return {};
}

/// Adds the variables of the services `monitor` and `backup`.
core::Result<void> plan_clients(const Options& options, const Project& project, Plan& plan) {
  const std::string& to = options.backup_to;
  plan.is_compose_old =
      project.compose && project.compose->find("STREAMS_ADMIN_ENDPOINTS") == std::string::npos;
  if (plan.is_compose_old) return {};
  Variables& set = plan.variables;
  const bool is_bucket = to.starts_with("s3://");
  set["STREAMS_BACKUP_URL"] = to.empty() ? stored(project, "STREAMS_BACKUP_URL") : "";
  set["STREAMS_BACKUP_DIRECTORY"] = to.empty() ? stored(project, "STREAMS_BACKUP_DIRECTORY") : "";
  if (is_bucket) set["STREAMS_BACKUP_URL"] = to;
  if (to.starts_with('/')) set["STREAMS_BACKUP_DIRECTORY"] = to;
  const bool backs_up =
      !set["STREAMS_BACKUP_URL"].empty() || !set["STREAMS_BACKUP_DIRECTORY"].empty();
  if (options.changes_backup() && to != "none" && !backs_up) {
    return core::fail(Errc::invalid, "the stack has no scheduled backup; add --backup-to");
  }
  plan.backup_credentials = options.backup_credentials;
  const std::string& keys =
      plan.backup_credentials.empty() ? project.backup_credentials : plan.backup_credentials;
  if ((is_bucket || !plan.backup_credentials.empty()) &&
      keys.find("[default]") == std::string::npos) {
    return core::fail(Errc::invalid,
                      "a backup to a bucket needs --backup-credentials, with an AWS credentials "
                      "file that has the profile [default]");
  }
  if (!options.backup_every.empty()) set["STREAMS_BACKUP_EVERY"] = options.backup_every;
  if (!options.backup_retention.empty()) set["STREAMS_BACKUP_RETENTION"] = options.backup_retention;
  const bool has_nodes = set["STREAMS_REPLICAS"] != "0";
  set["STREAMS_MONITOR_REPLICAS"] = has_nodes ? "1" : "0";
  set["STREAMS_BACKUP_REPLICAS"] = has_nodes && backs_up ? "1" : "0";
  set["STREAMS_ADMIN_ENDPOINTS"] =
      fmt::format("https://{}:9090", fmt::join(plan.hosts, ":9090,https://"));
  return {};
}

void plan_wal(const Options& options, const Project& project, Plan& plan) {
  const bool was_in_pool = stored(project, "STREAMS_WAL").starts_with("rados://");
  plan.needs_pool = options.wal.empty() ? was_in_pool : options.wal == "rados";
  plan.moves_to_pool = plan.needs_pool && !was_in_pool;
  plan.lacks_ceph =
      plan.needs_pool && project.compose && project.compose->find(kCephSecret) == std::string::npos;
  if (!options.wal.empty() && !plan.needs_pool) {
    plan.variables["STREAMS_WAL"] = options.wal == "s3" ? "" : kPostgresWal;
    plan.variables["STREAMS_WAL_FLUSH_MS"] = options.wal == "s3" ? "" : "0";
  }
}

}  // namespace

bool is_bucket_name(std::string_view name) {
  return name.size() >= kMinBucketName && name.size() <= kMaxBucketName && name.front() != '-' &&
         name.back() != '-' &&
         std::ranges::all_of(name, [](char c) { return is_lower_alnum(c) || c == '-'; });
}

core::Result<void> check_options(const Options& options) {
  const std::string& name = options.name;
  if (!is_bucket_name(name) || name.size() > kMaxStackName) {
    return core::fail(Errc::invalid,
                      fmt::format("invalid name {}: it also names the bucket, so it must have {} "
                                  "to {} lowercase letters, digits or inner hyphens",
                                  name, kMinBucketName, kMaxStackName));
  }
  for (const auto& [flag, image] :
       {std::pair("image", options.image), std::pair("postgres-image", options.postgres_image)}) {
    if (is_plain(image, "._-/:@", kMaxImageName)) continue;
    return core::fail(Errc::invalid, fmt::format("--{} {}: must be the name of an image, with at "
                                                 "most {} characters",
                                                 flag, image, kMaxImageName));
  }
  if (!options.wal.empty() && options.wal != "rados" && options.wal != "s3" &&
      options.wal != "postgres") {
    return core::fail(Errc::invalid,
                      fmt::format("--wal {}: must be rados, s3 or postgres", options.wal));
  }
  for (const std::string& entry : options.advertise) {
    std::string_view host = entry;
    if (!take_part(host, '=').empty() && is_host(host)) continue;
    return core::fail(Errc::invalid, fmt::format("--advertise {}: must be NODE=HOST, with an IPv4 "
                                                 "address or a host name, and without a port",
                                                 entry));
  }
  if (!options.domain.empty() && options.domain != "none") {
    const auto route = parse_domain_route(options.domain);
    if (!route || !is_host(options.domain)) {
      return core::fail(Errc::invalid, fmt::format("--domain {}: {}", options.domain,
                                                   route ? "must be a domain without a port"
                                                         : route.error().context));
    }
  }
  return check_backup_options(options);
}

bool defaults_to_rados(const Options& options, const Cluster& cluster, const Project& project) {
  if (!options.wal.empty() || !options.image.empty() || project.compose) return false;
  if (!stored(project, "STREAMS_IMAGE").empty()) return false;
  // A stack whose directory was lost gets the default of the release that created it.
  if (cluster.compose) return cluster.compose->find(kCephSecret) != std::string::npos;
  return cluster.database == Database::none;
}

std::string pool_request(const std::string& name) {
  return name + "-wal";
}

Variables pool_variables(const std::string& pool) {
  return {{"STREAMS_WAL", fmt::format("rados://{0}@{0}?conf=/run/secrets/{1}", pool, kCephSecret)}};
}

core::Result<void> check_stream_format(const Options& options, std::uint64_t level) {
  if (level >= kRadosFormatLevel) return {};
  return core::fail(
      Errc::conflict,
      fmt::format("--wal rados needs stream format level {}, but stack {} is at level {}",
                  kRadosFormatLevel, options.name, level),
      fmt::format("run this command without --wal to upgrade the stream nodes, then `. "
                  "{0}/client.env; clouduler admin finalize-upgrade --token-file {0}/admin.token`, "
                  "and then repeat it",
                  options.directory));
}

std::string database_path(const std::string& name) {
  return name + "/database";
}

core::Result<Plan> plan_project(const Options& options, const Cluster& cluster,
                                const Project& project) {
  TRY_VOID(check_ownership(options, cluster, project));
  TRY(Plan plan, plan_addresses(options, cluster, project));
  const std::string replicas = options.replicas ? std::to_string(*options.replicas)
                                                : stored(project, "STREAMS_REPLICAS", "3");
  if (core::parse_number<std::uint64_t>(replicas).value_or(0) > cluster.nodes.size()) {
    return core::fail(Errc::invalid,
                      fmt::format("{} stream nodes need as many machines, but the cluster has {}; "
                                  "add nodes, or lower --replicas",
                                  replicas, cluster.nodes.size()));
  }
  plan.variables["STREAMS_REPLICAS"] = replicas;
  TRY_VOID(plan_clients(options, project, plan));
  plan.variables["STREAMS_DRIVE"] = cluster.drive;
  plan_wal(options, project, plan);
  const std::string domain =
      options.domain.empty() ? stored(project, "STREAMS_DOMAIN") : options.domain;
  plan.variables["STREAMS_DOMAIN"] = domain == "none" ? "" : domain;
  plan.lacks_domain = !plan.variables["STREAMS_DOMAIN"].empty() && project.compose &&
                      !project.compose->contains("STREAMS_DOMAIN");
  plan.variables["STREAMS_POSTGRES_IMAGE"] =
      options.postgres_image.empty() ? stored(project, "STREAMS_POSTGRES_IMAGE", "postgres:17")
                                     : options.postgres_image;
  const std::string image =
      options.image.empty() ? stored(project, "STREAMS_IMAGE") : options.image;
  plan.builds_image = options.image.empty() && (image.empty() || image.starts_with(kBuiltImage));
  if (!plan.builds_image) plan.variables["STREAMS_IMAGE"] = image;
  return plan;
}

core::Result<Variables> plan_bucket(const Options& options, const Cluster& cluster,
                                    const Project& project, const Bucket& bucket) {
  if (cluster.database != Database::none &&
      stored(project, "STREAMS_S3_ACCESS_KEY", bucket.access_key) != bucket.access_key) {
    return core::fail(
        Errc::conflict,
        fmt::format("the database of stack {} was used with the bucket of other storage, and a "
                    "volume backup does not contain the bucket. {}. If you only changed the "
                    "bucket's keys, remove STREAMS_S3_ACCESS_KEY from {}/.env instead",
                    options.name, restart_remedy(options, cluster), options.directory));
  }
  return Variables{{"STREAMS_BUCKET", bucket.name},
                   {"STREAMS_S3_PORT", std::to_string(bucket.port)},
                   {"STREAMS_S3_REGION", bucket.region},
                   {"STREAMS_S3_ACCESS_KEY", bucket.access_key}};
}

std::string project_marker(std::string_view password_fingerprint) {
  return fmt::format("{}\"{}\"\n", kMarkerKey, password_fingerprint.substr(0, kMarkerDigits));
}

std::string with_variables(std::string_view text, const Variables& variables) {
  std::string result;
  Variables appended = variables;
  while (!text.empty()) {
    const std::string line = take_part(text, '\n');
    const std::string name = line.substr(0, line.find('='));
    const auto found = variables.find(name);
    result += found == variables.end() ? line + "\n" : fmt::format("{}={}\n", name, found->second);
    appended.erase(name);
  }
  for (const auto& [name, value] : appended) result += fmt::format("{}={}\n", name, value);
  return result;
}

}  // namespace container::stream_stack
