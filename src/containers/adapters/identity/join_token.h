#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"

namespace adapters {

/// What lets a node join once: where to ask, how to know the right cluster, and a secret that
/// proves the permission. `container::IssueToken::hash` is the fingerprint_of(secret).
struct JoinToken {
  std::vector<std::string> addresses;  // HOST:PORT of nodes that can answer, at least one.
  std::string authority;               // Fingerprint of the public key of the cluster's authority.
  std::string secret;
  bool operator==(const JoinToken&) const = default;
};

/// A new secret. `authority` is a certificate, NodeIdentity::authority.
core::Result<JoinToken> make_join_token(std::vector<std::string> addresses,
                                        std::string_view authority);

/// One word that survives a copy out of a terminal: `clouduler-join-1-...`.
std::string text_of(const JoinToken& token);

/// invalid: says what is wrong with it, and never repeats it: it holds a secret.
core::Result<JoinToken> parse_join_token(std::string_view text);

}  // namespace adapters
