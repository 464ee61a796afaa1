#include "containers/model/compose/keys/configs.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "base/core/encoding/number.h"
#include "containers/model/compose/keys/keys.h"
#include "containers/model/compose/limits.h"
#include "containers/model/compose/paths.h"
#include "containers/model/compose/project/project_paths.h"
#include "containers/model/compose/service.h"
#include "containers/model/compose/travel.h"

namespace container::compose {
namespace {

constexpr std::uint64_t kHighestId = 0xFFFF'FFFE;  // The one above means nobody.
constexpr std::uint32_t kAllModes = 0777;

const char* kind_of(bool is_secret) {
  return is_secret ? "secret" : "config";
}

std::map<std::string, bool>& declared(const Place& place, bool is_secret) {
  return is_secret ? place.reading().secrets : place.reading().configs;
}

// ---- what there is -----------------------------------------------------------------------------

/// Where its text comes from.
struct Origins {
  std::optional<Place> file;
  std::optional<Place> content;
  std::optional<Place> environment;
  std::optional<Place> external;
  std::optional<Place> name;
};

constexpr Key<Origins> kConfigKeys[] = {
    {"file", [](const Place& at, Origins& to) { to.file = at; }},
    {"content", [](const Place& at, Origins& to) { to.content = at; }},
    {"environment", [](const Place& at, Origins& to) { to.environment = at; }},
    {"external", [](const Place& at, Origins& to) { to.external = at; }},
    {"name", [](const Place& at, Origins& to) { to.name = at; }},
    {"labels", nullptr, Severity::warning, ""},
    {"template_driver", nullptr, Severity::error, "templates are not expanded"},
};

constexpr Key<Origins> kSecretKeys[] = {
    {"file", [](const Place& at, Origins& to) { to.file = at; }},
    {"environment", [](const Place& at, Origins& to) { to.environment = at; }},
    {"external", [](const Place& at, Origins& to) { to.external = at; }},
    {"name", [](const Place& at, Origins& to) { to.name = at; }},
    {"content", nullptr, Severity::error,
     "anyone who can view the stack can read its compose file, so use `file` or `environment`"},
    {"labels", nullptr, Severity::warning, ""},
    {"driver", nullptr, Severity::error, ""},
    {"driver_opts", nullptr, Severity::error, ""},
    {"template_driver", nullptr, Severity::error, "templates are not expanded"},
};

std::optional<std::string> read_nearby(const Place& place, const std::string& key, bool is_secret) {
  const std::string source = read_text(place);
  if (place.kind() != Kind::text) return std::nullopt;
  const std::string path = project_path("", source);
  if (path.empty() || path.size() > kMostPath) {
    place.refuse(fmt::format("{} must be the path of a file", shown(source)));
    return std::nullopt;
  }
  const std::string name = file_upload_name(path);
  auto file = take_along(place, source, name);
  if (!is_secret) place.reading().shown_files.insert(name);
  if (!file) return std::nullopt;
  place.reading().deferred.source_files[{is_secret, key}] = {path, file->is_executable};
  return std::move(file->content);
}

/// That of a secret is not among the variables that the stack is kept with.
const std::string* find_variable(const Place& place, const std::string& name, bool is_secret) {
  Reading& reading = place.reading();
  if (!is_secret) return reading.find_variable(name);
  const auto found = reading.variables.find(name);
  if (found == reading.variables.end()) return nullptr;
  reading.secret_variables.insert(name);
  return &found->second;
}

std::optional<std::string> read_variable(const Place& place, bool is_secret) {
  const std::string name = read_text(place);
  if (place.kind() != Kind::text) return std::nullopt;
  const std::string* const value = find_variable(place, name, is_secret);
  if (value == nullptr) {
    place.refuse(fmt::format("required variable {} is not set", shown(name)));
    return std::nullopt;
  }
  return may_travel(place, value->size(), name) ? std::optional(*value) : std::nullopt;
}

std::optional<std::string> read_content(const Place& place) {
  std::string text = read_text_or_number(place);
  if (!may_travel(place, text.size(), place.path())) return std::nullopt;
  return text;
}

/// How many places its text would come from, other than the cluster.
int count_given(const Origins& origins) {
  return int{origins.file.has_value()} + origins.content.has_value() +
         origins.environment.has_value();
}

constexpr Key<std::string> kExternalKeys[] = {
    {"name", [](const Place& at, std::string& to) { to = read_text(at); }},
};

/// What the cluster calls it; empty if it is not external. `external: {name: NAME}` is how older
/// files say it.
std::string external_name(const Place& place, const Origins& origins) {
  std::string name = origins.name ? read_text(*origins.name) : "";
  if (!origins.external) return "";
  if (origins.external->kind() == Kind::map) {
    read_map(*origins.external, kExternalKeys, name);
  } else if (!read_truth(*origins.external)) {
    return "";
  }
  return name.empty() ? place.key() : name;
}

/// None: it was refused.
std::optional<std::string> text_from(const Place& place, const Origins& origins, bool is_secret) {
  if (count_given(origins) != 1) {
    place.say_of_key(
        Severity::error,
        is_secret
            ? "a secret needs exactly one of `file`, `environment` and `external`"
            : "a config needs exactly one of `file`, `content`, `environment` and `external`");
  } else if (origins.file) {
    return read_nearby(*origins.file, place.key(), is_secret);
  } else if (origins.environment) {
    return read_variable(*origins.environment, is_secret);
  } else {
    return read_content(*origins.content);
  }
  return std::nullopt;
}

void read_one(const Place& place, bool is_secret) {
  Origins origins;
  if (is_secret) {
    read_map(place, kSecretKeys, origins);
  } else {
    read_map(place, kConfigKeys, origins);
  }
  if (place.kind() != Kind::map) return;
  std::string external = external_name(place, origins);
  if (!declared(place, is_secret).at(place.key())) return;
  Reading& reading = place.reading();
  if (!external.empty()) {
    if (count_given(origins) != 0) {
      place.say_of_key(Severity::error,
                       "`external` cannot be combined with `file`, `content` or `environment`: the "
                       "cluster already stores the content");
    }
    (is_secret ? reading.stack.secrets[place.key()].external
               : reading.stack.configs[place.key()].external) = std::move(external);
    return;
  }
  auto text = text_from(place, origins, is_secret);
  if (!text) return;
  if (is_secret) {
    reading.stack.secrets[place.key()];  // Sealed by whoever has the key.
    reading.secret_texts[place.key()] = std::move(*text);
  } else {
    reading.stack.configs[place.key()].content = std::move(*text);
  }
}

/// Whether the stack is kept with the variable as it is: a ${...} asked for it, or an env_file has
/// brought it.
bool is_open(const Reading& reading, const std::string& name) {
  const auto asked = reading.asked.find(name);
  if (asked != reading.asked.end() && asked->second) return true;
  const auto& services = reading.stack.services;
  return std::any_of(services.begin(), services.end(), [&](const auto& service) {
    const auto found = service.second.environment.find(name);
    return found != service.second.environment.end() && found->second == reading.variables.at(name);
  });
}

void warn_of_open_secrets(const Place& root) {
  for (const std::string& name : root.reading().secret_variables) {
    if (!is_open(root.reading(), name)) continue;
    root.find("secrets")->say_of_key(Severity::warning,
                                     fmt::format("variable {} is also used outside `secrets`, so "
                                                 "its value is stored unencrypted with the stack",
                                                 name));
  }
}

// ---- what services use of it -------------------------------------------------------------------

std::uint32_t read_id(const Place& place) {
  return static_cast<std::uint32_t>(read_count(place, kHighestId));
}

constexpr Key<FileUse> kUseKeys[] = {
    {"source", [](const Place& at, FileUse& to) { to.source = read_text(at); }},
    {"target", [](const Place& at, FileUse& to) { to.target = read_text(at); }},
    {"uid", [](const Place& at, FileUse& to) { to.uid = read_id(at); }},
    {"gid", [](const Place& at, FileUse& to) { to.gid = read_id(at); }},
    {"mode", [](const Place& at, FileUse& to) { to.mode = read_mode(at, kAllModes); }},
};

void add_use(const Place& place, FileUse use, ServiceDraft& service) {
  std::map<std::string, bool>& all = declared(place, use.is_secret);
  const auto found = all.find(use.source);
  if (found == all.end()) {
    const char* const kind = kind_of(use.is_secret);
    place.refuse(fmt::format("{} {} is not defined under the top-level `{}s` key", kind,
                             shown(use.source), kind));
    return;
  }
  found->second = true;
  const std::string wanted = use.target.empty() ? use.source : use.target;
  const bool is_beside = use.is_secret && !wanted.starts_with('/');
  const auto target = normalised(is_beside ? "/run/secrets/" + wanted : wanted);
  if (!target || target->empty()) {
    place.refuse(fmt::format("{} must be a path in the container", shown(use.target)));
    return;
  }
  use.target = "/" + *target;
  if (place.find("uid") || place.find("gid") || place.find("mode")) {
    place.reading().deferred.uses_with_permissions.emplace(service.spec.name, use.target);
  }
  service.targets.push_back(
      {use.is_secret ? MountList::secrets : MountList::configs, service.spec.files.size(), place});
  service.spec.files.push_back(std::move(use));
}

}  // namespace

/// `"0440"` is octal, and so is a number that begins with 0.
std::uint32_t read_mode(const Place& place, std::uint32_t max_mode) {
  constexpr std::string_view kMode = "must be an octal file mode such as 0440";
  const Node& node = place.node();
  const bool is_number = node.kind == Kind::integer;
  const auto read = core::parse_number<std::uint32_t>(node.text, is_number ? 10 : 8);
  const std::uint32_t mode = read.value_or(0);
  if ((!is_number && node.kind != Kind::text) || !read || mode > max_mode) {
    place.refuse(
        fmt::format("{}, not {}", kMode, shown(node.written.empty() ? node.text : node.written)));
    return 0;
  }
  if (is_number && node.written.empty() && mode != 0) {
    place.warn(fmt::format(
        "{} is read as a decimal number, which is mode {:04o}: add a leading 0 for an octal mode",
        mode, mode));
  }
  return mode;
}

void declare_configs(const Place& root) {
  for (const bool is_secret : {false, true}) {
    const auto place = root.find(is_secret ? "secrets" : "configs");
    if (!place) continue;
    for (const Place& one : place->items()) declared(root, is_secret).emplace(one.key(), false);
  }
}

void read_configs(const Place& root) {
  for (const bool is_secret : {false, true}) {
    const auto place = root.find(is_secret ? "secrets" : "configs");
    if (!place || !check_map(*place)) continue;
    for (const Place& one : place->items()) read_one(one, is_secret);
  }
  warn_of_open_secrets(root);
}

void read_file_uses(const Place& place, ServiceDraft& service, bool is_secret) {
  if (place.kind() != Kind::list) {
    place.refuse(fmt::format("must be a list, with a dash before each {}", kind_of(is_secret)));
  }
  for (const Place& item : place.items()) {
    FileUse use;
    use.is_secret = is_secret;
    if (item.kind() == Kind::map) {
      read_map(item, kUseKeys, use);
    } else {
      use.source = read_text(item);
      if (item.kind() != Kind::text) continue;
    }
    add_use(item, std::move(use), service);
  }
}

}  // namespace container::compose
