#include "streams/cli/server/chain_place.h"

#include <filesystem>
#include <utility>

#include "base/adapters/files/file.h"
#include "base/core/check.h"
#include "streams/adapters/chain/chain_store.h"
#include "streams/adapters/postgres/postgres_store.h"
#include "streams/adapters/segments/segment_wal_store.h"
#include "streams/cli/server/object_stores.h"

namespace app {
namespace {

constexpr std::string_view kDirectory = "chain+file://";

/// Chains, and the objects that they are made of.
struct OpenedChain {
  std::unique_ptr<ports::ObjectStore> objects;
  std::unique_ptr<ports::WalStore> chains;
};

core::Result<std::unique_ptr<ports::ObjectStore>> open_database(const std::string& url,
                                                                const std::string& own_place) {
  TRY(auto database, adapters::parse_postgres_url(url));
  const auto own = adapters::parse_postgres_url(own_place);
  if (is_postgres(own_place) && own) database.take_credentials_of(*own);
  return adapters::PostgresStore::open_as_found(std::move(database));
}

}  // namespace

std::string chain_url(const std::string& place) {
  if (is_s3(place) || is_rados(place)) return place;
  if (is_postgres(place)) {
    const auto database = adapters::parse_postgres_url(place);
    CHECK(database);  // It is of this node's own flags.
    return database->bare_url;
  }
  return std::string(kDirectory) + std::filesystem::absolute(place).lexically_normal().string();
}

std::unique_ptr<adapters::WalFolders> shared_wals_in(ports::ObjectStore& objects,
                                                     ports::Timers& timers, core::Random random,
                                                     std::string url,
                                                     adapters::ChainOptions options) {
  if (auto* segments = dynamic_cast<ports::SegmentStore*>(&objects)) {
    return std::make_unique<adapters::SegmentWalStore>(
        *segments, timers, random, std::move(url),
        adapters::SegmentWalOptions{.is_only_looking = options.is_only_looking});
  }
  return std::make_unique<adapters::ChainStore>(objects, timers, random, std::move(url), options);
}

core::Result<std::shared_ptr<ports::WalStore>> open_chains_of_another(const std::string& url,
                                                                      const std::string& own_place,
                                                                      ports::Timers& timers,
                                                                      core::Random random,
                                                                      bool is_read_only) {
  const bool is_directory = url.starts_with(kDirectory);
  const std::string place = is_directory ? url.substr(kDirectory.size()) : url;
  std::error_code error;
  if (is_directory && !std::filesystem::is_directory(place, error)) {
    if (error == std::errc::permission_denied)
      return adapters::disk_failure("cannot read", place, error.value());
    return core::fail(core::Errc::unavailable, "the write-ahead log is at " + url +
                                                   ", which is not a directory on this machine");
  }
  if (!is_directory && is_path(url)) {
    return core::fail(core::Errc::unavailable, "the write-ahead log is at " + url +
                                                   ", where no other node can take it over");
  }
  auto opened = std::make_shared<OpenedChain>();
  if (is_postgres(url)) {
    TRY(opened->objects, open_database(url, own_place));
  } else {
    TRY(opened->objects,
        is_read_only ? open_objects_as_found(place, timers) : open_objects(place, timers));
  }
  opened->chains = shared_wals_in(*opened->objects, timers, random, url);
  return std::shared_ptr<ports::WalStore>(opened, opened->chains.get());
}

}  // namespace app
