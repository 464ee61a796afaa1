#include "containers/model/compose/service.h"

#include <fmt/format.h>

#include <algorithm>

#include "containers/model/compose/keys/keys.h"
#include "containers/model/compose/keys/service_keys.h"

namespace container::compose {
namespace {

constexpr Key<ServiceDraft> kOurKeys[] = {
    {"shared_writers",
     [](const Place& at, ServiceDraft& to) { to.spec.may_share_writers = read_truth(at); }},
};

void settle_image(const Place& place, const ServiceDraft& draft) {
  const std::string& image = draft.spec.image;
  if (draft.has_build && image.empty()) {
    place.find("build")->say_of_key(Severity::error,
                                    "building images is not supported: build the image, push it to "
                                    "a registry that the nodes can reach, and set `image`");
  } else if (draft.has_build) {
    place.find("build")->say_of_key(
        Severity::warning,
        fmt::format("this key is ignored: the nodes pull the image {} instead of building it",
                    image));
  } else if (image.empty()) {
    place.say_of_key(Severity::error, "the service has no `image`");
  }
}

void settle_environment(ServiceDraft& draft) {
  for (const std::string& name : draft.unset) draft.file_environment.erase(name);
  draft.spec.environment.merge(draft.file_environment);
}

void settle_links(ServiceDraft& draft) {
  for (const auto& [name, place] : draft.links) {
    if (!draft.awaited.emplace(name, place).second) continue;
    draft.spec.depends_on.push_back({.service = name});
  }
}

void settle_restart(const Place& place, ServiceDraft& draft) {
  if (!draft.deploy_restart) return;
  const auto restart = place.find("restart");
  if (restart && draft.spec.restart.when != draft.deploy_restart->when) {
    restart->warn("this key is ignored: deploy.restart_policy overrides it");
  } else if (const std::uint32_t attempts = draft.spec.restart.most_attempts;
             restart && attempts != 0 && attempts != draft.deploy_restart->most_attempts) {
    restart->warn(fmt::format(
        "the limit of {} attempts is ignored: set deploy.restart_policy.max_attempts", attempts));
  }
  draft.spec.restart = *draft.deploy_restart;
}

void settle_replicas(const Place& place, ServiceDraft& draft) {
  ServiceSpec& spec = draft.spec;
  spec.replicas = static_cast<std::uint32_t>(draft.replicas.value_or(1));
  if (spec.replicas > 1 && !spec.is_global && !spec.container_name.empty()) {
    place.find("container_name")
        ->refuse(fmt::format("{} replicas cannot share one container name: remove `container_name`",
                             spec.replicas));
  }
}

/// Who names no network is in the stack's own.
void settle_networks(const Place& place, ServiceDraft& draft) {
  ServiceSpec& spec = draft.spec;
  if (!spec.network_mode.empty()) {
    if (!spec.networks.empty()) {
      place.find("network_mode")
          ->refuse("`network_mode` and `networks` cannot be used together: remove one of them");
    }
    return;
  }
  if (spec.networks.empty()) spec.networks.push_back({.network = "default", .aliases = {}});
  const auto is_default = [](const NetworkUse& use) { return use.network == "default"; };
  if (std::any_of(spec.networks.begin(), spec.networks.end(), is_default)) {
    place.reading().stack.networks.try_emplace("default");
  }
}

}  // namespace

ServiceDraft read_service(const Place& place) {
  ServiceDraft draft;
  draft.spec.name = place.key();
  read_service_keys(place, draft);
  if (place.kind() != Kind::map) return draft;
  if (const auto ours = place.find("x-clouduler")) read_map(*ours, kOurKeys, draft);
  settle_image(place, draft);
  settle_environment(draft);
  settle_links(draft);
  settle_restart(place, draft);
  settle_replicas(place, draft);
  settle_networks(place, draft);
  return draft;
}

}  // namespace container::compose
