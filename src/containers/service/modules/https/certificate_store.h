#pragma once

#include <map>
#include <memory>
#include <string>

#include "containers/model/secret/secret_box.h"
#include "containers/model/state/command.h"
#include "containers/ports/https.h"

namespace drivers {

/// The decrypted certificates and ACME account of one view.
struct CertificateStore {
  container::Certificates certificates;
  std::string account_key;  // Empty: the secret is missing or unreadable.
  std::string thumbprint;
  container::Texts errors;                      // Why a secret is unreadable, by its name.
  std::map<std::string, core::Index> versions;  // Of all these secrets.
};

/// Reuses the certificates of `before` whose secrets have not changed.
std::shared_ptr<const CertificateStore> read_certificate_store(
    const container::State& state, std::shared_ptr<const CertificateStore> before,
    const container::SecretBox& secrets, const ports::CertificateCodec& codec);

/// The command that creates or replaces a secret of the cluster.
container::PutFile put_secret(const container::State& state, const container::SecretBox& secrets,
                              const std::string& name, const std::string& text, core::WallMs at_ms);

}  // namespace drivers
