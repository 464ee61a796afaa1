#include <fmt/format.h>

#include <chrono>
#include <filesystem>
#include <map>
#include <optional>
#include <utility>

#include "base/adapters/files/directory_lock.h"
#include "base/adapters/files/file_start.h"
#include "base/cli/client/client_flags.h"
#include "base/cli/tell.h"
#include "containers/cli/commands.h"
#include "containers/cli/storage/storage_text.h"
#include "containers/cli/storage/streams_directory.h"
#include "containers/cli/storage/streams_image.h"
#include "containers/cli/storage/streams_stores.h"
#include "containers/model/api/cluster.h"
#include "containers/model/api/network.h"
#include "containers/model/api/stacks.h"
#include "containers/model/api/volumes.h"
#include "containers/model/stream_stack/stream_stack.h"

namespace app {
namespace {

namespace stream_stack = container::stream_stack;

constexpr std::size_t kMaxCredentialsBytes = 64U << 10;
constexpr std::uint64_t kMaxStreamReplicas = 100;  // Far more than the machines of one cluster.

core::Result<stream_stack::Options> streams_options(const Invocation& invocation) {
  const Flags& flags = invocation.flags;
  const std::string name = invocation.arguments.at(0).empty() ? "streams" : invocation.arguments[0];
  stream_stack::Options options{
      .name = name,
      .directory = flags.text("directory").empty() ? name : flags.text("directory"),
      .image = flags.text("image"),
      .postgres_image = flags.text("postgres-image"),
      .wal = flags.text("wal"),
      .advertise = flags.list("advertise"),
      .domain = flags.text("domain"),
      .backup_to = flags.text("backup-to"),
      .backup_every = flags.text("backup-every"),
      .backup_retention = flags.text("backup-retention")};
  if (flags.is_set("backup-credentials")) {
    TRY(const auto text,
        adapters::read_file_start(flags.text("backup-credentials"), kMaxCredentialsBytes));
    options.backup_credentials = text.value_or("");
    if (options.backup_credentials.empty() ||
        options.backup_credentials.size() == kMaxCredentialsBytes) {
      return flags.refuse("backup-credentials",
                          "must be an AWS credentials file of less than 64 KiB");
    }
  }
  if (flags.is_set("replicas")) {
    TRY(options.replicas, flags.count("replicas", 0, kMaxStreamReplicas));
  }
  TRY_VOID(stream_stack::check_options(options));
  TRY_VOID(flags.seconds("timeout", core::Time(1)));
  return options;
}

void find_streams_database(const api::VolumeList& list, const std::string& path,
                           stream_stack::Cluster& cluster) {
  using stream_stack::Database;
  for (const api::Volume& volume : list.volumes) {
    if (!volume.record) continue;
    const api::VolumeRecord& record = *volume.record;
    if (record.drive != cluster.drive || record.path != path || record.phase == "retired") continue;
    cluster.database = record.phase == "missing" ? Database::missing : Database::present;
    cluster.database_volume = volume.name;
  }
}

ports::Task<core::Result<stream_stack::Cluster>> read_streams_cluster(AdminClient& client,
                                                                      std::string name) {
  const auto storage = co_await get_storage(client);
  if (!storage && storage.error().status != 404) co_return std::unexpected(storage.error());
  if (!storage || !storage->status) {
    co_return core::fail(core::Errc::conflict,
                         "the cluster has no storage of its own; run `clouduler storage init`");
  }
  CO_TRY(const auto network, co_await client.get<api::NetworkStatus>("/v1/network"));
  if (!network.enabled) {
    co_return core::fail(core::Errc::conflict,
                         "the stack needs the cluster network; run `clouduler settings set "
                         "network.enabled=true`");
  }
  stream_stack::Cluster cluster{.drive = storage->status->drive, .nodes = {}};
  CO_TRY(const auto nodes, co_await client.get<api::NodeList>("/v1/nodes"));
  for (const api::Node& node : nodes.nodes) {
    cluster.nodes.push_back({.id = node.id, .name = node.name, .address = node.address});
  }
  const auto stack = co_await client.get<api::WholeStack>("/v1/stacks/" + name);
  if (!stack && stack.error().status != 404) co_return std::unexpected(stack.error());
  if (stack) cluster.compose = stack->details.compose;
  CO_TRY(const auto volumes, co_await client.get<api::VolumeList>("/v1/volumes"));
  find_streams_database(volumes, stream_stack::database_path(name), cluster);
  co_return cluster;
}

/// Plans again under the lock, because the directory may have changed during the wait.
core::Result<stream_stack::Plan> update_streams_project(
    const stream_stack::Options& options, const stream_stack::Cluster& cluster,
    const api::StorageBucket& response, const std::optional<api::StoragePool>& pool) {
  TRY(const adapters::DirectoryLock lock, adapters::DirectoryLock::take(options.directory));
  TRY(const auto project, read_streams_directory(options.directory));
  TRY(stream_stack::Plan plan, plan_project(options, cluster, project));
  const stream_stack::Bucket bucket{.name = response.name,
                                    .port = response.port,
                                    .region = response.region,
                                    .access_key = response.access_key};
  TRY(auto variables, plan_bucket(options, cluster, project, bucket));
  plan.variables.merge(variables);
  if (pool) {
    plan.variables.merge(stream_stack::pool_variables(pool->name));
    plan.ceph_config = pool->config;
  }
  if (plan.builds_image) {
    TRY(plan.variables["STREAMS_IMAGE"], build_stream_image());
  }
  const auto now = std::chrono::duration_cast<std::chrono::milliseconds>(
      std::chrono::system_clock::now().time_since_epoch());
  TRY_VOID(write_streams_directory(options.directory, plan, response.secret_key,
                                   static_cast<core::WallMs>(now.count())));
  return plan;
}

/// Sets `options.wal` if a default applies. No pool: the WAL is elsewhere, or cannot move yet.
ports::Task<core::Result<std::optional<api::StoragePool>>> prepare_pool(
    AdminCall& call, stream_stack::Options& options, const stream_stack::Cluster& cluster) {
  CO_TRY(const auto project, read_streams_directory(options.directory));
  const bool is_default = defaults_to_rados(options, cluster, project);
  if (is_default) options.wal = "rados";
  CO_TRY(stream_stack::Plan plan, plan_project(options, cluster, project));
  if (!plan.needs_pool || plan.lacks_ceph) co_return std::optional<api::StoragePool>();
  plan.moves_to_pool = plan.moves_to_pool && cluster.compose;
  const auto pool = co_await create_streams_pool(call, options, std::move(plan));
  if (pool) co_return std::optional(*pool);
  if (!is_default || pool.error().code != core::Errc::conflict)
    co_return std::unexpected(pool.error());
  tell("note: the WAL stays in the bucket, which is slower than --wal rados: {}\n",
       pool.error().problem());
  options.wal.clear();
  co_return std::optional<api::StoragePool>();
}

AdminTask prepare_streams(AdminCall& call, stream_stack::Options options,
                          stream_stack::Plan& plan) {
  CO_TRY(const auto cluster, co_await read_streams_cluster(call.client, options.name));
  CO_TRY(const auto pool, co_await prepare_pool(call, options, cluster));
  CO_TRY(const auto bucket, co_await create_streams_bucket(call, options.name));
  CO_TRY(plan, update_streams_project(options, cluster, bucket, pool));
  if (plan.lacks_ceph || plan.lacks_domain) {
    co_return core::fail(
        core::Errc::conflict,
        fmt::format("{0}/compose.yaml lacks {1} needs. Copy your edits to {0}/compose.yaml.new, "
                    "rename that file to compose.yaml, and repeat this command",
                    options.directory,
                    plan.lacks_ceph ? "the secret ceph-config, which --wal rados"
                                    : "the variable STREAMS_DOMAIN, which --domain"));
  }
  if (!plan.is_compose_old) co_return kDone;
  const std::string remedy = fmt::format(
      "{0}/compose.yaml lacks the services monitor and backup, which report the problems of the "
      "streams and back them up. To add them, copy your edits to {0}/compose.yaml.new, rename that "
      "file to compose.yaml, and repeat this command",
      options.directory);
  if (options.changes_backup()) co_return core::fail(core::Errc::conflict, remedy);
  tell("note: {}\n", remedy);
  co_return kDone;
}

/// The `stack deploy` of the files that a deploy from inside the directory would use.
Invocation streams_deploy_invocation(const Invocation& invocation,
                                     const stream_stack::Options& options) {
  std::string files = options.directory + "/compose.yaml";
  const std::string changes = options.directory + "/compose.override.yaml";
  std::error_code ignored;
  if (std::filesystem::exists(changes, ignored)) files += '\0' + changes;
  const std::map<std::string, std::string> given{{"compose-file", files},
                                                 {"send-images", "true"},
                                                 {"timeout", invocation.flags.text("timeout")}};
  const auto no_variables = [](const std::string&) { return std::optional<std::string>(); };
  return {.arguments = {options.name},
          .flags = Flags(deploy_flags(), given, no_variables),
          .command = invocation.command};
}

std::string streams_usage_text(const stream_stack::Options& options,
                               const stream_stack::Plan& plan) {
  std::string keep = fmt::format(
      "The directory {0} has the stack's files and secrets. Keep it, and copy it to a safe "
      "place.\n",
      options.directory);
  if (plan.variables.at("STREAMS_REPLICAS") == "0") {
    return keep + "No stream node runs. To start them, repeat this command with --replicas 3.\n";
  }
  if (const std::string& domain = plan.variables.at("STREAMS_DOMAIN"); !domain.empty()) {
    keep += fmt::format("Browsers use https://{}.\n", domain);
  }
  return fmt::format(
      "{0}Clients trust {1}/ca.pem, and use these addresses, which {1}/client.env also has:\n{2}"
      "To create an access token for HTTP and for Kafka (SASL_SSL), run:\n"
      ". {1}/client.env\n"
      "clouduler token create app --grant manage: --grant read: --token-file {1}/admin.token\n",
      keep, options.directory, stream_endpoint_lines(plan));
}

int deploy_streams(const Invocation& invocation) {
  const auto options = streams_options(invocation);
  if (!options) return complain(invocation.command, options.error());
  const auto api = admin_options(invocation, kContainerApi);
  stream_stack::Plan plan;
  int status = run_admin(invocation, api,
                         [&](AdminCall& call) { return prepare_streams(call, *options, plan); });
  if (status == kDone) status = deploy_stack(streams_deploy_invocation(invocation, *options), *api);
  if (status != kDone || api->json) return status;
  return finish(invocation.command, print(printable(streams_usage_text(*options, plan))));
}

}  // namespace

CommandSpec deploy_streams_command() {
  return {
      .path = "storage deploy-streams",
      .summary = "Deploy a stream cluster on the cluster's own storage",
      .arguments = {"NAME?"},
      .flags = api_flags(
          {without_variable(
               {"directory", "DIR", "",
                "Project directory for the stack's files and secrets (default: ./NAME)"}),
           without_variable({"image", "IMAGE", "",
                             "Image of the stream nodes (default: built from this program)"}),
           {"postgres-image", "IMAGE", "", "Image of PostgreSQL (default: postgres:17)"},
           without_variable({"replicas", "N", "",
                             "Number of stream nodes; use 0 before a restore (default: 3)"}),
           without_variable(
               {"wal", "STORE", "",
                "Store of the write-ahead logs: rados, s3 or postgres (default for a new stack: "
                "rados, or s3 with --image)"}),
           without_variable(repeatable(
               {"advertise", "NODE=HOST", "",
                "Host name or IPv4 address at which clients and other stream nodes reach a node "
                "(default: the node's address)"})),
           without_variable({"domain", "DOMAIN", "",
                             "Domain at which the proxy of `https enable` serves the streams over "
                             "HTTP/2, or none"}),
           {"backup-to", "URL", "",
            "Back up the streams regularly to s3://BUCKET/PREFIX or to an absolute path on the "
            "nodes; none ends the backups"},
           {"backup-every", "DURATION", "", "Interval of the backups (default: 1h)"},
           {"backup-retention", "AGE", "",
            "Age at which a backup is deleted, unless it is the newest (default: 7d)"},
           {"backup-credentials", "FILE", "",
            "AWS credentials file whose default profile can write to the backup's bucket"},
           {"timeout", "DURATION", "10m",
            "Maximum time to wait for the pool, for the bucket, and then until all instances are "
            "up"}}),
      .examples =
          "  # Deploy the stack named streams, with its files in ./streams\n"
          "  clouduler storage deploy-streams\n",
      .run = deploy_streams,
      .details =
          "The command creates a bucket, a pool, secrets, a certificate and an image, and deploys "
          "the stack NAME, which defaults to streams. It needs the admin role and Docker. Run it "
          "again after an interruption, an upgrade or a change of nodes: it keeps the secrets and "
          "the values of earlier flags."};
}

}  // namespace app
