#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "containers/model/compose/syntax/message.h"
#include "containers/model/compose/syntax/place.h"
#include "containers/model/spec/service_spec.h"

namespace container::compose {

/// The variable that holds the stack's name, unless the caller or `.env` sets it.
inline constexpr const char* kProjectVariable = "COMPOSE_PROJECT_NAME";

struct ParsedStack {
  StackSpec spec;                     // Worth something only if there are no errors.
  Texts variables;                    // What its ${...} were taken from, .env included: no others.
  Texts secret_variables;             // What its secrets were taken from.
  Texts secrets;                      // The texts of spec.secrets, which has to get them sealed.
  std::set<std::string> shown_files;  // Of those that were read: whose text is in `spec` as it is.
  std::vector<Message> messages;      // In the order of the file.
  std::set<std::string> unset_variables;  // Variables that the file refers to and that are unset.
  bool is_project_default = false;        // kProjectVariable was taken from the stack's name.
  std::map<std::string, BuildSpec> builds = {};  // By service.
  VolumeOptions volume_options = {};
  Node resolved = {};  // All files merged, with variables substituted.
  DeferredDefaults deferred = {};
  /// The file's choice of StackSpec::has_compose_defaults, which the parser does not set.
  std::optional<bool> compose_defaults = {};
  std::optional<bool> failover_defaults = {};  // The same for StackSpec::has_failover_defaults().
  bool is_swarm = false;                       // From `--swarm` or `x-clouduler.swarm`.
  Texts disabled_services = {};  // Services without an enabled profile, each with its first one.

  bool has_errors() const;
};

/// Reads a compose file as `docker compose` does; docs/reference/compose.md says what is supported.
/// Pure, but for `files`: whoever has to send the files along calls this once and keeps what it
/// asked for.
///
/// `variables` come before those of the `.env` beside the file. COMPOSE_PROFILES among them chooses
/// profiles (`a,b` or `*`), and they include the encoded StackSettings, as do those of the result.
/// `stack_name`, unless empty, is the default of kProjectVariable.
/// Every service of the result has a network or a network_mode. Port and endpoint modes are as the
/// file has them: pass the spec through choose_network() before storing or comparing it.
ParsedStack parse_compose(std::string_view text, const Texts& variables, const Files& files,
                          const std::string& stack_name = "");

}  // namespace container::compose
