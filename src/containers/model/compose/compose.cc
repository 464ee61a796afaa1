#include "containers/model/compose/compose.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <utility>

#include "base/core/nearest.h"
#include "containers/model/compose/keys/configs.h"
#include "containers/model/compose/keys/exceptions.h"
#include "containers/model/compose/keys/keys.h"
#include "containers/model/compose/keys/networks.h"
#include "containers/model/compose/keys/no_effect.h"
#include "containers/model/compose/keys/relative_binds.h"
#include "containers/model/compose/keys/shared_network.h"
#include "containers/model/compose/keys/swarm.h"
#include "containers/model/compose/keys/volumes.h"
#include "containers/model/compose/keys/volumes_from.h"
#include "containers/model/compose/limits.h"
#include "containers/model/compose/project/loader.h"
#include "containers/model/compose/rules.h"
#include "containers/model/compose/service.h"
#include "containers/model/compose/syntax/plain_text.h"
#include "containers/model/compose/syntax/yaml.h"
#include "containers/model/state/names.h"

namespace container::compose {
namespace {

/// Read by read_stack() in the order in which they need each other, not in that of the file.
void read_later(const Place&, Reading&) {}

constexpr Key<Reading> kStackKeys[] = {
    {"services", read_later},
    {"networks", read_later},
    {"volumes", read_later},
    {"configs", read_later},
    {"secrets", read_later},
    {"name", nullptr, Severity::warning, "the stack gets its name from the deploy command"},
    {"version", nullptr, Severity::warning, "the Compose specification no longer uses versions"},
    {"models", nullptr, Severity::error, ""},
};

/// Other keys are only warnings, because earlier releases ignored the whole section.
void read_stack_options(const Place& root) {
  Reading& reading = root.reading();
  if (const auto options = root.find("x-clouduler")) {
    if (options->kind() != Kind::map) {
      options->say_of_key(Severity::warning, "this key is ignored: it must be a map");
    }
    for (const Place& option : options->items()) {
      if (option.key() == "swarm") {
        reading.is_swarm = read_truth(option);
      } else if (option.key() == "compose_defaults") {
        reading.compose_defaults = read_truth(option);
      } else if (option.key() == "failover_defaults") {
        reading.failover_defaults = read_truth(option);
      } else {
        const std::string_view meant =
            core::nearest(option.key(), {"swarm", "compose_defaults", "failover_defaults"});
        const std::string hint = meant.empty() ? "" : fmt::format(", or did you mean `{}`?", meant);
        option.say_of_key(Severity::warning, "this key is ignored: move it under a service" + hint);
      }
    }
  }
  if (reading.settings.is_swarm == true) reading.is_swarm = true;
}

/// Whether one of its profiles was chosen; who has none always runs.
bool is_chosen(const Place& service, const std::string& chosen) {
  const auto profiles = service.find("profiles");
  if (!profiles || profiles->node().items.empty()) return true;
  const std::string list = "," + chosen + ",";
  const Words names = read_words(*profiles);
  return list == ",*," || std::any_of(names.begin(), names.end(), [&](const std::string& name) {
           return list.find("," + name + ",") != std::string::npos;
         });
}

void read_services(const Place& root, const Place& place) {
  if (!check_map(place)) return;
  Reading& reading = place.reading();
  const std::string* const variable = reading.find_variable("COMPOSE_PROFILES");
  const std::string chosen = variable == nullptr ? "" : *variable;
  std::map<std::string, ReadService> services;
  std::map<std::string, Place> left_out;
  for (const Place& service : place.items()) {
    const auto name = service.find("container_name");
    if (name) reading.container_services.emplace(name->node().text, service.key());
  }
  for (const Place& service : place.items()) {
    if (!is_service_name(service.key())) {
      service.say_of_key(Severity::error,
                         "invalid service name: use at most 63 letters, digits, dots, underscores "
                         "and dashes, and start with a letter or digit");
    }
    if (is_chosen(service, chosen)) {
      services.emplace(service.key(), ReadService{service, read_service(service)});
    } else {
      left_out.emplace(service.key(), service);
      reading.disabled_services[service.key()] = service.find("profiles")->node().items[0].text;
    }
  }
  if (services.empty())
    place.refuse(
        "no service to run: define a service, or enable its profile with COMPOSE_PROFILES");
  expand_volumes_from(services);
  settle_relative_binds(services);
  add_link_aliases(services);
  check_shared_namespaces(services);
  check_services(services, left_out);
  warn_of_keys_without_effect(root, services);
  warn_of_swarm_differences(root, services);
  warn_of_exceptions(services);
  for (auto& [name, service] : services) {
    if (service.draft.build) reading.builds.emplace(name, std::move(*service.draft.build));
    reading.stack.services.emplace(name, std::move(service.draft.spec));
  }
}

/// Networks and volumes that no service uses are not made.
void leave_out_unused(StackSpec& stack) {
  std::set<std::string> networks;
  std::set<std::string> volumes;
  for (const auto& [name, service] : stack.services) {
    for (const NetworkUse& use : service.networks) networks.insert(use.network);
    for (const Mount& mount : service.mounts) {
      if (mount.kind == MountKind::volume) volumes.insert(mount.source);
    }
  }
  std::erase_if(stack.networks, [&](const auto& one) { return !networks.contains(one.first); });
  std::erase_if(stack.volumes, [&](const auto& one) { return !volumes.contains(one.first); });
}

void read_stack(const Place& root) {
  const auto services = root.find("services");
  if (!services) {
    const bool is_old = std::any_of(root.node().items.begin(), root.node().items.end(),
                                    [](const Node& item) { return item.kind == Kind::map; });
    root.refuse(is_old ? "the top-level `services` key is missing: define all services under it"
                       : "not a compose file: the top-level `services` key is missing");
    return;
  }
  read_map(root, kStackKeys, root.reading());
  read_stack_options(root);
  if (const auto networks = root.find("networks")) read_networks(*networks);
  if (const auto volumes = root.find("volumes")) read_volumes(*volumes);
  declare_configs(root);
  read_services(root, *services);
  read_configs(root);
  leave_out_unused(root.reading().stack);
}

/// Bounds the work for files that many services refer to, even if they expand to nothing.
constexpr std::size_t kMaxReadBytes = 64 << 20;

Files with_read_limit(const Files& files) {
  return [&files,
          bytes = std::size_t{0}](const std::string& name) mutable -> core::Result<NearbyFile> {
    if (bytes > kMaxReadBytes) {
      return core::fail(core::Errc::limit,
                        fmt::format("the stack's files exceed {} MiB, counting each reference to a "
                                    "file; shorten them or split the stack",
                                    kMaxReadBytes >> 20));
    }
    auto file = files(name);
    if (file) bytes += file->content.size();
    return file;
  };
}

ParsedStack conclude(Reading reading) {
  ParsedStack parsed;
  parsed.spec = std::move(reading.stack);
  for (const auto& [name, is_there] : reading.asked) {
    if (is_there) {
      parsed.variables[name] = reading.variables.at(name);
    } else {
      parsed.unset_variables.insert(name);
    }
  }
  copy_parser_settings(reading.variables, parsed.variables);
  for (const std::string& name : reading.secret_variables) {
    parsed.secret_variables[name] = reading.variables.at(name);
  }
  parsed.deferred = std::move(reading.deferred);
  parsed.builds = std::move(reading.builds);
  parsed.compose_defaults = reading.compose_defaults;
  parsed.failover_defaults = reading.failover_defaults;
  parsed.is_swarm = reading.is_swarm == true;
  parsed.disabled_services = std::move(reading.disabled_services);
  parsed.volume_options = std::move(reading.volume_options);
  parsed.secrets = std::move(reading.secret_texts);
  parsed.shown_files = std::move(reading.shown_files);
  parsed.messages = std::move(reading.messages);
  std::stable_sort(parsed.messages.begin(), parsed.messages.end(),
                   [](const Message& one, const Message& other) {
                     return std::tie(one.file, one.line, one.column) <
                            std::tie(other.file, other.line, other.column);
                   });
  return parsed;
}

}  // namespace

bool ParsedStack::has_errors() const {
  return std::any_of(messages.begin(), messages.end(),
                     [](const Message& one) { return one.severity == Severity::error; });
}

ParsedStack parse_compose(std::string_view text, const Texts& variables, const Files& files,
                          const std::string& stack_name) {
  Reading reading;
  reading.files = with_read_limit(files);
  reading.variables = variables;
  reading.settings = decode_settings(variables);
  bool is_project_default = false;
  reading.stack_name = stack_name;
  auto tree = read_yaml(text);
  if (tree) {
    load_env_files(reading);
    // As in compose, `.env` itself cannot refer to the default.
    is_project_default =
        !stack_name.empty() && reading.variables.try_emplace(kProjectVariable, stack_name).second;
    if (load_project(*tree, reading)) read_stack(Place(*tree, reading));
  } else {
    reading.say(tree.error());
  }
  if (reading.errors > 0) {
    if (auto cause = find_no_break_space(text)) reading.say(std::move(*cause));
  }
  ParsedStack parsed = conclude(std::move(reading));
  parsed.is_project_default = is_project_default;
  if (tree) parsed.resolved = std::move(*tree);
  return parsed;
}

}  // namespace container::compose
