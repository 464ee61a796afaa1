#include "streams/cli/server/object_stores.h"

#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <mutex>
#include <utility>

#include "base/cli/command.h"
#include "streams/adapters/files/file_store.h"
#include "streams/adapters/memory/empty_store.h"
#include "streams/adapters/postgres/postgres_store.h"
#include "streams/adapters/postgres/schema.h"
#include "streams/adapters/rados/rados_store.h"
#include "streams/adapters/s3/probe_bucket.h"
#include "streams/adapters/s3/s3_store.h"
#include "streams/ports/access_refusal.h"

namespace app {
namespace {

using Opened = core::Result<std::unique_ptr<ports::ObjectStore>>;

/// All stores with one URL share this flag, because they are opened before the bucket is probed.
std::shared_ptr<std::atomic<bool>> multipart_flag_of(const std::string& url) {
  static std::mutex mutex;
  static std::map<std::string, std::shared_ptr<std::atomic<bool>>> by_url;
  const std::lock_guard lock(mutex);
  auto& flag = by_url[url];
  if (!flag) flag = std::make_shared<std::atomic<bool>>(false);
  return flag;
}

/// Returns the server's logger. In another command, spdlog's default would write into the output.
std::shared_ptr<spdlog::logger> probe_logger() {
  if (auto logger = spdlog::get("clouduler")) return logger;
  auto logger =
      std::make_shared<spdlog::logger>("probe", std::make_shared<spdlog::sinks::stderr_sink_mt>());
  logger->set_pattern("%l: %v");
  return logger;
}

core::Result<void> load_credentials(const std::string& url) {
  TRY(const auto place, adapters::s3::parse_place(url));
  TRY(const auto settings, adapters::s3::read_aws_settings(place.profile));
  return adapters::s3::wait_for_credentials(settings);
}

core::Result<std::unique_ptr<adapters::S3Store>> open_bucket(
    const std::string& url, ports::Timers& timers,
    std::optional<std::size_t> connections = std::nullopt) {
  TRY(auto place, adapters::s3::parse_place(url));
  TRY(const auto settings, adapters::s3::read_aws_settings(place.profile));
  adapters::s3::Options options;
  if (connections) options.transport.most_calls = *connections;
  options.is_multipart_proven = multipart_flag_of(url);
  return std::make_unique<adapters::S3Store>(
      std::move(place), settings, timers, core::Random(system_random_number()), std::move(options));
}

Opened open_pool(const std::string& url) {
  TRY(auto pool, adapters::parse_rados_url(url));
  return std::make_unique<adapters::RadosStore>(std::move(pool));
}

/// A network file system dates a new file by the clock of its server.
std::optional<core::WallMs> file_system_time(const std::string& directory) {
  std::string path = directory + "/.clock-XXXXXX";
  const int file = ::mkstemp(path.data());
  if (file < 0) return std::nullopt;
  struct stat status {};
  const bool is_known = ::fstat(file, &status) == 0;
  ::close(file);
  ::unlink(path.c_str());
  return is_known ? std::optional(core::WallMs{status.st_mtim.tv_sec} * 1'000) : std::nullopt;
}

}  // namespace

bool is_s3(const std::string& place) {
  return place.starts_with("s3://");
}

bool is_postgres(const std::string& place) {
  return place.starts_with("postgres://") || place.starts_with("postgresql://");
}

bool is_rados(const std::string& place) {
  return place.starts_with(adapters::kRadosScheme);
}

bool is_path(const std::string& place) {
  return !is_s3(place) && !is_postgres(place) && !is_rados(place);
}

core::Result<void> check_credentials(const std::string& flag, const std::string& place) {
  if (!is_s3(place)) return {};
  // A malformed URL may contain a secret, so that error does not repeat the URL.
  if (const auto parsed = adapters::s3::parse_place(place); !parsed) {
    return core::fail(parsed.error().code, flag + ": " + parsed.error().context);
  }
  const auto loaded = load_credentials(place);
  if (loaded) return {};
  return core::fail(loaded.error().code, flag + " " + place + ": " + loaded.error().context);
}

Opened open_objects(const std::string& place, ports::Timers& timers,
                    std::optional<std::size_t> bucket_connections) {
  if (is_s3(place)) return open_bucket(place, timers, bucket_connections);
  if (is_rados(place)) return open_pool(place);
  if (is_postgres(place)) {
    TRY(auto database, adapters::parse_postgres_url(place));
    return adapters::PostgresStore::open(std::move(database));
  }
  return adapters::FileStore::open(place);
}

Opened open_objects_as_found(const std::string& place, ports::Timers& timers) {
  if (is_rados(place)) return open_pool(place);
  if (is_s3(place)) {
    TRY_VOID(load_credentials(place).transform_error(ports::as_access_refusal));
    return open_bucket(place, timers);
  }
  if (is_postgres(place)) {
    TRY(auto database, adapters::parse_postgres_url(place));
    database.is_inspected = true;
    return adapters::PostgresStore::open_as_found(std::move(database));
  }
  return adapters::FileStore::open_as_found(place);
}

Opened open_objects_or_empty(const std::string& place, ports::Timers& timers) {
  bool exists = true;
  if (is_postgres(place)) {
    TRY(const auto database, adapters::parse_postgres_url(place));
    TRY(exists, adapters::has_object_table(database));
  } else if (is_path(place)) {
    std::error_code error;
    const auto status = std::filesystem::status(place, error);
    exists = std::filesystem::is_directory(status) || !std::filesystem::status_known(status);
  }
  if (exists) return open_objects_as_found(place, timers);
  return std::make_unique<adapters::EmptyStore>();
}

ports::Task<core::Result<void>> prove_objects(std::string place, ports::Timers& timers) {
  if (!is_s3(place)) co_return core::Result<void>();
  CO_TRY(auto where, adapters::s3::parse_place(place));
  CO_TRY(auto settings, adapters::s3::read_aws_settings(where.profile));
  core::Random random = core::Random(system_random_number());
  const auto log = probe_logger();
  if (settings.cache) log->info("using S3 credentials from {}", settings.source);
  CO_TRY(const auto support, co_await adapters::probe_bucket(where, settings, timers, random));
  multipart_flag_of(place)->store(support.has_multipart());
  if (!support.has_multipart()) log->warn("{}", support.fallback_notice());
  CO_TRY(const auto store, open_bucket(place, timers));
  const std::vector<std::string> hazards = co_await store->find_hazards();
  for (const std::string& line : hazards) log->warn("{}", line);
  if (const auto deleted = co_await adapters::probe_batch_delete(*store, random); !deleted) {
    log->warn(
        "the bucket failed a test of DeleteObjects, so write-ahead logs in it will grow without "
        "limit; check the s3:DeleteObject permission and the store's version: {}",
        deleted.error().context);
  }
  const auto aborted = co_await store->abort_abandoned();
  if (!aborted) {
    log->warn("could not clean up abandoned multipart uploads: {}", aborted.error().context);
  } else if (*aborted > 0) {
    log->info("aborted {} incomplete multipart uploads that were at least a day old", *aborted);
  }
  co_return core::Result<void>();
}

ports::Task<core::Result<std::optional<core::WallMs>>> read_store_clock(std::string place,
                                                                        bool may_write,
                                                                        ports::Timers& timers) {
  if (!is_s3(place)) co_return may_write ? file_system_time(place) : std::nullopt;
  CO_TRY(const auto store, open_bucket(place, timers));
  co_return co_await store->read_clock();
}

}  // namespace app
