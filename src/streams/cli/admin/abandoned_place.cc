#include "streams/cli/admin/abandoned_place.h"

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/adapters/clock/asio_timers.h"
#include "streams/adapters/files/file_wal_store.h"
#include "streams/cli/server/chain_place.h"
#include "streams/cli/server/object_stores.h"
#include "streams/ports/access_refusal.h"

namespace app {
namespace {

using State = drivers::WalLook::State;

constexpr std::string_view kSegments = "file://";
constexpr std::string_view kChainDirectory = "chain+file://";

struct InspectedWals {
  std::unique_ptr<ports::ObjectStore> objects;  // Of `wals`, if they are chains.
  std::unique_ptr<ports::WalStore> wals;
};

core::Result<InspectedWals> open_as_found(const std::string& url, ports::Timers& timers) {
  InspectedWals opened;
  const core::Random random(0);  // Nothing is drawn by who only reads.
  if (url.starts_with(kSegments)) {
    adapters::FileWalOptions options;
    options.report = [](const std::string&) {};  // What is wrong is told once, by who asks.
    options.is_only_looking = true;
    TRY(opened.wals, adapters::FileWalStore::open(url.substr(kSegments.size()), random, options));
    return opened;
  }
  const bool is_directory = url.starts_with(kChainDirectory);
  const std::string place = is_directory ? url.substr(kChainDirectory.size()) : url;
  TRY(opened.objects, open_objects_as_found(place, timers));
  adapters::ChainOptions options;
  options.is_only_looking = true;
  opened.wals = shared_wals_in(*opened.objects, timers, random, url, options);
  return opened;
}

}  // namespace

ports::Task<drivers::WalLook> look_where_it_was(stream::ViewPtr view, cluster::LifeRow row) {
  adapters::AsioTimers timers;
  const auto opened = open_as_found(row.wal.url, timers);
  if (!opened) {
    if (ports::is_access_refusal(opened.error())) co_return drivers::look_of(opened.error());
    const bool is_directory = row.wal.url.find(kSegments) != std::string::npos;
    State state = is_directory ? State::broken : State::unseen;
    if (opened.error().code == core::Errc::conflict) state = State::in_use;
    co_return drivers::WalLook{state, opened.error().context};
  }
  co_return co_await drivers::look_at_wal(*opened->wals, std::move(view), std::move(row));
}

}  // namespace app
