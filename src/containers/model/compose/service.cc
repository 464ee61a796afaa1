#include "containers/model/compose/service.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>

#include "containers/model/compose/keys/keys.h"
#include "containers/model/compose/keys/service_keys.h"
#include "containers/model/compose/limits.h"
#include "containers/model/spec/placeholders.h"

namespace container::compose {
namespace {

/// An empty text is no domain, so that a variable can turn the domain off.
void read_domains(const Place& place, ServiceDraft& to) {
  std::vector<DomainRoute>& routes = to.spec.domains;
  for (const Place& item : place.kind() == Kind::list ? place.items() : std::vector{place}) {
    const std::string text = read_text(item);
    if (text.empty()) continue;
    const auto route = parse_domain_route(text);
    if (!route) {
      item.refuse(
          fmt::format("{} is not a valid DOMAIN:PORT: {}", shown(text), route.error().context));
    } else if (routes.size() == kMaxServiceDomains) {
      return item.refuse(fmt::format("a service has at most {} domains", kMaxServiceDomains));
    } else if (!std::ranges::contains(routes, route->domain, &DomainRoute::domain)) {
      routes.push_back(*route);
    } else if (!std::ranges::contains(routes, *route)) {
      item.refuse(fmt::format("{} is listed with two ports; keep one", shown(route->domain)));
    }
  }
}

constexpr Key<ServiceDraft> kOurKeys[] = {
    {"domain", read_domains},
    {"shared_writers",
     [](const Place& at, ServiceDraft& to) { to.spec.may_share_writers = read_truth(at); }},
    {"stop_delay",
     [](const Place& at, ServiceDraft& to) {
       to.spec.stop_delay_ms = read_limited_duration_ms(at, kMaxStopDelayMs);
     }},
    {"replace_unhealthy",
     [](const Place& at, ServiceDraft& to) { to.replaces_unhealthy = read_truth(at); }},
};

/// `STACK-SERVICE` in the characters that an image name may have.
std::string default_image_name(const std::string& stack, const std::string& service) {
  std::string name;
  for (const char c : stack + "-" + service) {
    if (std::isalnum(static_cast<unsigned char>(c)) != 0) {
      name += static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    } else if (!name.empty() && std::isalnum(static_cast<unsigned char>(name.back())) != 0) {
      name += c;
    }
  }
  name.resize(name.find_last_not_of("-_.") + 1);
  return name;
}

void settle_image(const Place& place, ServiceDraft& draft) {
  ServiceSpec& spec = draft.spec;
  const bool is_forced = spec.pull_policy == "build";
  if (is_forced) spec.pull_policy.clear();
  if (draft.build) {
    draft.build->has_image = !spec.image.empty();
    draft.build->is_forced = is_forced;
    if (spec.image.empty()) spec.image = default_image_name(place.reading().stack_name, spec.name);
  } else if (spec.image.empty()) {
    place.say_of_key(Severity::error, "the service has no `image`");
  } else if (is_forced) {
    place.find("pull_policy")->refuse("the service has no `build`: add it, or remove this key");
  }
}

void settle_platform(const Place& place, ServiceDraft& draft) {
  const auto platform = place.find("platform");
  if (!platform) return;
  if (!draft.build) {
    refuse_unsupported(*platform, Severity::warning,
                       "each node pulls the image for its own platform");
  } else if (platform->kind() == Kind::text && !platform->node().text.empty()) {
    draft.build->platform = platform->node().text;
  }
}

/// Applies Swarm's defaults if they are selected, and those of a job.
void settle_defaults(const Place& place, ServiceDraft& draft) {
  ServiceSpec& spec = draft.spec;
  const std::optional<bool> is_swarm = place.reading().is_swarm;
  const bool has_restart = draft.deploy_restart || place.find("restart");
  if (!has_restart && (is_swarm == true || spec.is_job)) spec.restart.when = RestartWhen::always;
  if (spec.is_job && spec.restart.when == RestartWhen::always) {
    spec.restart.when = RestartWhen::failed;
  }
  spec.replaces_unhealthy = draft.replaces_unhealthy.value_or(is_swarm == true);
  const auto uses_one = [](const auto& variable) { return has_placeholder(variable.second); };
  spec.has_placeholders = is_swarm != false && (has_placeholder(spec.hostname) ||
                                                std::ranges::any_of(spec.environment, uses_one));
}

void settle_environment(const Place& place, ServiceDraft& draft) {
  place.reading().deferred.unset_variables[draft.spec.name].assign(draft.unset.begin(),
                                                                   draft.unset.end());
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
  settle_platform(place, draft);
  settle_environment(place, draft);
  settle_targets(draft);
  settle_links(draft);
  settle_restart(place, draft);
  settle_defaults(place, draft);
  settle_replicas(place, draft);
  settle_networks(place, draft);
  return draft;
}

}  // namespace container::compose
