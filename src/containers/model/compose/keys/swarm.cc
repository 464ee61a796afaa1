#include "containers/model/compose/keys/swarm.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <string_view>

#include "containers/model/compose/syntax/key_path.h"
#include "containers/model/spec/placeholders.h"
#include "containers/model/spec/short_list.h"

namespace container::compose {
namespace {

using Services = std::map<std::string, ReadService>;

/// Whether the file uses a key that has an effect in Swarm and none in `docker compose`.
bool is_for_swarm(const Place& root, const Services& services) {
  for (const auto& [name, service] : services) {
    for (const char* key :
         {"mode", "placement", "labels", "update_config", "rollback_config", "endpoint_mode"}) {
      if (find_path(service.place, {"deploy", key})) return true;
    }
  }
  const auto networks = root.find("networks");
  if (!networks) return false;
  const std::vector<Place> all = networks->items();
  return std::any_of(all.begin(), all.end(), [](const Place& network) {
    const auto driver = network.find("driver");
    return driver && driver->node().text == "overlay";
  });
}

/// One warning for the whole file. Services that others wait for to complete are meant to exit.
void warn_of_swarm_defaults(const Services& services) {
  constexpr std::size_t kMaxNamed = 5;
  std::set<std::string> jobs;
  for (const auto& [name, service] : services) {
    for (const Dependency& dependency : service.draft.spec.depends_on) {
      if (dependency.until == AwaitUntil::completed) jobs.insert(dependency.service);
    }
  }
  Words names;
  for (const auto& [name, service] : services) {
    const ServiceDraft& draft = service.draft;
    const bool has_setting =
        draft.deploy_restart || service.place.find("restart") || draft.spec.is_job;
    if (!has_setting && !jobs.contains(name)) names.push_back(name);
  }
  const auto has_policy = [](const auto& one) {
    return one.second.draft.deploy_restart.has_value();
  };
  // Swarm ignores `restart`, so a file that sets only that key was written for docker compose.
  if (names.empty() && std::ranges::none_of(services, has_policy)) return;
  const Place& first = (names.empty() ? services.begin()->second : services.at(names[0])).place;
  const std::string unrestarted =
      names.empty() ? ""
                    : fmt::format(", and a service without a restart setting ({}) is not restarted",
                                  short_list(names, kMaxNamed));
  first.say_of_key(
      Severity::warning,
      fmt::format("the file looks written for Swarm, but unhealthy containers are not replaced{}: "
                  "pass --swarm for Swarm's defaults, or set `x-clouduler: {{swarm: true}}` or "
                  "`false` at the top level",
                  unrestarted));
}

/// Whether the text has a template that Swarm expands, such as `{{.Task.Slot}}`.
bool has_template(std::string_view text) {
  for (std::size_t open = text.find("{{"); open != std::string_view::npos; open = text.find("{{")) {
    const std::size_t close = text.find("}}", open);
    if (close == std::string_view::npos) return false;
    const std::string_view inside = text.substr(open, close - open);
    for (const std::string_view field : {".Service.", ".Node.", ".Task."}) {
      if (inside.find(field) != std::string_view::npos) return true;
    }
    text.remove_prefix(close);
  }
  return false;
}

/// Does not print the value: an environment variable may hold a secret.
void check_template(const Place& place, std::string_view subject, std::string_view text) {
  if (!has_template(text)) return;
  const std::string warning = fmt::format(
      "{} contains a Swarm template that is used literally: only simple placeholders such as "
      "{{{{.Task.Slot}}}} in `hostname` and `environment` are expanded",
      subject);
  if (place.key().empty()) {  // An item of a list.
    place.warn(warning);
  } else {
    place.say_of_key(Severity::warning, warning);
  }
}

void check_templates(const Place& place, const ServiceDraft& draft) {
  const ServiceSpec& spec = draft.spec;
  const auto check_expandable = [&](const std::string& subject, const std::string& text) {
    if (!has_placeholder(text)) check_template(place, subject, text);
  };
  check_expandable("`hostname`", spec.hostname);
  for (const auto& [name, value] : spec.environment) {
    check_expandable("the variable " + shown(name), value);
  }
  for (std::size_t i = 0; i < spec.mounts.size(); ++i) {
    const Mount& mount = spec.mounts[i];
    check_template(draft.mount_places[i], "the mount", mount.source + mount.path + mount.target);
  }
}

}  // namespace

void warn_of_swarm_differences(const Place& root, const Services& services) {
  const std::optional<bool> is_swarm = root.reading().is_swarm;
  if (is_swarm == false || services.empty()) return;
  if (!is_swarm && is_for_swarm(root, services)) warn_of_swarm_defaults(services);
  for (const auto& [name, service] : services) check_templates(service.place, service.draft);
  for (const auto& [key, volume] : root.reading().stack.volumes) {
    const auto name = find_path(root, {"volumes", key, "name"});
    if (name) check_template(*name, "the name", volume.name);
  }
}

}  // namespace container::compose
