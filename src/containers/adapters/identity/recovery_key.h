#pragma once

#include <string>
#include <string_view>

#include "base/core/result.h"

namespace adapters {

// The recovery key: its secret half is printed once and kept by a person, the cluster knows the
// public half and seals to it what a new cluster would need (rule Q49). Curve25519, as libsodium's
// boxes.

/// The secret half, 32 bytes of chance.
std::string make_recovery_secret();

/// One word, to be printed or typed: `clouduler-recovery-1-`, then 72 hexadecimal digits.
std::string recovery_word(std::string_view secret);

/// invalid: it is no such word, or a digit of it is wrong.
core::Result<std::string> parse_recovery_word(std::string_view word);

/// The public half, 64 hexadecimal digits.
std::string recovery_public_key(std::string_view secret);

/// Only the secret half opens it. invalid: this is no public half.
core::Result<std::string> seal_to_recovery_key(std::string_view public_key, std::string_view text);

/// conflict: it was sealed to another key, or is damaged.
core::Result<std::string> open_with_recovery_key(std::string_view secret, std::string_view sealed);

}  // namespace adapters
