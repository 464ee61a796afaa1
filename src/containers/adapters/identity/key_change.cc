#include "containers/adapters/identity/key_change.h"

#include <utility>

#include "base/core/check.h"

namespace adapters {

bool has_made(const NodeIdentity& identity, const KeyChange& change) {
  const bool uses = identity.authority == change.authority;
  switch (change.step) {
    case KeyChange::Step::trust: return uses || identity.next.certificate == change.authority;
    case KeyChange::Step::use: return uses;
    case KeyChange::Step::retire: break;
  }
  return uses && identity.former_authority.empty();
}

NodeIdentity trusting(NodeIdentity identity, NextKeys keys) {
  identity.next = std::move(keys.authority);
  identity.sealing_key += "\n" + keys.sealing_key;
  return identity;
}

NextKeys next_keys_of(const NodeIdentity& identity) {
  return {identity.next, identity.sealing_key.substr(identity.sealing_key.rfind('\n') + 1)};
}

NodeIdentity using_next_keys(NodeIdentity identity) {
  NextKeys keys = next_keys_of(identity);
  CHECK(!keys.authority.certificate.empty());
  const std::string others = identity.sealing_key.substr(0, identity.sealing_key.rfind('\n'));
  identity.sealing_key = keys.sealing_key + "\n" + others;
  identity.former_authority =
      std::exchange(identity.authority, std::move(keys.authority.certificate));
  identity.authority_key = std::move(keys.authority.key);
  identity.next = {};
  return identity;
}

}  // namespace adapters
