#include "containers/service/modules/volumes/volumes_module.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/http/target.h"
#include "containers/model/volumes/volume_table.h"
#include "containers/service/api/asked.h"
#include "containers/service/api/names.h"
#include "containers/service/modules/node_poll.h"
#include "containers/service/modules/volume_jobs/erase_volume.h"

namespace drivers {

using container::Removal;
using container::VolumeEntry;
using container::VolumeKey;
using core::Errc;
using core::Result;
using ports::Task;

namespace {

constexpr core::Time kVolumeListTimeout = std::chrono::seconds(12);
constexpr core::Time kVolumeRemoveTimeout = std::chrono::seconds(45);
constexpr core::Time kViewWait = std::chrono::seconds(2);
constexpr core::Time kViewPause = std::chrono::milliseconds(20);
constexpr std::size_t kMaxListedVolumes = 5000;  // Keeps a node's response below about a MiB.

/// Rejects other parameters, because a mistyped `node` would select another node's volume.
Result<http::Query> volume_query(const ApiCall& call, const container::Words& names) {
  const auto query = http::Query::parse(call.query);
  bool is_valid = query.has_value();
  std::set<std::string> seen;
  for (std::size_t at = 0; is_valid && at < call.query.size();) {
    const std::size_t end = std::min(call.query.find('&', at), call.query.size());
    const std::size_t equals = call.query.find('=', at);
    const std::string name = call.query.substr(at, equals - at);
    is_valid = equals < end && std::ranges::count(names, name) > 0 && seen.insert(name).second;
    at = end + 1;
  }
  if (!is_valid) {
    return core::fail(Errc::invalid, fmt::format("the query may only set each of these once: {}",
                                                 fmt::join(names, ", ")));
  }
  const auto body = body_object(call.exchange.request().body);
  if (!body || !body->empty()) return core::fail(Errc::invalid, "this request takes no body");
  return *query;
}

std::unexpected<core::Error> refuse_mounted(const std::string& volume, const std::string& detail) {
  return core::fail(Errc::conflict,
                    fmt::format("volume '{}' is mounted by a container{}; retry when that "
                                "container has been removed",
                                volume, detail));
}

/// The nodes on which the survey found the name, but no row has that Docker volume.
container::Words unrecorded_holders(const container::State& state, const NodeVolumes& found) {
  container::Words holders;
  for (const auto& [node, entries] : found) {
    if (entries.empty() || !recorded_name(state, node, entries.front().name).empty()) continue;
    holders.push_back(node);
  }
  return holders;
}

/// Takes a key out of a set when a coroutine ends, even if it is cancelled.
class RemovalUnderWay {
 public:
  RemovalUnderWay(std::set<VolumeKey>& keys, const VolumeKey& key)
      : keys_(keys), at_(keys.insert(key).first) {}
  RemovalUnderWay(const RemovalUnderWay&) = delete;
  RemovalUnderWay& operator=(const RemovalUnderWay&) = delete;
  ~RemovalUnderWay() { keys_.erase(at_); }

