#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "base/ports/jwt_keys.h"

namespace sim {

/// The keys at an issuer's JWKS URL. A signature is valid if it equals the ID of its key.
class FakeJwtKeys final : public ports::JwtKeys {
 public:
  void publish(std::set<std::string> ids) {
    ids_ = std::move(ids);
    ++version_;
  }

  core::Result<void> verify(std::string_view jwt, std::string_view key_id) override {
    ++verifications;
    if (version_ == 0) return core::fail(core::Errc::unavailable, "no keys");
    if (!ids_.contains(std::string(key_id))) {
      const bool is_pending =
          first_seen_.try_emplace(std::string(jwt), version_).first->second == version_;
      return core::fail(is_pending ? core::Errc::unavailable : core::Errc::not_found,
                        "unknown key");
    }
    if (jwt.substr(jwt.rfind('.') + 1) == key_id) return {};
    return core::fail(core::Errc::invalid, "wrong signature");
  }

  std::uint64_t version() const override { return version_; }

  int verifications = 0;

 private:
  std::set<std::string> ids_;
  std::map<std::string, std::uint64_t> first_seen_;  // The version, for JWTs with an unknown key.
  std::uint64_t version_ = 0;
};

}  // namespace sim
