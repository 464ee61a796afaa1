#include "base/adapters/jwt/public_key.h"

#include <cjose/jws.h>
#include <fmt/format.h>
#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>

#include <algorithm>

#include "base/adapters/tls/openssl.h"
#include "base/core/encoding/base64.h"
#include "base/core/json/json_reader.h"

namespace adapters {
namespace {

constexpr std::size_t kMinRsaBits = 2048;  // RFC 7518 requires this.
constexpr std::size_t kMaxRsaBits = 8192;  // Bounds the time to verify a forged signature.
constexpr std::size_t kMaxJwksKeys = 32;   // A JWT without `kid` is checked against each.

std::unexpected<core::Error> unsupported_jwt_key() {
  return core::fail(core::Errc::invalid,
                    "unsupported key type; use RSA with 2048 to 8192 bits, EC on P-256, P-384 or "
                    "P-521, Ed25519 or Ed448");
}

/// Returns a number of the key as a JWK field, padded with zeros to `min_bytes`.
std::string jwk_number(const EVP_PKEY& key, const char* name, int min_bytes = 0) {
  BIGNUM* number = nullptr;
  if (EVP_PKEY_get_bn_param(&key, name, &number) != 1) return "";
  const int size = std::max(BN_num_bytes(number), min_bytes);
  std::string bytes(static_cast<std::size_t>(size), '\0');
  BN_bn2binpad(number, reinterpret_cast<unsigned char*>(bytes.data()), size);
  BN_free(number);
  std::string text;
  core::append_base64(bytes, text, core::Base64::url);
  std::erase(text, '=');
  return text;
}

/// cjose cannot read PEM. It rejects the result unless the key is RSA or on a NIST curve.
nlohmann::json jwk_of(const EVP_PKEY& key) {
  if (EVP_PKEY_is_a(&key, "RSA") == 1) {
    return {{"kty", "RSA"},
            {"n", jwk_number(key, OSSL_PKEY_PARAM_RSA_N)},
            {"e", jwk_number(key, OSSL_PKEY_PARAM_RSA_E)}};
  }
  if (EVP_PKEY_is_a(&key, "EC") != 1) return nlohmann::json::object();
  const int bits = EVP_PKEY_get_bits(&key);
  return {{"kty", "EC"},
          {"crv", fmt::format("P-{}", bits)},
          {"x", jwk_number(key, OSSL_PKEY_PARAM_EC_PUB_X, (bits + 7) / 8)},
          {"y", jwk_number(key, OSSL_PKEY_PARAM_EC_PUB_Y, (bits + 7) / 8)}};
}

std::string jwk_text(const nlohmann::json& jwk, const char* name) {
  const auto found = jwk.find(name);
  return found != jwk.end() && found->is_string() ? found->get<std::string>() : "";
}

const unsigned char* octets_of(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

/// RFC 8037.
bool has_eddsa_signature(EVP_PKEY& key, std::string_view jwt) {
  const std::size_t last_dot = jwt.rfind('.');
  if (last_dot == std::string_view::npos) return false;
  const auto signature = core::decode_unpadded_base64url(jwt.substr(last_dot + 1));
  const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(),
                                                                        EVP_MD_CTX_free);
  return signature && context &&
         EVP_DigestVerifyInit(context.get(), nullptr, nullptr, nullptr, &key) == 1 &&
         EVP_DigestVerify(context.get(), octets_of(*signature), signature->size(), octets_of(jwt),
                          last_dot) == 1;
}

bool has_jose_signature(const cjose_jwk_t& key, std::string_view jwt) {
  const std::unique_ptr<cjose_jws_t, decltype(&cjose_jws_release)> signature(
      cjose_jws_import(jwt.data(), jwt.size(), nullptr), cjose_jws_release);
  return signature && cjose_jws_verify(signature.get(), &key, nullptr);
}

}  // namespace

core::Result<JwtPublicKey> JwtPublicKey::from_edwards_jwk(const nlohmann::json& jwk) {
  const std::string curve = jwk_text(jwk, "crv");
  const auto point = core::decode_unpadded_base64url(jwk_text(jwk, "x"));
  if (!point || (curve != "Ed25519" && curve != "Ed448")) return unsupported_jwt_key();
  const int type = curve == "Ed448" ? EVP_PKEY_ED448 : EVP_PKEY_ED25519;
  EVP_PKEY* imported = EVP_PKEY_new_raw_public_key(type, nullptr, octets_of(*point), point->size());
  ERR_clear_error();
  if (imported == nullptr) return unsupported_jwt_key();
  JwtPublicKey key;
  key.edwards_key_.reset(imported, EVP_PKEY_free);
  key.id_ = jwk_text(jwk, "kid");
  return key;
}

core::Result<JwtPublicKey> JwtPublicKey::from_jwk(const nlohmann::json& jwk) {
  if (jwk_text(jwk, "kty") == "OKP") return from_edwards_jwk(jwk);
  const std::string json = jwk.dump();
  cjose_jwk_t* imported = cjose_jwk_import(json.data(), json.size(), nullptr);
  ERR_clear_error();
  if (imported == nullptr) return unsupported_jwt_key();
  JwtPublicKey key;
  key.key_.reset(imported, cjose_jwk_release);
  key.id_ = jwk_text(jwk, "kid");
  const cjose_jwk_kty_t type = cjose_jwk_get_kty(imported, nullptr);
  const std::size_t bits = cjose_jwk_get_keysize(imported, nullptr);
  const bool is_valid_rsa = type == CJOSE_JWK_KTY_RSA && bits >= kMinRsaBits && bits <= kMaxRsaBits;
  if (!is_valid_rsa && type != CJOSE_JWK_KTY_EC) return unsupported_jwt_key();
  return key;
}

core::Result<JwtPublicKey> JwtPublicKey::from_pem(std::string_view pem) {
  const OpensslPtr<BIO> input(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  OpensslPtr<EVP_PKEY> key(PEM_read_bio_PUBKEY(input.get(), nullptr, no_password, nullptr));
  ERR_clear_error();
  if (key && (EVP_PKEY_is_a(key.get(), "ED25519") == 1 || EVP_PKEY_is_a(key.get(), "ED448") == 1)) {
    JwtPublicKey edwards;
    edwards.edwards_key_ = std::move(key);
    return edwards;
  }
  if (key) return from_jwk(jwk_of(*key));
  return core::fail(
      core::Errc::invalid,
      "the file has no PEM public key; create one with `openssl pkey -in PRIVATE_KEY -pubout`");
}

core::Result<std::vector<JwtPublicKey>> JwtPublicKey::from_jwks(std::string_view json) {
  TRY(const auto document, core::read_json<nlohmann::json>(json));
  const auto list = document.find("keys");
  if (list == document.end() || !list->is_array() || list->size() > kMaxJwksKeys) {
    return core::fail(core::Errc::invalid,
                      fmt::format(R"(the document must be {{"keys":[...]}}, with at most {} keys)",
                                  kMaxJwksKeys));
  }
  std::vector<JwtPublicKey> keys;
  for (const nlohmann::json& entry : *list) {
    if (!entry.is_object() || (entry.contains("use") && entry["use"] != "sig")) continue;
    if (auto key = from_jwk(entry)) keys.push_back(std::move(*key));
  }
  return keys;
}

bool JwtPublicKey::has_signed(std::string_view jwt) const {
  const bool is_valid =
      edwards_key_ ? has_eddsa_signature(*edwards_key_, jwt) : has_jose_signature(*key_, jwt);
  ERR_clear_error();  // TLS connections on this thread would take these errors for their own.
  return is_valid;
}

}  // namespace adapters
