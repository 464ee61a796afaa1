#include "base/cli/client/contexts.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <ranges>

#include "base/adapters/files/directory_lock.h"
#include "base/adapters/files/file_start.h"
#include "base/adapters/files/whole_file.h"
#include "base/cli/client/endpoints.h"
#include "base/core/encoding/ascii.h"
#include "base/core/json/json_reader.h"
#include "base/core/json/message_codec.h"

namespace app {
namespace {

constexpr const char* kContextFile = "contexts.json";
constexpr std::size_t kMaxContextFileBytes = std::size_t{1} << 20;  // Thousands of contexts.
constexpr std::size_t kMaxContextNameBytes = 128;                   // Fits every node name.
constexpr unsigned kContextFileMode = 0600;

using ContextKind = ContextField::Kind;

/// Empty if the user has no home directory.
std::string context_directory(const Environment& environment) {
  if (const auto base = environment("XDG_CONFIG_HOME"); base && base->starts_with('/')) {
    return *base + "/clouduler";
  }
  const auto home = environment("HOME");
  return home ? *home + "/.config/clouduler" : "";
}

bool has_flag_named(const CommandSpec& command, std::string_view name) {
  return std::ranges::contains(command.flags, name, &FlagSpec::name);
}

std::vector<std::string> context_addresses(const SavedContext& context, const ContextField& field) {
  if (field.kind != ContextKind::address || !context.contains(field.name)) return {};
  return canonical_addresses(field.flag, context.at(field.name)).value_or({});
}

/// Whether the user has set an address that the context does not have.
bool has_foreign_address(const CommandSpec& command, const Flags& flags,
                         const SavedContext& context) {
  return std::ranges::any_of(kContextFields, [&](const ContextField& field) {
    if (field.kind != ContextKind::address || !has_flag_named(command, field.flag)) return false;
    if (!flags.is_set(field.flag)) return false;
    const auto given = canonical_addresses(field.flag, flags.text(field.flag));
    const auto is_own = [own = context_addresses(context, field)](const std::string& address) {
      return std::ranges::contains(own, address);
    };
    return !given || !std::ranges::all_of(*given, is_own);
  });
}

/// `status` and `token` work with either service. Each keeps its usual service if the context has
/// both.
bool calls_containers(const CommandSpec& command, const Flags& flags, const SavedContext& context) {
  if (!has_flag_named(command, "api")) return false;
  if (!has_flag_named(command, "admin-endpoint")) return true;
  const std::string given = flags.either("api", "admin-endpoint").value_or("api");
  if (!given.empty()) return given == "api";
  return context.contains("api") &&
         (command.path == "status" || !context.contains("admin-endpoint"));
}

void apply_context(const CommandSpec& command, const std::string& name, const SavedContext& context,
                   Flags& flags) {
  const bool is_for_containers = calls_containers(command, flags, context);
  flags.context.name = name;
  std::vector<std::string> addresses;
  bool has_credentials = false;
  for (const ContextField& field : kContextFields) {
    if (field.is_for_containers != is_for_containers || !context.contains(field.name)) continue;
    addresses.append_range(context_addresses(context, field));
    if (!has_flag_named(command, field.flag)) continue;
    const bool overrides_variable = flags.is_typed("context") && !flags.is_typed(field.flag);
    if (flags.is_set(field.flag) && !overrides_variable) continue;
    flags.take_from_context(field.flag, context.at(field.name));
    has_credentials = has_credentials || field.kind == ContextKind::file;
  }
  if (has_credentials) flags.context.only_addresses = std::move(addresses);
}

}  // namespace

core::Result<void> check_context_name(const std::string& name) {
  const bool is_plain = core::is_plain_word(name, "._-") && name.size() <= kMaxContextNameBytes;
  if (is_plain && !name.starts_with('-') && name != kNoContext) return {};
  return core::fail(core::Errc::invalid,
                    fmt::format("invalid context name '{}': use up to {} letters, digits and ._-; "
                                "the name must not start with - or be '{}'",
                                name, kMaxContextNameBytes, kNoContext));
}

core::Result<void> require_context(const SavedContexts& saved, const std::string& name,
                                   core::Errc code) {
  if (saved.contexts.contains(name)) return {};
  return core::fail(code, fmt::format("there is no context named '{}'", name),
                    "see `clouduler context ls`");
}

std::vector<std::string> api_addresses_of(const SavedContexts& saved, const std::string& name) {
  static_assert(std::string_view(kContextFields.front().name) == "api");
  if (!saved.contexts.contains(name)) return {};
  return context_addresses(saved.contexts.at(name), kContextFields.front());
}

core::Result<std::vector<std::string>> canonical_addresses(const std::string& flag,
                                                           const std::string& text) {
  std::vector<std::string> addresses;
  if (flag != "kafka-endpoint") {
    TRY(const HttpUrls urls, flag == "api" ? parse_api_urls(text) : parse_http_urls(text));
    for (const HttpUrl& url : urls) addresses.push_back(url.text());
    return addresses;
  }
  constexpr std::string_view kUsualKafkaPort = ":9092";
  for (const auto part : std::views::split(text, ',')) {
    std::string address(part.begin(), part.end());
    if (!address.contains(':') || address.ends_with(']')) address += kUsualKafkaPort;
    const auto url = parse_http_url("http://" + address);
    if (!url || address.contains('/')) {
      return core::fail(core::Errc::invalid, "must be HOST:PORT such as 127.0.0.1:9092");
    }
    addresses.push_back(url->authority());
  }
  return addresses;
}

core::Result<SavedContexts> load_contexts(const Environment& environment) {
  const std::string directory = context_directory(environment);
  const std::string path = directory + "/" + kContextFile;
  // After `su`, HOME can be that of another user.
  if (directory.empty() || ::access(path.c_str(), F_OK) != 0) return SavedContexts{};
  TRY(const auto text, adapters::read_file_start(path, kMaxContextFileBytes + 1));
  auto saved = core::read_json<nlohmann::ordered_json>(text.value_or(""), kMaxContextFileBytes)
                   .and_then(core::read_response<SavedContexts>);
  if (saved) return saved;
  return core::fail(core::Errc::invalid,
                    fmt::format("{} is malformed: {}", path, saved.error().context),
                    "correct or remove the file, or pass --context none");
}

core::Result<void> change_contexts(
    const std::function<core::Result<void>(SavedContexts&)>& change) {
  const std::string directory = context_directory(process_variable);
  if (directory.empty()) {
    return core::fail(core::Errc::invalid, "cannot save contexts", "set HOME or XDG_CONFIG_HOME");
  }
  TRY(const adapters::DirectoryLock lock, adapters::DirectoryLock::take(directory));
  TRY(SavedContexts saved, load_contexts(process_variable));
  TRY_VOID(change(saved));
  constexpr auto kReplace = nlohmann::ordered_json::error_handler_t::replace;
  const std::string text = core::json_of(saved).dump(2, ' ', false, kReplace) + "\n";
  return adapters::replace_file(directory, kContextFile, text, kContextFileMode);
}

std::string selected_context(const SavedContexts& saved, const Environment& environment) {
  const std::string name = environment(env_name("context")).value_or(saved.current);
  return name == kNoContext ? "" : name;
}

core::Result<Flags> flags_with_context(const CommandSpec& command,
                                       const std::map<std::string, std::string>& given,
                                       const Environment& environment,
                                       const std::function<core::Result<SavedContexts>()>& load) {
  Flags flags(command.flags, given, environment);
  if (!has_flag_named(command, "context") || flags.text("context") == kNoContext) return flags;
  TRY(const SavedContexts saved, load());
  const std::string name = flags.is_set("context") ? flags.text("context") : saved.current;
  if (name.empty() && !flags.is_set("context")) return flags;
  TRY_VOID(require_context(saved, name, core::Errc::invalid));
  if (flags.is_typed("context")) {
    // A flag wins over variables, which would otherwise send the command to another cluster.
    flags = Flags(command.flags, given, [&](const std::string& variable) {
      const bool is_address = std::ranges::any_of(kContextFields, [&](const ContextField& field) {
        return field.kind == ContextKind::address && env_name(field.flag) == variable;
      });
      return is_address ? std::nullopt : environment(variable);
    });
  }
  const SavedContext& context = saved.contexts.at(name);
  if (!has_foreign_address(command, flags, context)) apply_context(command, name, context, flags);
  return flags;
}

}  // namespace app
