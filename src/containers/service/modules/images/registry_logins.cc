#include "containers/service/modules/images/registry_logins.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "containers/model/registry/registry_name.h"
#include "containers/service/api/json/view_json.h"

namespace drivers {

using core::Errc;
using core::Result;
using ports::Task;

namespace {

constexpr std::size_t kMaxUsernameBytes = 256;
constexpr std::size_t kMaxPasswordBytes = 16 << 10;  // Cloud registries use long tokens.

Result<ports::RegistryCredentials> credentials_in(const std::string& registry,
                                                  api::NewRegistryLogin request) {
  ports::RegistryCredentials credentials;
  TRY(credentials.registry, container::registry_name(registry));
  credentials.username = std::move(request.username);
  credentials.password = std::move(request.password);
  const auto is_forbidden = [](unsigned char c) { return c < ' ' || c == ':' || c == 0x7F; };
  if (credentials.username.empty() || credentials.username.size() > kMaxUsernameBytes ||
      std::ranges::any_of(credentials.username, is_forbidden)) {
    return core::fail(Errc::invalid, fmt::format("the username must be a string of 1 to {} bytes "
                                                 "without colons and control characters",
                                                 kMaxUsernameBytes));
  }
  if (credentials.password.empty() || credentials.password.size() > kMaxPasswordBytes) {
    return core::fail(Errc::invalid, fmt::format("the password must be a string of 1 to {} bytes",
                                                 kMaxPasswordBytes));
  }
  return credentials;
}

api::RegistryLogin login_message(const std::string& registry,
                                 const container::RegistryLogin& login) {
  return {
      .registry = registry, .username = login.username, .changed_at = time_text(login.changed_ms)};
}

}  // namespace

Task<Result<api::RegistryLoginList>> RegistryLogins::list() {
  const container::StatePtr view = context_.service.view();
  api::RegistryLoginList list;
  for (const auto& [registry, stored] : view->logins) {
    list.registries.push_back(login_message(registry, stored));
  }
  co_return list;
}

Task<Result<api::RegistryLogin>> RegistryLogins::login(std::string registry,
                                                       api::NewRegistryLogin request) {
  CO_TRY(const ports::RegistryCredentials given, credentials_in(registry, std::move(request)));
  const auto verified = co_await check_.verify(given);
  if (!verified) {
    co_return core::fail(Errc::conflict,
                         fmt::format("cannot log in to {} as {}, so nothing was stored: {}",
                                     given.registry, given.username, verified.error().context));
  }
  container::SetRegistryLogin command;
  command.registry = given.registry;
  command.login.username = given.username;
  command.login.encrypted_password =
      context_.secrets.seal(container::place_of_login(given.registry), given.password);
  command.login.changed_ms = context_.timers.wall_now();
  const container::Command proposed = command;
  CO_TRY(const cmdlog::Outcome outcome, co_await context_.service.propose(proposed));
  if (outcome.holds()) co_return login_message(command.registry, command.login);
  co_return core::fail(Errc::conflict,
                       "the cluster cannot store more logins; remove one with `clouduler registry "
                       "logout`");
}

Task<Result<api::RegistryLogout>> RegistryLogins::logout(std::string registry) {
  container::RemoveRegistryLogin command;
  CO_TRY(command.registry, container::registry_name(registry));
  command.at_ms = context_.timers.wall_now();
  const container::Command proposed = command;
  CO_TRY(const cmdlog::Outcome outcome, co_await context_.service.propose(proposed));
  if (!outcome.holds()) {
    co_return core::fail(Errc::not_found,
                         fmt::format("the cluster is not logged in to {}; `clouduler registry ls` "
                                     "lists its logins",
                                     command.registry));
  }
  co_return api::RegistryLogout{.registry = command.registry};
}

std::optional<ports::RegistryCredentials> RegistryLogins::credentials(
    const std::string& registry) const {
  const container::StatePtr view = context_.service.view();
  const auto found = view->logins.find(container::registry_name(registry).value_or(""));
  if (found == view->logins.end()) return std::nullopt;
  const auto& [name, stored] = *found;
  auto password = context_.secrets.open(container::place_of_login(name), stored.encrypted_password);
  if (!password) {
    context_.log_warning(fmt::format(
        "cannot decrypt the login for registry {}; run `clouduler registry login` again", name));
    return std::nullopt;
  }
  return ports::RegistryCredentials{name, stored.username, std::move(*password)};
}

}  // namespace drivers
