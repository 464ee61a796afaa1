#include "streams/cli/server/object_stores.h"

#include <spdlog/spdlog.h>

#include <random>
#include <utility>

#include "streams/adapters/files/file_store.h"
#include "streams/adapters/postgres/postgres_store.h"
#include "streams/adapters/s3/probe_bucket.h"
#include "streams/adapters/s3/s3_store.h"

namespace app {
namespace {

core::Random random_of_system() {
  std::random_device device;
  return core::Random((std::uint64_t{device()} << 32) | device());
}

using Opened = core::Result<std::unique_ptr<ports::ObjectStore>>;

core::Result<std::unique_ptr<adapters::S3Store>> open_bucket(const std::string& url,
                                                             ports::Timers& timers) {
  TRY(auto place, adapters::s3::parse_place(url));
  TRY(const auto settings, adapters::s3::read_aws_settings());
  return std::make_unique<adapters::S3Store>(std::move(place), settings, timers,
                                             random_of_system());
}

}  // namespace

bool is_s3(const std::string& place) {
  return place.starts_with("s3://");
}

bool is_postgres(const std::string& place) {
  return place.starts_with("postgres://") || place.starts_with("postgresql://");
}

core::Result<void> check_credentials(const std::string& flag, const std::string& place) {
  if (!is_s3(place)) return {};
  const auto settings = adapters::s3::read_aws_settings();
  if (settings) return {};
  return core::fail(settings.error().code, flag + " " + place + ": " + settings.error().context);
}

Opened open_objects(const std::string& place, ports::Timers& timers) {
  if (is_s3(place)) return open_bucket(place, timers);
  if (is_postgres(place)) {
    TRY(auto database, adapters::parse_postgres_url(place));
    return adapters::PostgresStore::open(std::move(database));
  }
  return adapters::FileStore::open(place);
}

Opened open_objects_as_found(const std::string& place, ports::Timers& timers) {
  if (is_s3(place)) return open_bucket(place, timers);
  if (is_postgres(place)) {
    TRY(auto database, adapters::parse_postgres_url(place));
    database.is_inspected = true;
    return adapters::PostgresStore::open_as_found(std::move(database));
  }
  return adapters::FileStore::open_as_found(place);
}

ports::Task<core::Result<void>> prove_objects(std::string place, ports::Timers& timers) {
  if (!is_s3(place)) co_return core::Result<void>();
  CO_TRY(auto where, adapters::s3::parse_place(place));
  CO_TRY(auto settings, adapters::s3::read_aws_settings());
  core::Random random = random_of_system();
  CO_TRY_VOID(co_await adapters::probe_bucket(where, settings, timers, random));
  CO_TRY(const auto store, open_bucket(place, timers));
  const std::vector<std::string> hazards = co_await store->find_hazards();
  for (const std::string& line : hazards) spdlog::warn("{}", line);
  if (const auto deleted = co_await adapters::probe_batch_delete(*store, random); !deleted) {
    spdlog::warn(
        "the bucket failed a test of DeleteObjects, so write-ahead logs in it will grow without "
        "limit; check the s3:DeleteObject permission and the store's version: {}",
        deleted.error().context);
  }
  const auto aborted = co_await store->abort_abandoned();
  if (!aborted) {
    spdlog::warn("could not clean up abandoned multipart uploads: {}", aborted.error().context);
  } else if (*aborted > 0) {
    spdlog::info("aborted {} incomplete multipart uploads that were at least a day old", *aborted);
  }
  co_return core::Result<void>();
}

}  // namespace app
