#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace permit {

enum class Hash : std::uint8_t { sha256, sha512 };

std::string digest(Hash hash, std::string_view text);
std::string keyed_digest(Hash hash, std::string_view key, std::string_view text);

/// Takes as long whatever they have in common.
bool is_same_secret(std::string_view a, std::string_view b);

/// What a server keeps of a password for SCRAM (RFC 5802): by it it knows who has the password, and
/// cannot be somebody who does.
struct ScramKeys {
  std::uint32_t rounds = 0;
  std::string salt{};
  std::string stored{};
  std::string server{};
  bool operator==(const ScramKeys&) const = default;
};

ScramKeys scram_keys(Hash hash, std::string_view password, std::string salt, std::uint32_t rounds);

inline constexpr std::uint32_t kRounds = 4096;  // What Kafka's clients ask for at least.

}  // namespace permit
