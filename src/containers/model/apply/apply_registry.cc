#include "containers/model/apply/apply_areas.h"
#include "containers/model/state/events.h"

namespace container {
namespace {

// Part of what apply decides.
constexpr std::size_t kMaxLogins = 100;
constexpr std::size_t kMaxLoginBytes = 32 << 10;

}  // namespace

cmdlog::Outcome apply_one(State& state, const SetRegistryLogin& command) {
  const RegistryLogin& login = command.login;
  const auto found = state.logins.find(command.registry);
  const bool is_new = found == state.logins.end();
  const std::size_t bytes =
      command.registry.size() + login.username.size() + login.encrypted_password.size();
  if (command.registry.empty() || login.username.empty() || login.encrypted_password.empty() ||
      bytes > kMaxLoginBytes || (is_new && state.logins.size() >= kMaxLogins)) {
    return {.verdict = cmdlog::Verdict::invalid};
  }
  if (!is_new && found->second.username == login.username &&
      found->second.encrypted_password == login.encrypted_password) {
    return {.verdict = cmdlog::Verdict::redundant};
  }
  state.logins.insert_or_assign(command.registry, login);
  note(state, login.changed_ms, "registry-login", command.registry);
  return {};
}

cmdlog::Outcome apply_one(State& state, const RemoveRegistryLogin& command) {
  if (state.logins.erase(command.registry) == 0) return {.verdict = cmdlog::Verdict::not_found};
  note(state, command.at_ms, "registry-logout", command.registry);
  return {};
}

}  // namespace container
