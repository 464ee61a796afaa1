#include "containers/cli/recovery.h"

#include "base/adapters/tls/keys.h"
#include "base/adapters/tls/openssl.h"
#include "base/cli/terminal.h"
#include "containers/adapters/identity/recovery_key.h"

namespace app {

core::Result<container::RecoveryKey> seal_keys(const adapters::NodeIdentity& identity,
                                               const std::string& public_key) {
  if (identity.authority_key.empty()) {
    return core::fail(core::Errc::conflict,
                      "cannot create a recovery key on a learner, which does not hold the "
                      "cluster's CA key; send the request to a voter");
  }
  container::RecoveryKey key;
  key.public_key = public_key;
  TRY(key.sealing_key, adapters::seal_to_recovery_key(public_key, identity.sealing_key));
  TRY(key.authority_key, adapters::seal_to_recovery_key(public_key, identity.authority_key));
  return key;
}

core::Result<std::string> read_recovery_secret(const std::string& path) {
  TRY(const std::string word, path.empty() ? ask_secret("Recovery key: ") : read_text(path));
  auto secret = adapters::parse_recovery_word(word);
  if (!secret && !path.empty()) {
    return core::fail(secret.error().code, path + ": " + secret.error().context);
  }
  return secret;
}

core::Result<std::string> recover_authority_key(const adapters::NodeIdentity& identity,
                                                const container::RecoveryKey& sealed,
                                                const std::string& path) {
  if (sealed.authority_key.empty()) {
    return core::fail(
        core::Errc::not_found,
        "the cluster has no recovery key; run the command without --recovery-key-file");
  }
  TRY(const std::string secret, read_recovery_secret(path));
  auto key = adapters::open_with_recovery_key(secret, sealed.authority_key);
  if (!key) {
    return core::fail(
        core::Errc::invalid,
        path +
            ": the file does not contain the cluster's latest recovery key; nothing was changed");
  }
  TRY(const std::string public_key, adapters::public_key_of(*key));
  TRY(const auto authority, adapters::read_x509(identity.authority));
  if (adapters::fingerprint_of(public_key) != adapters::key_fingerprint(authority.get())) {
    return core::fail(core::Errc::conflict,
                      "the recovery key decrypts the key of a different CA than the one this node "
                      "trusts; run the command without --recovery-key-file");
  }
  return key;
}

}  // namespace app
