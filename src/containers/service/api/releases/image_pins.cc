#include "containers/service/api/releases/image_pins.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/this_coro.hpp>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "containers/model/spec/parts.h"
#include "containers/model/state/features.h"
#include "containers/service/api/names.h"
#include "containers/service/task_group.h"

namespace drivers {
namespace {

using container::ServiceSpec;
using container::StackSpec;
using container::Words;
using ports::Task;

bool needs_pin(const ServiceSpec& service) {
  return !is_pinned_image(service) && service.pull_policy != "never";
}

/// The deployed service, if it names the same image.
const ServiceSpec* find_same_name(const StackSpec& deployed, const ServiceSpec& service) {
  const auto found = deployed.services.find(service.name);
  const bool is_same = found != deployed.services.end() && found->second.image == service.image;
  return is_same ? &found->second : nullptr;
}

std::string unresolved_warning(const ServiceSpec& service, const std::string& error) {
  return fmt::format("warning: service {}: cannot resolve image {} in its registry ({}); {}",
                     service.name, service.image, error,
                     service.digest.empty()
                         ? std::string("each node uses the image that it has or can pull")
                         : "keeping the previously deployed " + service.digest);
}

Task<void> pin_digests(ContainerService& service, const StackSpec& deployed, DeployRequest& draft) {
  const ports::asio::any_io_executor executor = co_await ports::asio::this_coro::executor;
  std::map<std::string, core::Result<std::string>> digests;  // By the image's name.
  for (const auto& [name, one] : draft.command.spec.services) {
    if (needs_pin(one)) digests[one.image];
  }
  TaskGroup<std::string, core::Result<std::string>> lookups(executor);
  for (const auto& [image, digest] : digests) lookups.start(image, service.digest(image));
  const auto found = co_await lookups.results();
  for (const auto& [image, digest] : found) digests[image] = digest;

  for (auto& [name, one] : draft.command.spec.services) {
    if (!needs_pin(one)) continue;
    const auto& digest = digests.at(one.image);
    one.digest = digest.value_or("");
    if (!one.digest.empty()) continue;
    if (const ServiceSpec* before = find_same_name(deployed, one)) one.digest = before->digest;
    draft.warnings.push_back(unresolved_warning(one, digest ? "" : digest.error().context));
  }
}

/// Whether the service uses each node's local image of the same name before and after the deploy.
bool keeps_local_name(const StackSpec& deployed, const StackSpec& spec, const std::string& name) {
  const auto found = spec.services.find(name);
  if (found == spec.services.end() || is_pinned_image(found->second)) return false;
  const ServiceSpec* before = find_same_name(deployed, found->second);
  return before != nullptr && !is_pinned_image(*before);
}

/// Warns of each service in `retagged` that also runs on a node whose image has not changed.
void warn_of_mixed_images(const container::State& state,
                          const TaskGroup<core::NodeId, core::Result<Words>>::Results& responses,
                          const std::set<std::string>& retagged, DeployRequest& draft) {
  const std::string& stack = draft.command.name;
  for (const std::string& name : retagged) {
    std::set<std::string> behind;
    for (auto at = state.instances.lower_bound({stack, name, 0});
         at != state.instances.upper_bound({stack, name, ~std::uint64_t{0}}); ++at) {
      const auto response = std::ranges::find_if(
          responses, [at](const auto& one) { return one.first == at->second.node; });
      if (response != responses.end() && response->second &&
          std::ranges::count(*response->second, name) == 0) {
        behind.insert(node_name(state, at->second.node));
      }
    }
    if (behind.empty()) continue;
    draft.warnings.push_back(fmt::format(
        "warning: service {}: image {} has not changed on node {}, so the replicas may run "
        "different images; to use one image on all nodes, deploy with --send-images",
        name, draft.command.spec.services.at(name).image, fmt::join(behind, ", ")));
  }
}

/// The services with a container whose image has lost its name to another local image.
Task<std::set<std::string>> find_retagged(ContainerService& service, const StackSpec& deployed,
                                          DeployRequest& draft) {
  const ports::asio::any_io_executor executor = co_await ports::asio::this_coro::executor;
  const container::StatePtr view = service.view();
  const std::string& stack = draft.command.name;
  std::set<core::NodeId> nodes;
  for (const auto& [key, row] : stack_instances(*view, stack)) {
    const auto node = view->nodes.find(row.node);
    if (node == view->nodes.end() || !node->second.is_reachable) continue;
    // An earlier release does not know the request.
    if (node->second.facts.newest_format < container::feature::kComposeParity.level) continue;
    if (keeps_local_name(deployed, draft.command.spec, key.service)) nodes.insert(node->first);
  }
  TaskGroup<core::NodeId, core::Result<Words>> checks(executor);
  for (const core::NodeId node : nodes) checks.start(node, service.retagged_services(node, stack));
  const auto responses = co_await checks.results();
  std::set<std::string> retagged;
  for (const auto& [node, names] : responses) {
    for (const std::string& name : names.value_or(Words())) {
      if (keeps_local_name(deployed, draft.command.spec, name)) retagged.insert(name);
    }
    if (names) continue;
    draft.warnings.push_back(
        fmt::format("warning: cannot check whether node {} has newer local images ({}); to replace "
                    "a service's containers, run `clouduler service restart`",
                    node_name(*view, node), names.error().context));
  }
  warn_of_mixed_images(*view, responses, retagged, draft);
  co_return retagged;
}

}  // namespace

Task<DeployRequest> resolve_images(ContainerService& service, DeployRequest draft, Words skipped) {
  container::DeployStack& command = draft.command;
  const container::StatePtr view = service.view();
  if (!view->cluster.supports(container::feature::kImagePins)) {
    if (command.inputs) command.variables = std::move(command.inputs->variables);
    command.inputs.reset();
    co_return draft;
  }
  const auto row = view->stacks.find(command.name);
  const StackSpec deployed = row == view->stacks.end() ? StackSpec() : row->second.spec;
  for (auto& [name, one] : command.spec.services) {
    if (const ServiceSpec* before = find_same_name(deployed, one)) {
      one.image_revision = before->image_revision;
    }
  }
  StackSpec kept;
  for (const std::string& name : skipped) kept.services.insert(command.spec.services.extract(name));
  for (auto& [name, one] : kept.services) {
    const ServiceSpec* before = find_same_name(deployed, one);
    if (before != nullptr && needs_pin(one)) one.digest = before->digest;
  }
  co_await pin_digests(service, deployed, draft);
  const std::set<std::string> retagged = co_await find_retagged(service, deployed, draft);
  for (const std::string& name : retagged) {
    ServiceSpec& one = command.spec.services.at(name);
    if (view->cluster.supports(container::feature::kComposeParity)) {
      one.image_revision += 1;
      continue;
    }
    draft.warnings.push_back(fmt::format(
        "warning: service {0}: {1} is now another local image, which a deploy notices only after "
        "`clouduler node finalize-upgrade`; to use it, run `clouduler service restart {2}.{0}`",
        name, one.image, command.name));
  }
  command.spec.services.merge(kept.services);
  co_return draft;
}

Words lost_image_warnings(const StackSpec& deployed, const StackSpec& spec) {
  Words warnings;
  for (const auto& [name, one] : spec.services) {
    if (!keeps_local_name(deployed, spec, name)) continue;
    if (one.image_revision == deployed.services.at(name).image_revision) continue;
    warnings.push_back(fmt::format(
        "warning: service {}: the name {} was given to another local image after that version, and "
        "the rollback uses the image that has the name now; to make images part of a version, "
        "deploy with --send-images",
        name, one.image));
  }
  return warnings;
}

}  // namespace drivers
