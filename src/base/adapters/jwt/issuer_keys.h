#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "base/adapters/jwt/public_key.h"
#include "base/core/time.h"
#include "base/ports/jwt_keys.h"

namespace adapters {

/// Returns `url` without its query, and with `***` for its user and password. If the end of a
/// password is ambiguous, `***` replaces all text that could be secret.
std::string url_for_messages(std::string_view url);

/// Where and how often an issuer's JWKS document is fetched.
struct JwksSource {
  std::string url;  // For messages.
  /// Blocks until the document has arrived, or until soon after its argument is set.
  std::function<core::Result<std::string>(const std::atomic<bool>& cancel)> fetch;
  /// Bounds how long a node accepts a key that the issuer has withdrawn.
  core::Time refresh_interval = std::chrono::minutes(5);
  /// Keeps JWTs with invented key IDs from flooding the issuer with requests.
  core::Time min_interval = std::chrono::seconds(5);
};

/// An empty `ca_file` selects the system's CAs. invalid: the URL is neither HTTPS nor on loopback.
core::Result<JwksSource> jwks_source(const std::string& url, const std::string& ca_file);

/// An issuer's configured keys, and those of its JWKS document, which a thread keeps up to date. If
/// a fetch fails, the previous keys stay in use.
class IssuerKeys final : public ports::JwtKeys {
 public:
  IssuerKeys(std::vector<JwtPublicKey> configured, std::optional<JwksSource> source);
  ~IssuerKeys() override;

  core::Result<void> verify(std::string_view jwt, std::string_view key_id) override;
  std::uint64_t version() const override { return version_.load(); }
  std::optional<Fetches> fetches() const override;

 private:
  bool has_refreshed_for(std::string_view jwt);
  core::Result<void> refresh(const JwksSource& source);
  void keep_refreshing(const JwksSource& source);

  const std::vector<JwtPublicKey> configured_;
  std::string document_;  // The last valid one. Only the thread uses it.
  std::atomic<std::uint64_t> version_{0};
  std::atomic<bool> is_stopping_{false};
  std::mutex mutex_;                                       // Guards the next five members.
  std::shared_ptr<const std::vector<JwtPublicKey>> keys_;  // Configured and fetched.
  bool is_refresh_wanted_ = false;
  std::uint64_t begun_fetches_ = 0;
  std::uint64_t last_success_ = 0;  // The number of that fetch.
  /// For the hash of each JWT with an unknown key, the fetches that had begun when it first came.
  std::map<std::size_t, std::uint64_t> unknown_;
  std::atomic<std::uint64_t> failures_{0};
  std::atomic<bool> is_healthy_{false};
  std::condition_variable changed_;
  std::thread thread_;  // Runs only if there is a source.
};

}  // namespace adapters