 private:
  std::set<VolumeKey>& keys_;
  std::set<VolumeKey>::iterator at_;
};

}  // namespace

VolumesModule::VolumesModule(ModuleContext context, VolumePorts ports,
                             std::function<void()> on_removed)
    : context_(std::move(context)), ports_(ports), on_removed_(std::move(on_removed)) {
  context_.requests.handle(this, &VolumesModule::serve);
}

Result<Task<Result<api::VolumeList>>> list_volumes(ApiCall& call) {
  TRY(const http::Query query, volume_query(call, {"node"}));
  return call.options.modules.volumes->list(query.first("node"));
}

Result<VolumeRemovalTask> remove_volume(ApiCall& call) {
  TRY(const http::Query query, volume_query(call, {"node", "confirm", "forget"}));
  const std::string forget = query.first("forget");
  if (forget != "true" && forget != "false" && call.query.find("forget=") != std::string::npos) {
    return core::fail(Errc::invalid, fmt::format("forget '{}' must be true or false", forget));
  }
  return call.options.modules.volumes->remove(
      {.name = call.name,
       .node = query.first("node"),
       .is_confirmed = query.first("confirm") == call.name,
       .removal = forget == "true" ? Removal::forget : Removal::with_data});
}

Task<Result<VolumesModule::Survey>> VolumesModule::survey(std::string node, std::string name) {
  const container::StatePtr view = context_.service.view();
  std::set<core::NodeId> nodes = member_ids(*view);
  std::erase_if(nodes,
                [&](core::NodeId id) { return !node.empty() && view->nodes.at(id).name != node; });
  const auto is_there = [&node](const auto& row) { return row.first.node == node; };
  if (nodes.empty() && std::ranges::none_of(view->volumes.rows, is_there)) {
    co_return no_such("node", node);
  }
  const VolumesRequest message{view->applied, std::move(name)};
  auto responses = co_await poll_nodes(context_, std::move(nodes), message, kVolumeListTimeout);
  const char* what = view->cluster.supports(container::feature::kVolumeRows) ? "check" : "list";
  Survey found;
  for (auto& [id, volumes] : responses) {
    const std::string& holder = view->nodes.at(id).name;
    if (volumes) {
      found.volumes[holder] = std::move(*volumes);
    } else {
      found.errors.push_back(fmt::format("cannot {} the volumes of node {}: {}", what, holder,
                                         volumes.error().context));
    }
  }
  co_return found;
}

Task<Result<api::VolumeList>> VolumesModule::list(std::string node) {
  // Every row of this view is older than the nodes' lists, so a new volume does not count as lost.
  const container::StatePtr view = context_.service.view();
  CO_TRY(Survey found, co_await survey(node, std::string()));
  std::vector<api::Volume> volumes = listed_volumes(*view, node, found.volumes);
  std::erase_if(found.volumes, [&found](const auto& listed) {
    if (listed.second.size() < kMaxListedVolumes) return false;
    found.errors.push_back(fmt::format("only the first {} volumes of node {} are listed",
                                       kMaxListedVolumes, listed.first));
    return true;
  });
  for (std::string& lost : lost_volume_warnings(*view, found.volumes)) {
    found.errors.push_back(std::move(lost));
  }
  co_return api::VolumeList{.volumes = std::move(volumes), .warnings = std::move(found.errors)};
}

VolumeRemovalTask VolumesModule::remove(VolumeRemovalRequest request) {
  CO_TRY(Survey found, co_await survey(request.node, request.name));
  const container::StatePtr view = context_.service.view();
  const auto key = select_volume(*view, request.name, request.node);
  if (!key && key.error().code != Errc::not_found) co_return std::unexpected(key.error());
  if (request.removal == Removal::forget) {
    CO_TRY_VOID(view->cluster.require(container::feature::kVolumeRows.named("--forget")));
    if (!key) co_return std::unexpected(key.error());
    co_return co_await remove_recorded(std::move(request), *key);
  }
  container::Words holders = unrecorded_holders(*view, found.volumes);
  if (!key && holders.size() < 2) {
    co_return co_await remove_unrecorded(std::move(request), std::move(found));
  }
  if (key && (holders.empty() || !request.node.empty())) {
    co_return co_await remove_recorded(std::move(request), *key);
  }
  // The row of a replicated drive has no node to select.
  const bool is_on_drive = key && key->node.empty();
  if (key && !is_on_drive) holders.push_back(key->node);
  std::ranges::sort(holders);
  std::string text = fmt::format("volume '{}' exists on the nodes {}; select one with --node",
                                 request.name, fmt::join(holders, ", "));
  if (is_on_drive) {
    text += fmt::format(", or name the copy on the drive as {}",
                        address_of(view->volumes.rows.at(*key).storage));
  }
  co_return core::fail(Errc::conflict, std::move(text));
}

VolumeRemovalTask VolumesModule::remove_unrecorded(VolumeRemovalRequest request, Survey found) {
  if (!found.errors.empty()) {
    co_return core::fail(
        Errc::unavailable,
        found.errors.front() + (request.node.empty() ? "; select a node with --node" : ""));
  }
  const container::StatePtr view = context_.service.view();
  const container::Words holders = unrecorded_holders(*view, found.volumes);
  const auto id = holders.empty() ? std::nullopt : find_node_id(*view, holders.front());
  if (!id) {
    co_return core::fail(
        Errc::not_found,
        fmt::format("volume '{}' does not exist{}; see `clouduler volume ls`", request.name,
                    request.node.empty() ? "" : " on node " + request.node));
  }
  const VolumesRequest message{view->applied, request.name, true};
  CO_TRY_VOID(co_await context_.requests.call(*id, message, kVolumeRemoveTimeout));
  co_return api::VolumeRemoved{.removed = request.name, .node = holders.front()};
}

VolumeRemovalTask VolumesModule::remove_recorded(VolumeRemovalRequest request, VolumeKey key) {
  const container::StatePtr view = context_.service.view();
  CO_TRY_VOID(check_removal(*view, key, request.removal));
  const container::Storage& storage = view->volumes.rows.at(key).storage;
  api::VolumeRemoved response{.removed = key.name, .node = key.node};
  response.record = api::RemovedVolumeRecord{.location = location_text(key, storage),
                                             .forgotten = request.removal == Removal::forget};
  if (request.removal == Removal::forget) {
    container::VolumeChanges changes{.seen = view->applied, .dropped = {key}};
    CO_TRY_VOID(co_await change_rows(std::move(changes), key.name));
    co_return response;
  }
  if (!storage.drive.empty() && !request.is_confirmed) {
    co_return core::fail(Errc::invalid,
                         fmt::format("removing volume '{}' deletes all files in {}; confirm that "
                                     "with --yes, or with confirm=NAME in the API",
                                     key.name, location_text(key, storage)));
  }
  CO_TRY(const core::NodeId node, deleting_node(*view, key));
  if (key.node.empty()) {
    CO_TRY(response.record->warnings, co_await check_other_nodes(key));
  }
  const VolumesRequest message{view->applied, "", true, key};
  const auto done = co_await context_.requests.call(node, message, kVolumeRemoveTimeout);
  if (done) co_return response;
  const container::StatePtr after = context_.service.view();
  const auto row = after->volumes.rows.find(key);
  if (row == after->volumes.rows.end() || row->second.phase != container::VolumePhase::deleting) {
    co_return std::unexpected(done.error());
  }
  co_return core::fail(done.error(),
                       fmt::format("the removal of volume '{}' has begun but not finished ({}); "
                                   "repeat it if `clouduler volume ls` still shows the volume",
                                   key.name, done.error().context));
}

Task<Result<container::Words>> VolumesModule::check_other_nodes(VolumeKey key) {
  const container::StatePtr view = context_.service.view();
  const std::string& drive = view->volumes.rows.at(key).storage.drive;
  std::set<core::NodeId> nodes = member_ids(*view);
  std::erase_if(nodes,
                [&](core::NodeId id) { return !view->nodes.at(id).facts.drives.contains(drive); });
  const VolumesRequest message{view->applied, "", false, key};
  const auto responses =
      co_await poll_nodes(context_, std::move(nodes), message, kVolumeListTimeout);
  container::Words warnings;
  for (const auto& [id, response] : responses) {
    if (response) continue;
    if (response.error().code == Errc::conflict) co_return std::unexpected(response.error());
    warnings.push_back(fmt::format("cannot check whether a container on node {} mounted it: {}",
                                   view->nodes.at(id).name, response.error().context));
  }
  co_return warnings;
}

Task<Result<VolumesModule::Entries>> VolumesModule::serve(VolumesRequest request) {
  const core::Time deadline = context_.timers.now() + kViewWait;
  while (context_.service.view()->applied < request.applied && context_.timers.now() < deadline) {
    co_await context_.timers.sleep_until(context_.timers.now() + kViewPause);
  }
  Entries entries;
  if (request.row.name.empty()) {
    CO_TRY(entries, co_await list_here(request.name));
    if (!request.removes) co_return entries;
  }
  const container::StatePtr view = context_.service.view();
  const ContainerStatus status = context_.service.status();
  if (view->applied < request.applied || !status.has_quorum) {
    co_return core::fail(Errc::unavailable,
                         "the volume's node has no quorum or an outdated view, so it cannot verify "
                         "that the volume is unused; retry later");
  }
  if (!request.row.name.empty()) {
    CO_TRY_VOID(co_await check_unmounted(request.row));
    if (request.removes) CO_TRY_VOID(co_await delete_row(request.row));
    co_return entries;
  }
  if (request.name.empty() || entries.empty()) co_return no_such("volume", request.name);
  if (!recorded_name(*view, node_name(*view, status.self), request.name).empty()) {
    co_return std::unexpected(refusal(cmdlog::Verdict::changed_since, "volume " + request.name));
  }
  CO_TRY_VOID(co_await remove_here(entries.front()));
  co_return entries;
}

Task<Result<VolumesModule::Entries>> VolumesModule::list_here(std::string name) {
  CO_TRY(const std::vector<ports::StoredVolume> stored, co_await ports_.store->list());
  std::vector<container::FoundVolume> volumes;
  volumes.reserve(stored.size());
  for (const auto& one : stored) volumes.push_back({one.name, one.labels, one.is_mounted});
  Entries entries =
      volume_inventory(*context_.service.view(), context_.service.status().self, volumes);
  if (!name.empty()) {
    std::erase_if(entries, [&name](const VolumeEntry& one) { return one.name != name; });
  }
  if (entries.size() > kMaxListedVolumes) entries.resize(kMaxListedVolumes);
  co_return entries;
}

Task<Result<void>> VolumesModule::remove_here(VolumeEntry volume) {
  if (!volume.used_by.empty()) {
    co_return core::fail(
        Errc::conflict,
        fmt::format("volume '{}' is used by {}; remove the stack or the mount first", volume.name,
                    fmt::join(volume.used_by, ", ")));
  }
  if (volume.is_mounted) co_return refuse_mounted(volume.name, "");
  CO_TRY_VOID(co_await ports_.store->remove(volume.name));
  context_.log_line(fmt::format("removed the volume {} at an operator's request", volume.name));
  // A pointer that stays behind is empty, and is ignored without its volume.
  for (const std::string& pointer : volume.pointers) (void)co_await ports_.store->remove(pointer);
  on_removed_();
  co_return Result<void>();
}

Task<Result<void>> VolumesModule::check_unmounted(VolumeKey key) {
  const container::StatePtr view = context_.service.view();
  if (!view->volumes.rows.contains(key)) co_return no_such("volume", key.name);
  std::vector<container::Storage> storages(1, view->volumes.rows.at(key).storage);
  CO_TRY(const auto states, co_await ports_.data->inspect(std::move(storages)));
  if (states.at(0).users.empty()) co_return Result<void>();
  co_return refuse_mounted(key.name, fmt::format(", {} on node {}", states.at(0).users.front().name,
                                                 node_name(*view, context_.service.status().self)));
}

Task<Result<void>> VolumesModule::delete_row(VolumeKey key) {
  const container::StatePtr view = context_.service.view();
  if (!view->volumes.rows.contains(key)) co_return no_such("volume", key.name);
  CO_TRY_VOID(check_removal(*view, key, Removal::with_data));
  if (deleting_.contains(key)) {
    co_return core::fail(Errc::conflict, "an earlier request is still deleting the data");
  }
  const RemovalUnderWay under_way(deleting_, key);
  // A row that is marked already is marked again, which proves that this node's view is current.
  CO_TRY_VOID(co_await change_rows(mark_deleting(*view, key), key.name));
  CO_TRY_VOID(co_await delete_data(view->volumes.rows.at(key)));
  const container::StatePtr after = context_.service.view();
  const auto row = after->volumes.rows.find(key);
  // Only an operator's --forget takes a marked row away.
  if (row != after->volumes.rows.end() && row->second.phase == container::VolumePhase::deleting) {
    container::VolumeChanges changes{.seen = after->applied, .dropped = {key}};
    CO_TRY_VOID(co_await change_rows(std::move(changes), key.name));
  }
  co_return Result<void>();
}

Task<Result<void>> VolumesModule::delete_data(container::VolumeRow row) {
  if (!row.storage.drive.empty() || container::is_retired_name(row.storage.path)) {
    CO_TRY_VOID(co_await erase_volume_data(*ports_.copies, row));
    context_.log_line(
        fmt::format("removed the volume {} at an operator's request", address_of(row.storage)));
    co_return Result<void>();
  }
  CO_TRY(Entries entries, co_await list_here(row.storage.path));
  if (entries.empty()) co_return Result<void>();
  entries.front().used_by.clear();  // The row has decided that, and the entry only estimates it.
  co_return co_await remove_here(std::move(entries.front()));
}

Task<Result<void>> VolumesModule::change_rows(container::VolumeChanges changes, std::string name) {
  container::ChangeVolumes command{std::move(changes), context_.timers.wall_now()};
  CO_TRY(const cmdlog::Outcome outcome, co_await context_.service.propose(std::move(command)));
  if (outcome.holds()) co_return Result<void>();
  co_return std::unexpected(refusal(outcome.verdict, "volume " + name));
}

}  // namespace drivers
