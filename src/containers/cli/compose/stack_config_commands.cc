#include <algorithm>
#include <filesystem>
#include <string>
#include <utility>

#include "base/cli/client/client_flags.h"
#include "base/cli/tell.h"
#include "base/core/json/json_reader.h"
#include "containers/cli/commands.h"
#include "containers/cli/compose_folder.h"
#include "containers/model/compose/project/merge.h"
#include "containers/model/compose/syntax/yaml.h"

namespace app {
namespace {

using container::compose::find_item;
using container::compose::Kind;
using container::compose::Node;

/// Replaces `env_file` and `environment` with the variables that the containers get.
void inline_environment(const container::ServiceSpec& spec, Node& service) {
  std::erase_if(service.items, [](const Node& item) {
    return item.key == "env_file" || item.key == "environment";
  });
  if (spec.environment.empty()) return;
  Node environment;
  environment.kind = Kind::map;
  environment.key = "environment";
  for (const auto& [name, value] : spec.environment) {
    environment.items.push_back(container::compose::text_node(service, name, value));
  }
  service.items.push_back(std::move(environment));
}

/// Doubles each dollar sign, so that reading the output again substitutes nothing.
void escape_dollars(Node& node) {
  std::string escaped_text;
  for (const char c : node.text) escaped_text.append(c == '$' ? 2 : 1, c);
  node.text = std::move(escaped_text);
  for (Node& item : node.items) escape_dollars(item);
}

Node printable_tree(const container::compose::ParsedStack& parsed) {
  Node root = parsed.resolved;
  std::erase_if(root.items, [](const Node& item) {
    return item.key == "version" || (item.key.starts_with("x-") && item.key != "x-clouduler");
  });
  std::vector<Node>& services = find_item(root, "services")->items;
  std::erase_if(services, [&](const Node& one) { return !parsed.spec.services.contains(one.key); });
  for (Node& service : services) inline_environment(parsed.spec.services.at(service.key), service);
  escape_dollars(root);
  return root;
}

ApiJson tree_json(const Node& node) {
  if (node.kind == Kind::null) return nullptr;
  if (node.kind == Kind::text) return node.text;
  if (node.is_scalar()) return core::json_or_null<ApiJson>(node.text);
  ApiJson json = node.kind == Kind::map ? ApiJson::object() : ApiJson::array();
  for (const Node& item : node.items) {
    if (node.kind == Kind::map) {
      // The keys are unique, and operator[] would search all earlier ones.
      json.get_ref<ApiJson::object_t&>().emplace_back(item.key, tree_json(item));
    } else {
      json.push_back(tree_json(item));
    }
  }
  return json;
}

core::Result<std::string> config_text(const Invocation& invocation) {
  TRY(const bool as_json, invocation.flags.on("json"));
  TRY(ComposeOptions options, compose_options(invocation.flags));
  options.allows_outside = true;  // Nothing is uploaded.
  std::string name = invocation.arguments.at(0);
  if (name.empty()) {
    const std::string first = options.files.empty() ? "" : options.files.front();
    name = ProjectFiles(std::filesystem::path(first).parent_path(), false)
               .directory()
               .filename()
               .string();
  }
  TRY(const ComposeProject project, load_compose_project(std::move(options), name));
  for (const auto& message : project.parsed.messages) {
    if (message.applies_to != container::compose::AppliesTo::any_network) continue;
    tell("{}", project.line_of(message));
  }
  if (project.parsed.has_errors()) {
    return core::fail(core::Errc::invalid, project.file + " has errors");
  }
  const Node tree = printable_tree(project.parsed);
  if (!as_json) return container::compose::write_yaml(tree);
  return tree_json(tree).dump(2, ' ', false, ApiJson::error_handler_t::replace) + "\n";
}

int print_config(const Invocation& invocation) {
  const std::string command = "stack config";
  const auto text = config_text(invocation);
  return text ? finish(command, print(*text)) : complain(command, text.error());
}

}  // namespace

std::vector<CommandSpec> stack_config_commands() {
  std::vector<FlagSpec> flags = compose_flags();
  flags.push_back({"json", "", "", "Print JSON instead of YAML"});
  return {{.path = "stack config",
           .summary = "Print the merged compose files with their variables substituted",
           .arguments = {"NAME?"},
           .flags = std::move(flags),
           .examples = "  # Show the result of merging two files\n"
                       "  clouduler stack config -c compose.yaml -c production.yaml\n",
           .run = print_config,
           .details =
               "The command needs no cluster. NAME is the value of COMPOSE_PROJECT_NAME, and "
               "defaults to the name of the project directory. The output includes the "
               "values of environment variables."}};
}

}  // namespace app
