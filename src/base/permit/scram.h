#pragma once

#include <string>
#include <string_view>

#include "base/core/result.h"
#include "base/permit/secret.h"

namespace permit {

/// The server's side of one SCRAM conversation (RFC 5802): the client says who it is, is given a
/// task that only who knows the password can do, and does it.
class ScramServer {
 public:
  /// `nonce`: chance, in letters and digits, for this conversation alone.
  ScramServer(Hash hash, std::string nonce) : hash_(hash), nonce_(std::move(nonce)) {}

  /// The client's first words; returns who it says it is. invalid: they are none.
  core::Result<std::string> hear_first(std::string_view words);

  /// What it is told then. `keys`: of who it says it is.
  std::string ask(ScramKeys keys);

  /// Its answer; returns the last words to it. invalid: it does not know the password, or something
  /// in between changed what was said.
  core::Result<std::string> hear_proof(std::string_view words) const;

 private:
  Hash hash_;
  std::string nonce_;  // From the first words on: the client's, then ours.
  std::string client_nonce_;
  std::string binding_;  // What the client said before its first words proper.
  std::string said_;     // Both sides' words that the proof is about.
  ScramKeys keys_;
};

/// For who is not known: looks like the keys of somebody who is, and the same each time.
ScramKeys decoy_keys(Hash hash, std::string_view name, std::string_view secret);

}  // namespace permit
