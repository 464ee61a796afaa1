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
                      "this node is a learner and lacks the key of the cluster's authority, which "
                      "belongs to what is recovered: ask a voter");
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
    return core::fail(core::Errc::not_found,
                      "the cluster had no recovery key: run this without one");
  }
  TRY(const std::string secret, read_recovery_secret(path));
  auto key = adapters::open_with_recovery_key(secret, sealed.authority_key);
  if (!key) {
    return core::fail(
        core::Errc::invalid,
        path + ": this is not the cluster's newest recovery key. Nothing was changed");
  }
  TRY(const std::string public_key, adapters::public_key_of(*key));
  TRY(const auto authority, adapters::read_x509(identity.authority));
  if (adapters::fingerprint_of(public_key) != adapters::key_fingerprint(authority.get())) {
    return core::fail(
        core::Errc::conflict,
        "the recovery key opens the key of another authority than the one that this node "
        "knows: run this without it");
  }
  return key;
}

}  // namespace app
