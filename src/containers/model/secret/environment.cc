#include "containers/model/secret/environment.h"

#include <fmt/format.h>

#include <utility>

#include "base/core/encoding/codec.h"

namespace container {
namespace {

/// Whether the service had the same before, as it is: that was so in earlier releases.
bool had_it_unsealed(const StackRow* before, const ServiceSpec& service) {
  if (before == nullptr) return false;
  const auto had = before->spec.services.find(service.name);
  return had != before->spec.services.end() && had->second.environment == service.environment;
}

}  // namespace

void seal_environments(const SecretBox& secrets, const StackRow* before, DeployStack& command) {
  for (auto& [name, service] : command.spec.services) {
    if (service.environment.empty()) continue;
    if (had_it_unsealed(before, service)) {
      command.kept_environments.push_back(name);
      command.seen = before->version;
    }
    service.sealed_environment =
        secrets.seal(place_of_environment(command.name, name), core::encoded(service.environment));
    service.environment.clear();
  }
}

core::Result<Texts> environment_of(const SecretBox& secrets, std::string_view stack,
                                   const ServiceSpec& service) {
  if (service.sealed_environment.empty()) return service.environment;
  const auto text =
      secrets.open(place_of_environment(stack, service.name), service.sealed_environment);
  if (!text) {
    return core::fail(text.error().code,
                      fmt::format("cannot decrypt the environment of service {}: {}", service.name,
                                  text.error().context));
  }
  return core::decoded<Texts>(*text);
}

}  // namespace container
