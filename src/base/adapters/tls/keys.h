#pragma once

#include <string>
#include <string_view>

#include "base/core/result.h"

namespace adapters {

// Ed25519 keys and what is derived from them, all as text: private keys as PEM, public keys as DER
// (SubjectPublicKeyInfo).

std::string make_private_key();

/// A P-256 key for a server's certificate, because browsers do not accept Ed25519.
std::string make_server_key();

/// invalid: this is no private key.
core::Result<std::string> public_key_of(std::string_view private_key);

/// SHA-256 as 64 hexadecimal digits: of a public key what container::NodeRow::key and a join token
/// hold, of a token's secret what container::IssueToken holds.
std::string fingerprint_of(std::string_view bytes);

/// 256 bits of chance as hexadecimal digits.
std::string make_secret();

}  // namespace adapters
