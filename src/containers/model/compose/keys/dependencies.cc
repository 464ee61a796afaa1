#include <fmt/format.h>

#include "containers/model/compose/keys/keys.h"
#include "containers/model/compose/service.h"

namespace container::compose {
namespace {

void read_condition(const Place& place, Dependency& dependency) {
  const std::string condition = read_text(place);
  if (condition == "service_healthy") {
    dependency.until = AwaitUntil::healthy;
  } else if (condition == "service_completed_successfully") {
    dependency.until = AwaitUntil::completed;
  } else if (condition != "service_started") {
    place.refuse(
        fmt::format("{} must be service_started, service_healthy or "
                    "service_completed_successfully",
                    shown(condition)));
  }
}

constexpr Key<Dependency> kDependencyKeys[] = {
    {"condition", read_condition},
    {"required", [](const Place& at, Dependency& to) { to.is_required = read_truth(at); }},
    {"restart", [](const Place& at, Dependency& to) { to.restarts = read_truth(at); }},
};

/// Said twice, the first counts.
void add_dependency(const Place& place, Dependency dependency, ServiceDraft& service) {
  if (!service.awaited.emplace(dependency.service, place).second) return;
  service.spec.depends_on.push_back(std::move(dependency));
}

}  // namespace

void read_dependencies(const Place& place, ServiceDraft& service) {
  if (place.kind() == Kind::map) {
    for (const Place& item : place.items()) {
      Dependency dependency{.service = item.key()};
      read_map(item, kDependencyKeys, dependency);
      add_dependency(item, std::move(dependency), service);
    }
    return;
  }
  if (place.kind() != Kind::list) place.refuse("must be a list or a map of services");
  for (const Place& item : place.items()) {
    add_dependency(item, {.service = read_text(item)}, service);
  }
}

/// A link is a dependency, and its alias becomes a network alias of the linked service.
void read_links(const Place& place, ServiceDraft& service) {
  if (place.kind() != Kind::list) place.refuse("must be a list");
  for (const Place& item : place.items()) {
    const std::string link = read_text(item);
    const std::string name = link.substr(0, link.find(':'));
    const std::string alias = name == link ? name : link.substr(name.size() + 1);
    if (alias.empty() || alias.find(':') != std::string::npos) {
      item.refuse(fmt::format("{} must be SERVICE or SERVICE:ALIAS", shown(link)));
    } else if (alias != name) {
      service.link_aliases.emplace_back(name, alias);
    }
    service.links.emplace(name, item);
  }
}

}  // namespace container::compose
