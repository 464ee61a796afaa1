#include "streams/cli/server/fsck/fsck_places.h"

#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "base/adapters/clock/asio_timers.h"
#include "streams/adapters/files/file_wal_store.h"
#include "streams/cli/server/chain_place.h"
#include "streams/cli/server/object_stores.h"
#include "streams/node/fsck/checker.h"

namespace app {
namespace {

/// Lines from the threads of the write-ahead logs.
class ReportedLines {
 public:
  void add(const std::string& line) {
    const std::lock_guard lock(mutex_);
    lines_.push_back(line);
  }
  std::vector<std::string> take() {
    const std::lock_guard lock(mutex_);
    return std::exchange(lines_, {});
  }

 private:
  std::mutex mutex_;
  std::vector<std::string> lines_;
};

/// The stores of a directory, opened without a trace.
struct OpenPlaces {
  std::unique_ptr<ports::ObjectStore> objects;
  std::unique_ptr<ports::ObjectStore> chain_objects;  // Of `wals`, if they are chains.
  std::unique_ptr<ports::WalStore> wals;
};

core::Result<std::unique_ptr<ports::WalStore>> open_wals(const WalUrl& url, bool is_running,
                                                         ReportedLines& lines,
                                                         adapters::AsioTimers& timers,
                                                         OpenPlaces& places) {
  const core::Random random(0);  // Nothing is drawn by who only reads.
  if (url.kind == WalKind::local) {
    adapters::FileWalOptions options;
    options.report = [&lines](const std::string& line) { lines.add(line); };
    options.is_only_looking = true;
    options.is_beside_its_owner = is_running;
    return adapters::FileWalStore::open(url.path, random, std::move(options));
  }
  TRY(places.chain_objects, open_objects_as_found(url.path, timers));
  adapters::ChainOptions options;
  options.is_only_looking = true;
  return shared_wals_in(*places.chain_objects, timers, random, chain_url(url.path), options);
}

/// For people, so without credentials.
std::string wal_location(const WalUrl& url) {
  return is_postgres(url.path) ? chain_url(url.path) : url.path;
}

/// A store that cannot be opened is damage if something was in it; else there is nothing to see.
void add_unopened(drivers::FindingSink& sink, bool is_needed, const char* what,
                  const std::string& path, const core::Error& error) {
  sink.add(drivers::Finding{is_needed, what, path, error.context, {}});
}

bool has_objects(const stream::View& view) {
  for (const auto& [id, row] : view.objects) {
    if (row.state == stream::ObjectState::committed) return true;
  }
  return false;
}

ports::Task<core::Result<void>> check_places(drivers::Checker& checker, drivers::FindingSink& sink,
                                             const ServeOptions& options, bool is_running) {
  const stream::ViewPtr view = checker.log_audit().view();
  adapters::AsioTimers timers;
  ReportedLines lines;
  OpenPlaces places;
  auto wals = open_wals(options.wal, is_running, lines, timers, places);
  if (!wals && wals.error().code == core::Errc::conflict) {
    co_return std::unexpected<core::Error>(wals.error());
  }
  if (wals) {
    places.wals = std::move(*wals);
    CO_TRY_VOID(co_await checker.check_wals(*places.wals));
  } else {
    add_unopened(sink, !view->nodes.lives.empty(), "write-ahead logs", wal_location(options.wal),
                 wals.error());
  }
  for (const std::string& line : lines.take()) {
    sink.add(drivers::Finding{false, "write-ahead log", wal_location(options.wal), line, {}});
  }
  auto objects = open_objects_as_found(options.storage_path, timers);
  if (objects) {
    places.objects = std::move(*objects);
    CO_TRY_VOID(co_await checker.check_objects(*places.objects));
    CO_TRY_VOID(co_await checker.check_archive(*places.objects));
  } else {
    add_unopened(sink, has_objects(*view), "object store", options.storage_path, objects.error());
  }
  co_return co_await checker.check_rollback(places.wals.get(), places.objects.get());
}

}  // namespace

ports::Task<core::Result<void>> check_all(ports::CommandLog& log, drivers::FindingSink& sink,
                                          const ServeOptions& options, bool is_running) {
  drivers::Checker checker(log, sink);
  CO_TRY_VOID(co_await checker.check_log());
  co_return co_await check_places(checker, sink, options, is_running);
}

}  // namespace app
