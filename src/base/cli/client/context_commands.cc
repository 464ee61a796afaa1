#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <nlohmann/json.hpp>

#include "base/cli/client/admin_table.h"
#include "base/cli/client/client_flags.h"
#include "base/cli/client/contexts.h"
#include "base/cli/printable.h"

namespace app {
namespace {

/// The body of a context command, which returns the text to print.
using ContextWork = core::Result<std::string>(const Invocation&);

std::function<int(const Invocation&)> prints_context(ContextWork* work) {
  return [work](const Invocation& invocation) {
    const auto text = work(invocation);
    if (!text) return complain(invocation.command, text.error());
    return finish(invocation.command, print(printable(*text)));
  };
}

/// The value to save for a flag. Empty: none.
core::Result<std::string> context_value(const Flags& flags, const ContextField& field) {
  const std::string& text = flags.text(field.name);
  if (text.empty()) return text;
  if (field.kind == ContextField::Kind::toggle) {
    TRY(const bool is_on, flags.on(field.name));
    return is_on ? "true" : "";
  }
  if (field.kind == ContextField::Kind::address) {
    const auto addresses = canonical_addresses(field.flag, text);
    if (!addresses) return flags.refuse(field.name, addresses.error().context);
    return fmt::to_string(fmt::join(*addresses, ","));
  }
  std::error_code error;
  if (!std::filesystem::is_regular_file(text, error)) {
    return flags.refuse(field.name, "must be an existing file, because only its path is saved");
  }
  return std::filesystem::absolute(text, error).string();
}

core::Result<void> set_context_values(const Flags& flags, SavedContext& context) {
  bool has_address = false;
  for (const ContextField& field : kContextFields) {
    if (flags.is_set(field.name)) {
      TRY(context[field.name], context_value(flags, field));
      if (context[field.name].empty()) context.erase(field.name);
    }
    has_address |= field.kind == ContextField::Kind::address && context.contains(field.name);
  }
  if (has_address) return {};
  return core::fail(core::Errc::invalid,
                    "a context needs --api, --endpoint, --admin-endpoint or --kafka-endpoint");
}

core::Result<std::string> create_context(const Invocation& invocation) {
  const std::string& name = invocation.arguments.at(0);
  TRY_VOID(check_context_name(name));
  TRY_VOID(change_contexts([&](SavedContexts& saved) -> core::Result<void> {
    if (!saved.contexts.contains(name)) {
      return set_context_values(invocation.flags, saved.contexts[name]);
    }
    return core::fail(core::Errc::conflict, fmt::format("context {} already exists", name),
                      "change it with `clouduler context update`");
  }));
  return fmt::format("saved context {0}; select it with `clouduler context use {0}`\n", name);
}

core::Result<std::string> update_context(const Invocation& invocation) {
  const std::string& name = invocation.arguments.at(0);
  TRY_VOID(change_contexts([&](SavedContexts& saved) -> core::Result<void> {
    TRY_VOID(require_context(saved, name));
    return set_context_values(invocation.flags, saved.contexts.at(name));
  }));
  return fmt::format("updated context {}\n", name);
}

core::Result<std::string> use_context(const Invocation& invocation) {
  const std::string& name = invocation.arguments.at(0);
  TRY_VOID(change_contexts([&](SavedContexts& saved) {
    saved.current = name == kNoContext ? "" : name;
    return name == kNoContext ? core::Result<void>() : require_context(saved, name);
  }));
  std::string done =
      name == kNoContext ? "no context is selected\n" : fmt::format("selected context {}\n", name);
  const std::string variable = process_variable(env_name("context")).value_or(name);
  if (variable == name) return done;
  return fmt::format("{}note: CLOUDULER_CONTEXT={} overrides this selection\n", done, variable);
}

core::Result<std::string> remove_context(const Invocation& invocation) {
  const std::string& name = invocation.arguments.at(0);
  bool was_selected = false;
  TRY_VOID(change_contexts([&](SavedContexts& saved) -> core::Result<void> {
    TRY_VOID(require_context(saved, name));
    saved.contexts.erase(name);
    was_selected = saved.current == name;
    if (was_selected) saved.current.clear();
    return {};
  }));
  return fmt::format("removed context {}{}\n", name, was_selected ? "; none is selected now" : "");
}

nlohmann::ordered_json context_json(const SavedContexts& saved, const std::string& name) {
  nlohmann::ordered_json json{{"name", name},
                              {"selected", name == selected_context(saved, process_variable)}};
  const SavedContext& context = saved.contexts.at(name);
  for (const ContextField& field : kContextFields) {
    std::string key = field.name;
    std::ranges::replace(key, '-', '_');
    if (field.kind == ContextField::Kind::toggle) {
      json[key] = context.contains(field.name);
    } else {
      json[key] = nullptr;
      if (context.contains(field.name)) json[key] = context.at(field.name);
    }
  }
  return json;
}

core::Result<std::string> list_contexts(const Invocation& invocation) {
  TRY(const bool is_json, invocation.flags.on("json"));
  TRY(const SavedContexts saved, load_contexts(process_variable));
  auto rows = nlohmann::ordered_json::array();
  for (const auto& entry : saved.contexts) rows.push_back(context_json(saved, entry.first));
  if (is_json) return nlohmann::ordered_json{{"contexts", rows}}.dump(2) + "\n";
  return table_of(rows, {"name", "selected", "api", "endpoint"});
}

core::Result<std::string> inspect_context(const Invocation& invocation) {
  TRY(const bool is_json, invocation.flags.on("json"));
  TRY(const SavedContexts saved, load_contexts(process_variable));
  std::string name = invocation.arguments.at(0);
  if (name.empty()) name = selected_context(saved, process_variable);
  if (name.empty()) return core::fail(core::Errc::not_found, "no context is selected");
  TRY_VOID(require_context(saved, name));
  const nlohmann::ordered_json json = context_json(saved, name);
  return is_json ? json.dump(2) + "\n" : admin_table(json);
}

std::vector<FlagSpec> context_value_flags() {
  std::vector<FlagSpec> flags;
  for (const ContextField& field : kContextFields) {
    const char* value = field.kind == ContextField::Kind::file ? "FILE" : "ADDRESSES";
    if (field.kind == ContextField::Kind::toggle) value = "";
    flags.push_back(without_variable({field.name, value, "", field.help}));
  }
  return flags;
}

}  // namespace

std::vector<CommandSpec> context_commands() {
  const FlagSpec json{"json", "", "", "Print the result as JSON, for scripts"};
  return {{.path = "context create",
           .summary = "Save the addresses, CAs and token files of a cluster under a name",
           .arguments = {"NAME"},
           .flags = context_value_flags(),
           .examples = "  # Reach a container cluster through SSH\n"
                       "  clouduler context create prod --api ssh://root@a,ssh://root@b\n",
           .run = prints_context(create_context),
           .details = "The context applies only after `context use`, or with --context. Its CA and "
                      "its token are used only for its own addresses."},
          {.path = "context update",
           .summary = "Change values of a context",
           .arguments = {"NAME"},
           .flags = context_value_flags(),
           .examples = "  # Replace the addresses, and remove the token file\n"
                       "  clouduler context update prod --api ssh://root@b --api-token-file ''\n",
           .run = prints_context(update_context),
           .details = "Values without a flag stay as they are. An empty value is removed."},
          {.path = "context use",
           .summary = "Select the context for later commands, or none",
           .arguments = {"NAME"},
           .flags = {},
           .examples = "  # Send commands to the cluster prod\n"
                       "  clouduler context use prod\n"
                       "  # Send commands to this machine again\n"
                       "  clouduler context use none\n",
           .run = prints_context(use_context)},
          {.path = "context ls",
           .summary = "List the saved contexts",
           .arguments = {},
           .flags = {json},
           .examples = "  # Show which context is selected\n"
                       "  clouduler context ls\n",
           .run = prints_context(list_contexts)},
          {.path = "context inspect",
           .summary = "Show all values of a context, by default of the selected one",
           .arguments = {"NAME?"},
           .flags = {json},
           .examples = "  # Show the selected context\n"
                       "  clouduler context inspect\n",
           .run = prints_context(inspect_context)},
          {.path = "context rm",
           .summary = "Remove a saved context, without changing its cluster or its files",
           .arguments = {"NAME"},
           .flags = {},
           .examples = "  # Remove the context prod\n"
                       "  clouduler context rm prod\n",
           .run = prints_context(remove_context)}};
}

}  // namespace app
