#pragma once

#include <array>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/cli/command.h"

// Saved contexts: named addresses, CAs and token files for the commands that call a cluster.

namespace app {

/// The name that selects no context.
constexpr const char* kNoContext = "none";

/// A value that a context can hold.
struct ContextField {
  enum class Kind : std::uint8_t { address, file, toggle };
  const char* name;  // The flag of `context create` that sets it.
  const char* flag;  // The flag of other commands for which it stands.
  Kind kind;
  bool is_for_containers;
  const char* help;
};

// clang-format off
constexpr auto kContextFields = std::to_array<ContextField>({
    {"api", "api", ContextField::Kind::address, true,
     "URLs of the container nodes (ssh://, https:// or http://), separated by commas"},
    {"api-tls-ca", "tls-ca", ContextField::Kind::file, true,
     "PEM file of CA certificates for verifying the container nodes"},
    {"api-token-file", "token-file", ContextField::Kind::file, true,
     "File that contains the access token for the container nodes"},
    {"endpoint", "endpoint", ContextField::Kind::address, false,
     "URLs of the stream nodes, separated by commas"},
    {"admin-endpoint", "admin-endpoint", ContextField::Kind::address, false,
     "URLs of the stream nodes' admin listeners, separated by commas"},
    {"kafka-endpoint", "kafka-endpoint", ContextField::Kind::address, false,
     "HOST:PORT of the stream nodes' Kafka listeners, separated by commas"},
    {"kafka-tls", "kafka-tls", ContextField::Kind::toggle, false, "Use TLS for Kafka connections"},
    {"stream-tls-ca", "tls-ca", ContextField::Kind::file, false,
     "PEM file of CA certificates for verifying the stream nodes"},
    {"stream-token-file", "token-file", ContextField::Kind::file, false,
     "File that contains the access token for the stream nodes"},
});
// clang-format on

/// The values of a context by ContextField::name. None is empty.
using SavedContext = std::map<std::string, std::string>;

struct SavedContexts {
  std::string current{};  // Empty: none is selected.
  std::map<std::string, SavedContext> contexts{};
};

/// invalid: the name cannot be that of a context.
core::Result<void> check_context_name(const std::string& name);

/// Fails with `code` if no context has the name.
core::Result<void> require_context(const SavedContexts& saved, const std::string& name,
                                   core::Errc code = core::Errc::not_found);

/// The container nodes of a context; none if it does not exist.
std::vector<std::string> api_addresses_of(const SavedContexts& saved, const std::string& name);

/// The addresses in the value of an address flag, each in one canonical spelling. invalid: the
/// context is the rule alone.
core::Result<std::vector<std::string>> canonical_addresses(const std::string& flag,
                                                           const std::string& text);

/// Reads the user's file. A user who has no file, or no access to its directory, has no contexts.
core::Result<SavedContexts> load_contexts(const Environment& environment);

/// Reads, changes and replaces the user's file under a lock.
core::Result<void> change_contexts(const std::function<core::Result<void>(SavedContexts&)>& change);

/// The context that the variable or `context use` selects. Empty: none.
std::string selected_context(const SavedContexts& saved, const Environment& environment);

/// A command's flags, with the values of the selected context where it applies. It applies if the
/// command has --context, and is given no address or only addresses of the context.
core::Result<Flags> flags_with_context(const CommandSpec& command,
                                       const std::map<std::string, std::string>& given,
                                       const Environment& environment,
                                       const std::function<core::Result<SavedContexts>()>& load);

std::vector<CommandSpec> context_commands();

}  // namespace app
