#pragma once

#include <optional>
#include <string>

#include "containers/model/api/images.h"
#include "containers/ports/images.h"
#include "containers/service/modules/module.h"

namespace drivers {

/// The cluster's registry logins, and the routes below /v1/registries. No response has a password.
class RegistryLogins {
 public:
  RegistryLogins(const ModuleContext& context, ports::RegistryCheck& check)
      : context_(context), check_(check) {}

  ports::Task<core::Result<api::RegistryLoginList>> list();

  /// Stores the login if the registry accepts it.
  ports::Task<core::Result<api::RegistryLogin>> login(std::string registry,
                                                      api::NewRegistryLogin request);
  ports::Task<core::Result<api::RegistryLogout>> logout(std::string registry);

  /// The decrypted login for a registry; none if the cluster has none.
  std::optional<ports::RegistryCredentials> credentials(const std::string& registry) const;

 private:
  const ModuleContext& context_;
  ports::RegistryCheck& check_;
};

}  // namespace drivers
