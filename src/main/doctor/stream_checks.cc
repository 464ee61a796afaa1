#include <chrono>
#include <filesystem>
#include <random>
#include <set>

#include "base/adapters/clock/asio_timers.h"
#include "base/cli/client/client_loop.h"
#include "base/cli/command.h"
#include "main/doctor/checks.h"
#include "main/doctor/machine.h"
#include "streams/adapters/postgres/replica_check.h"
#include "streams/adapters/postgres/session.h"
#include "streams/adapters/s3/probe_bucket.h"
#include "streams/cli/server/chain_place.h"
#include "streams/cli/server/descriptors.h"
#include "streams/cli/server/object_stores.h"
#include "streams/cli/server/stream_node.h"

namespace app::doctor {
namespace {

constexpr auto kPostgresTimeout = std::chrono::seconds(5);

void check_postgres(const adapters::PostgresPlace& place, Findings& findings) {
  const char* check = "postgres durability";
  adapters::SqlSession session(place, kPostgresTimeout);
  if (const auto connected = session.connect(); !connected) {
    const bool is_unfit = connected.error().end == adapters::SqlEnd::unfit;
    findings.push_back({check, Status::fail, place.name + ": " + connected.error().text,
                        is_unfit ? "reconfigure the PostgreSQL server, or use another one"
                                 : "check the URL, PGPASSWORD, and the server's pg_hba.conf"});
    return;
  }
  findings.push_back(
      {check, Status::ok, place.name + " is a primary with fsync and full_page_writes on"});
  findings.push_back(
      judge_replication(place.name, adapters::count_only_asynchronous_replicas(place)));
}

/// Returns warnings about a bucket that passes the probe.
ports::Task<core::Result<std::vector<std::string>>> probe(std::string url, ports::Timers& timers) {
  CO_TRY(const auto place, adapters::s3::parse_place(url));
  CO_TRY(const auto settings, adapters::s3::read_aws_settings(place.profile));
  std::random_device device;
  core::Random random((std::uint64_t{device()} << 32) | device());
  CO_TRY(const auto support,
         co_await adapters::probe_bucket(place, settings, timers, core::Random(random.next())));
  adapters::S3Store store(place, settings, timers, core::Random(random.next()));
  std::vector<std::string> warnings = co_await store.find_hazards();
  if (!support.has_multipart()) warnings.push_back(support.fallback_notice());
  const auto deleted = co_await adapters::probe_batch_delete(store, random);
  if (!deleted) warnings.push_back("DeleteObjects failed: " + deleted.error().context);
  co_return warnings;
}

ports::Task<int> check_bucket(std::string url, Findings& findings) {
  adapters::AsioTimers timers;
  const auto warnings = co_await probe(url, timers);
  if (!warnings) {
    findings.push_back({"bucket", Status::fail, url + ": " + warnings.error().context,
                        "check the URL, the AWS_* credentials and the bucket's permissions; "
                        "docs/how-to/streams-storage.md lists what the store must support"});
    co_return kDone;
  }
  findings.push_back({"bucket", Status::ok, url + " passes the probe of conditional writes"});
  for (const std::string& warning : *warnings) {
    findings.push_back({"bucket", Status::warn, warning,
                        "change the bucket's versioning, lifecycle rules or permissions"});
  }
  co_return kDone;
}

ports::Task<int> check_pool(std::string url, Findings& findings) {
  adapters::AsioTimers timers;
  const auto pool = open_objects(url, timers);
  core::Result<void> probed = pool.transform([](const auto&) {});
  if (pool) {
    const auto wals = shared_wals_in(**pool, timers, core::Random(system_random_number()), url);
    probed = co_await wals->probe();
  }
  if (probed) {
    findings.push_back(
        {"ceph pool", Status::ok, url + " is writable, and rejects writes to a sealed WAL"});
  } else {
    const std::string remedy = probed.error().remedy();
    findings.push_back(
        {"ceph pool", Status::fail, url + ": " + probed.error().problem(),
         remedy.empty() ? "check the user's capabilities and `ceph status`" : remedy});
  }
  co_return kDone;
}

class StoreChecks {
 public:
  explicit StoreChecks(Findings& findings) : findings_(findings) {}

  void postgres(const adapters::PostgresPlace& place) {
    if (checked_.insert(place.name).second) check_postgres(place, findings_);
  }

  /// `place` is a directory, or an s3://, postgres:// or rados:// URL.
  void store(const std::string& check, const std::string& place, const std::string& flag) {
    if (is_postgres(place)) {
      const auto database = adapters::parse_postgres_url(place);
      if (database) return postgres(*database);
      findings_.push_back({check, Status::fail, database.error().context, "correct " + flag});
    } else if (is_rados(place)) {
      run_client([&](const auto&) { return check_pool(place, findings_); });
    } else if (!is_s3(place)) {
      findings_.push_back(unless_hung(
          check, place, [=] { return judge_directory(check, inspect_directory(place), flag); }));
    } else if (checked_.insert(place).second) {
      run_client([&](const auto&) { return check_bucket(place, findings_); });
    }
  }

 private:
  Findings& findings_;
  std::set<std::string> checked_;
};

}  // namespace

Findings check_stream_node(const ServeOptions& options) {
  const std::size_t limit = raise_descriptor_limit();
  const auto connections =
      plan_descriptors(limit, network_threads(options)).transform([](const DescriptorPlan& plan) {
        return plan.streams;
      });
  Findings findings{
      judge_file_limit(limit, connections),
      judge_port("http port", inspect_port(options.listen), "--listen", false),
      judge_port("admin port", inspect_port(options.admin_listen), "--admin-listen", false)};
  if (options.kafka_listen) {
    findings.push_back(judge_port("kafka port", inspect_port(*options.kafka_listen),
                                  "--kafka-listen", options.is_kafka_optional));
  }
  if (options.kafka_external_listen) {
    findings.push_back(judge_port("external port", inspect_port(*options.kafka_external_listen),
                                  "--kafka-external-listen", false));
  }
  StoreChecks stores(findings);
  if (options.meta.postgres) {
    stores.postgres(*options.meta.postgres);
  } else if (!options.meta.in_memory) {
    const auto folder = std::filesystem::path(options.meta.path).parent_path();
    stores.store("command log", folder.empty() ? "." : folder.string(), "--meta-url");
  }
  stores.store("objects", options.storage_path, "--storage");
  stores.store("write-ahead log", options.wal.path, "--wal");
  return findings;
}

}  // namespace app::doctor
