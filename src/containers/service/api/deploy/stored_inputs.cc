#include "containers/service/api/deploy/stored_inputs.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "containers/model/compose/compose.h"

namespace drivers {
namespace {

std::unexpected<core::Error> undecryptable_input(const std::string& name,
                                                 const core::Error& error) {
  return core::fail(error.code, fmt::format("cannot keep the stack's input {}: {}; run `clouduler "
                                            "stack deploy` in the project directory",
                                            name, error.context));
}

container::compose::ParsedStack parse_stored(const std::string& stack,
                                             const container::StackRow& row,
                                             const PlainInputs& stored) {
  const auto read = [&stored](const std::string& name) { return stored.read(name); };
  return container::compose::parse_compose(row.source, stored.variables, read, stack);
}

}  // namespace

core::Result<container::compose::NearbyFile> PlainInputs::read(const std::string& name) const {
  if (const auto found = files.find(name); found != files.end()) return found->second;
  return core::fail(core::Errc::not_found, name + " was not included in the request");
}

core::Result<PlainInputs> stored_inputs(const std::string& stack, const container::StackRow& row,
                                        const container::SecretBox& secrets) {
  PlainInputs plain;
  for (const auto& [name, stored] : row.inputs ? row.inputs->variables : row.variables) {
    const auto value = secrets.open(container::place_of_variable(stack, name), stored);
    // The first release stored values unencrypted. An encrypted value starts with its version.
    const bool is_encrypted = row.inputs || stored.starts_with('\1');
    if (!value && is_encrypted) return undecryptable_input(name, value.error());
    plain.variables[name] = value.value_or(stored);
  }
  auto settings = container::compose::decode_settings(plain.variables);
  settings.image_ids.clear();
  encode_settings(settings, plain.variables);
  if (!row.inputs) return plain;
  for (const auto& [name, file] : row.inputs->files) {
    core::Result<std::string> content = file.content;
    if (file.is_sealed) content = secrets.open(container::place_of_file(stack, name), *content);
    if (!content) return undecryptable_input(name, content.error());
    plain.files[name] = {.content = std::move(*content), .is_executable = file.is_executable};
  }
  return plain;
}

bool has_image_named_after_stack(const std::string& stack, const container::StackRow& row,
                                 const PlainInputs& stored) {
  const auto parsed = parse_stored(stack, row, stored);
  return std::ranges::any_of(parsed.builds, [&](const auto& build) {
    const auto deployed = row.spec.services.find(build.first);
    return !build.second.has_image && deployed != row.spec.services.end() &&
           deployed->second.image == parsed.spec.services.at(build.first).image;
  });
}

std::map<std::string, std::uint32_t> kept_replicas(const container::StackRow& row,
                                                   const PlainInputs& stored,
                                                   const container::StackSpec& spec) {
  if (!row.inputs || row.inputs->replicas.empty()) return {};
  const container::StackSpec written = parse_stored("", row, stored).spec;
  auto kept = row.inputs->replicas;
  std::erase_if(kept, [&](const auto& scaled) {
    const auto before = written.services.find(scaled.first);
    const auto after = spec.services.find(scaled.first);
    return before == written.services.end() || after == spec.services.end() ||
           after->second.is_global || after->second.replicas != before->second.replicas;
  });
  return kept;
}

}  // namespace drivers
