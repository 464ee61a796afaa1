#include "streams/adapters/chain/wal_folders.h"

#include <fmt/format.h>

#include <utility>

#include "base/core/check.h"
#include "base/core/encoding/number.h"
#include "base/ports/side_by_side.h"
#include "streams/adapters/chain/chain_object.h"
#include "streams/adapters/store_probe.h"
#include "streams/adapters/wal_read_plan.h"
#include "streams/ports/store_claim.h"

namespace adapters {

using core::Errc;
using core::fail;

namespace {

/// `path` is `{node}/{epoch}/...`.
std::optional<core::Life> life_in(std::string_view path) {
  const std::size_t first = path.find('/');
  const std::size_t second = path.find('/', first + 1);
  if (second == std::string_view::npos) return std::nullopt;
  const auto node = core::parse_number<std::uint32_t>(path.substr(0, first));
  const auto epoch = core::parse_number<std::uint64_t>(path.substr(first + 1, second - first - 1));
  if (!node || !epoch) return std::nullopt;
  return core::Life{core::NodeId{*node}, core::Epoch{*epoch}};
}

std::unexpected<core::Error> epoch_in_use(const std::string& name, core::Life life) {
  return fail(Errc::conflict,
              fmt::format("WAL {} already exists: node {} has used this epoch before", name,
                          raw(life.node)));
}

}  // namespace

WalFolders::WalFolders(ports::ObjectStore& store, ports::Timers& timers, core::Random random,
                       core::WalPlace place, core::BackoffOptions patience)
    : store_(store),
      timers_(timers),
      random_(random),
      place_(std::move(place)),
      patience_(patience) {}

ports::Task<core::Result<void>> WalFolders::probe() {
  return probe_store(store_, timers_, random_, patience_, "wal/probe/");
}

/// Creates `name` with `content`, which it may have already.
ports::Task<core::Result<void>> WalFolders::put_until_clear(std::string name, std::string content) {
  const std::vector<core::Bytes> parts(1, core::Bytes(std::move(content)));
  core::Backoff backoff(patience_, timers_.now());
  for (;;) {
    const auto put = co_await store_.put_if_absent(name, parts);
    if (put || put.error().code == Errc::conflict) co_return core::Result<void>();
    const bool is_passing =
        put.error().code == Errc::unavailable || put.error().code == Errc::unknown;
    if (!is_passing || backoff.has_given_up(timers_.now()))
      co_return std::unexpected<core::Error>(put.error());
    co_await timers_.sleep_until(timers_.now() + backoff.next(random_));
  }
}

ports::Task<core::Result<core::WalPlace>> WalFolders::claim(core::ClusterIdentity cluster,
                                                            core::StoreId fresh, bool may_be_new) {
  const ports::StoreClaim wanted{place_.kind, cluster, fresh, may_be_new};
  CO_TRY(const core::Marker marker, co_await ports::claim_store(store_, wanted));
  cluster_ = cluster;
  co_return core::WalPlace{marker.kind, place_.url, marker.store};
}

ports::Task<core::Result<void>> WalFolders::create_folder(ports::WalOrigin origin,
                                                          std::string suffix) {
  CHECK(cluster_.is_known() && origin.cluster == cluster_);
  const WalOwner owner = owner_of(origin.life);
  const std::string name = chain_origin_name(owner);
  CO_TRY(const auto objects, co_await store_.list(chain_folder(owner)));
  if (!objects.empty() && objects.front().name != name) {
    co_return epoch_in_use(objects.front().name, origin.life);
  }
  // An earlier attempt whose response was lost has written the same bytes.
  const std::string content = encode_chain_origin(origin) + suffix;
  CO_TRY_VOID(co_await put_until_clear(name, content));
  CO_TRY(const core::Bytes there, co_await store_.get_range(name, 0, content.size() + 1));
  if (objects.size() > 1 || there.view() != content || !created_.insert(origin.life).second) {
    co_return epoch_in_use(chain_folder(owner), origin.life);
  }
  co_return core::Result<void>();
}

ports::Task<core::Result<void>> WalFolders::mark_removed(core::Life life) {
  return put_until_clear(chain_folder(owner_of(life)) + "removed", "");
}

/// `prefix` follows `wal/{cluster}/`.
ports::Task<core::Result<std::map<core::Life, WalFolders::Folder>>> WalFolders::list_folders(
    std::string prefix) {
  const std::string root = fmt::format("wal/{}/", text_of(cluster_));
  CO_TRY(auto objects, co_await store_.list(root + prefix));
  std::map<core::Life, Folder> folders;
  for (ports::ObjectInfo& object : objects) {
    const auto life = life_in(std::string_view(object.name).substr(root.size()));
    if (!life) continue;
    Folder& folder = folders[*life];
    folder.is_removed |= object.name.ends_with("/removed");
    folder.objects.push_back(std::move(object));
  }
  co_return folders;
}

ports::Task<core::Result<std::vector<core::Life>>> WalFolders::lives(core::NodeId node) {
  CO_TRY(const auto folders, co_await list_folders(fmt::format("{}/", raw(node))));
  std::vector<core::Life> found;
  for (const auto& [life, folder] : folders) {
    if (!folder.is_removed || has_leftovers(folder.objects)) found.push_back(life);
  }
  co_return found;
}

ports::Task<core::Result<std::vector<ports::ListedWal>>> WalFolders::list_all() {
  CO_TRY(const auto folders, co_await list_folders(""));
  std::vector<ports::ListedWal> listed;
  listed.reserve(folders.size());
  for (const auto& [life, folder] : folders) listed.push_back({life, folder.is_removed});
  co_return listed;
}

ports::Task<core::Result<core::Bytes>> WalFolders::read_range(core::Life life,
                                                              ports::WalLocation range) {
  return store_.get_range(chain_name(owner_of(life), range.file), range.position, range.length);
}

ports::Task<core::Result<std::vector<core::Bytes>>> WalFolders::read(
    core::Life life, std::vector<ports::WalLocation> locations) {
  const std::vector<WalReadRun> runs = plan_wal_reads(locations);
  using Read = core::Result<core::Bytes>;
  const auto one = [this, life, runs](std::size_t i) {
    return read_range(life, {runs[i].file, runs[i].position, runs[i].length});
  };
  std::vector<Read> read = co_await ports::side_by_side<Read>(runs.size(), kReadsSideBySide, one);
  std::vector<core::Bytes> found;
  for (std::size_t r = 0; r < runs.size(); ++r) {
    const WalReadRun& run = runs[r];
    CO_TRY(const core::Bytes bytes, std::move(read[r]));
    if (bytes.size() < run.length) {
      co_return fail(Errc::corrupt, fmt::format("WAL object {} is truncated: it ends at byte {}, "
                                                "before the end of the data at position {}",
                                                chain_name(owner_of(life), run.file),
                                                run.position + bytes.size(), run.position));
    }
    cut_wal_run(run, locations, bytes, found);
  }
  co_return found;
}

}  // namespace adapters
