#include "containers/service/modules/volumes/volumes_module.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "base/core/encoding/codec.h"
#include "base/http/target.h"
#include "containers/service/api/asked.h"
#include "containers/service/api/names.h"

namespace drivers {

using container::VolumeEntry;
using core::Errc;
using core::Result;
using ports::Task;

namespace {

constexpr core::Time kVolumeListTimeout = std::chrono::seconds(12);
constexpr core::Time kVolumeRemoveTimeout = std::chrono::seconds(45);
constexpr core::Time kViewWait = std::chrono::seconds(2);
constexpr core::Time kViewPause = std::chrono::milliseconds(20);
constexpr std::size_t kMaxListedVolumes = 5000;  // Keeps a node's response below about a MiB.

/// Sent between nodes: fields are only ever appended. The response is a list of VolumeEntry.
struct VolumesRequest {
  core::Index applied{};  // The sender's view. The node's own must be at least as new.
  std::string name;       // Empty: all volumes.
  bool removes = false;
};

ApiJson volume_entry_json(const std::string& node, const VolumeEntry& volume) {
  return {{"name", volume.name},          {"node", node},
          {"stack", volume.stack},        {"kind", name_of(volume.kind)},
          {"in_use", volume.is_in_use()}, {"used_by", volume.used_by}};
}

/// Rejects other parameters, because a mistyped `node` would select another node's volume.
Result<std::string> selected_node(const ApiCall& call) {
  const std::string& query = call.query;
  const auto parsed = http::Query::parse(query);
  const bool is_valid = query.empty() || (parsed && query.starts_with("node=") &&
                                          query.find('&') == std::string_view::npos);
  if (!is_valid) return core::fail(Errc::invalid, "the only valid query parameter is node=NAME");
  const auto body = body_object(call.exchange.request().body);
  if (!body || !body->empty()) return core::fail(Errc::invalid, "this request takes no body");
  return parsed->first("node");
}

}  // namespace

VolumesModule::VolumesModule(ModuleContext context, ports::VolumeStore& store,
                             std::function<void()> on_removed)
    : context_(std::move(context)), store_(store), on_removed_(std::move(on_removed)) {
  context_.requests.handle(NodeRequest::volumes, [this](core::NodeId, std::string message) {
    return serve(std::move(message));
  });
}

Result<ApiTask> list_volumes(ApiCall& call) {
  TRY(std::string node, selected_node(call));
  return call.options.modules.volumes->list(std::move(node));
}

Result<ApiTask> remove_volume(ApiCall& call) {
  TRY(std::string node, selected_node(call));
  return call.options.modules.volumes->remove(call.name, std::move(node));
}

Task<Result<VolumesModule::Survey>> VolumesModule::survey(std::string node, std::string name) {
  const container::StatePtr view = context_.service.view();
  if (!node.empty() && !find_node_id(*view, node)) co_return no_such("node", node);
  const std::string message = core::encoded(VolumesRequest{view->applied, std::move(name), false});
  Survey found;
  for (const auto& [id, row] : view->nodes) {
    if (!node.empty() && row.name != node) continue;
    Result<std::string> response = core::fail(Errc::unavailable, "the node is unreachable");
    if (row.is_reachable) {
      response =
          co_await context_.requests.send(id, NodeRequest::volumes, message, kVolumeListTimeout);
    }
    auto volumes = response ? core::decoded<Entries>(*response) : tl::unexpected(response.error());
    if (volumes) {
      found.volumes[row.name] = std::move(*volumes);
    } else {
      found.errors.push_back(
          fmt::format("cannot list the volumes of node {}: {}", row.name, volumes.error().context));
    }
  }
  co_return found;
}

Task<Result<ApiJson>> VolumesModule::list(std::string node) {
  CO_TRY(Survey found, co_await survey(std::move(node), std::string()));
  ApiJson volumes = ApiJson::array();
  for (const auto& [name, entries] : found.volumes) {
    for (const VolumeEntry& entry : entries) volumes.push_back(volume_entry_json(name, entry));
    if (entries.size() < kMaxListedVolumes) continue;
    found.errors.push_back(
        fmt::format("only the first {} volumes of node {} are listed", kMaxListedVolumes, name));
  }
  co_return ApiJson{{"volumes", std::move(volumes)}, {"warnings", std::move(found.errors)}};
}

Task<Result<ApiJson>> VolumesModule::remove(std::string name, std::string node) {
  CO_TRY(const Survey found, co_await survey(node, name));
  if (!found.errors.empty()) {
    co_return core::fail(
        Errc::unavailable,
        found.errors.front() + (node.empty() ? "; select a node with --node" : ""));
  }
  std::vector<std::string> holders;
  for (const auto& [holder, entries] : found.volumes) {
    if (!entries.empty()) holders.push_back(holder);
  }
  if (holders.size() > 1) {
    co_return core::fail(Errc::conflict,
                         fmt::format("volume '{}' exists on the nodes {}; select one with --node",
                                     name, fmt::join(holders, ", ")));
  }
  const container::StatePtr view = context_.service.view();
  const auto id = holders.empty() ? std::nullopt : find_node_id(*view, holders.front());
  if (!id) {
    co_return core::fail(Errc::not_found,
                         fmt::format("volume '{}' does not exist{}; see `clouduler volume ls`",
                                     name, node.empty() ? "" : " on node " + node));
  }
  std::string message = core::encoded(VolumesRequest{view->applied, name, true});
  CO_TRY_VOID(co_await context_.requests.send(*id, NodeRequest::volumes, std::move(message),
                                              kVolumeRemoveTimeout));
  co_return ApiJson{{"removed", name}, {"node", holders.front()}};
}

Task<Result<std::string>> VolumesModule::serve(std::string message) {
  CO_TRY(const VolumesRequest request, core::decoded<VolumesRequest>(message));
  const core::Time deadline = context_.timers.now() + kViewWait;
  while (context_.service.view()->applied < request.applied && context_.timers.now() < deadline) {
    co_await context_.timers.sleep_until(context_.timers.now() + kViewPause);
  }
  CO_TRY(const std::vector<ports::StoredVolume> stored, co_await store_.list());
  std::vector<container::FoundVolume> volumes;
  volumes.reserve(stored.size());
  for (const auto& one : stored) volumes.push_back({one.name, one.labels, one.is_mounted});
  const container::StatePtr view = context_.service.view();
  const ContainerStatus status = context_.service.status();
  Entries entries = volume_inventory(*view, status.self, volumes);
  if (!request.name.empty()) {
    std::erase_if(entries, [&request](const VolumeEntry& one) { return one.name != request.name; });
  }
  if (entries.size() > kMaxListedVolumes) entries.resize(kMaxListedVolumes);
  if (!request.removes) co_return core::encoded(entries);

  if (view->applied < request.applied || !status.has_quorum) {
    co_return core::fail(Errc::unavailable,
                         "the volume's node has no quorum or an outdated view, so it cannot verify "
                         "that the volume is unused; retry later");
  }
  if (request.name.empty() || entries.empty()) co_return no_such("volume", request.name);
  CO_TRY_VOID(co_await remove_here(entries.front()));
  co_return core::encoded(entries);
}

Task<Result<void>> VolumesModule::remove_here(VolumeEntry volume) {
  if (!volume.used_by.empty()) {
    co_return core::fail(
        Errc::conflict,
        fmt::format("volume '{}' is used by {}; remove the stack or the mount first", volume.name,
                    fmt::join(volume.used_by, ", ")));
  }
  if (volume.is_mounted) {
    co_return core::fail(Errc::conflict,
                         fmt::format("volume '{}' is mounted by a container; retry when that "
                                     "container has been removed",
                                     volume.name));
  }
  CO_TRY_VOID(co_await store_.remove(volume.name));
  context_.log_line(fmt::format("removed the volume {} at an operator's request", volume.name));
  // A pointer that stays behind is empty, and is ignored without its volume.
  for (const std::string& pointer : volume.pointers) (void)co_await store_.remove(pointer);
  on_removed_();
  co_return Result<void>();
}

}  // namespace drivers
