#include "base/permit/scram.h"

#include <algorithm>
#include <utility>

#include "base/core/encoding/base64.h"
#include "base/permit/secret.h"

namespace permit {
namespace {

constexpr std::size_t kSalt = 16;

std::unexpected<core::Error> refuse(const char* why) {
  return core::fail(core::Errc::invalid, why);
}

/// The value of the next `NAME=VALUE` of a list with commas; none if another one comes.
std::optional<std::string_view> take(std::string_view& text, char name) {
  if (text.size() < 2 || text[0] != name || text[1] != '=') return std::nullopt;
  const std::size_t end = std::min(text.find(','), text.size());
  const std::string_view value = text.substr(2, end - 2);
  text.remove_prefix(std::min(end + 1, text.size()));
  return value;
}

/// Commas and equal signs come as =2C and =3D.
std::string name_in(std::string_view text) {
  std::string name;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const std::string_view three = text.substr(at, 3);
    if (three == "=2C" || three == "=3D") {
      name += three == "=2C" ? ',' : '=';
      at += 2;
    } else {
      name += text[at];
    }
  }
  return name;
}

}  // namespace

core::Result<std::string> ScramServer::hear_first(std::string_view words) {
  // `n,,` or `y,,`: no channel binding, and it speaks for nobody else.
  if (!words.starts_with("n,,") && !words.starts_with("y,,")) {
    return refuse("SCRAM channel binding and authorization identities are not supported");
  }
  binding_ = words.substr(0, 3);
  words.remove_prefix(3);
  said_ = words;
  const auto name = take(words, 'n');
  const auto nonce = take(words, 'r');
  if (!name || !nonce || nonce->empty()) return refuse("malformed SCRAM client-first message");
  client_nonce_ = *nonce;
  nonce_ = client_nonce_ + nonce_;
  return name_in(*name);
}

std::string ScramServer::ask(ScramKeys keys) {
  keys_ = std::move(keys);
  std::string words =
      "r=" + nonce_ + ",s=" + core::to_base64(keys_.salt) + ",i=" + std::to_string(keys_.rounds);
  said_ += "," + words;
  return words;
}

core::Result<std::string> ScramServer::hear_proof(std::string_view words) const {
  const std::size_t last = words.rfind(",p=");
  if (last == std::string_view::npos) return refuse("the SCRAM client-final message has no proof");
  const auto proof = core::decode_base64(words.substr(last + 3));
  std::string_view rest = words.substr(0, last);
  const std::string all = said_ + "," + std::string(rest);
  const auto binding = take(rest, 'c');
  const auto nonce = take(rest, 'r');
  // librdkafka before 2.6.1 repeats its own nonce before the combined one.
  const bool is_nonce_valid = nonce == nonce_ || nonce == client_nonce_ + nonce_;
  if (binding != core::to_base64(binding_) || !is_nonce_valid) {
    return refuse("the SCRAM client-final message has the wrong nonce or channel binding");
  }
  std::string key = keyed_digest(hash_, keys_.stored, all);
  if (!proof || proof->size() != key.size()) return refuse("malformed SCRAM client proof");
  for (std::size_t at = 0; at < key.size(); ++at)
    key[at] = static_cast<char>(key[at] ^ (*proof)[at]);
  if (!is_same_secret(digest(hash_, key), keys_.stored)) {
    return refuse("the SCRAM client proof does not match the password");
  }
  return "v=" + core::to_base64(keyed_digest(hash_, keys_.server, all));
}

ScramKeys decoy_keys(Hash hash, std::string_view name, std::string_view secret) {
  const std::string chance = keyed_digest(hash, secret, name);
  return {kRounds, chance.substr(0, kSalt), chance, chance};
}

}  // namespace permit
