#include "base/adapters/jwt/issuer_keys.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "base/adapters/curl/curl_client.h"
#include "base/adapters/http/loopback.h"
#include "base/core/url.h"

namespace adapters {
namespace {

constexpr std::uint64_t kMaxJwksBytes = 1 << 20;  // Enough for every key with a certificate chain.
constexpr std::size_t kMaxUnknownJwts = 100'000;  // A forgotten one only waits for another fetch.
constexpr core::Time kJwksTimeout = std::chrono::seconds(10);

core::Result<std::string> fetch_jwks(CurlRequest request, const std::atomic<bool>& cancel) {
  request.cancel = &cancel;
  TRY(CurlResponse response, send_blocking(std::move(request)));
  if (!response.problem.empty()) return core::fail(core::Errc::unavailable, response.brief_problem);
  if (response.status == 200) return std::move(response.body);
  return core::fail(core::Errc::unavailable,
                    fmt::format("the server returned status {} instead of 200", response.status));
}

}  // namespace

std::string url_for_messages(std::string_view url) {
  const std::size_t colon = url.find(':');
  const bool has_scheme = colon > 0 && colon == core::split_url(url).scheme.size();
  const std::string scheme(url.substr(0, has_scheme ? colon + 3 : 0));
  url.remove_prefix(scheme.size());
  const std::string_view visible = url.substr(0, url.find_first_of("?#"));
  const std::size_t at = url.rfind('@');
  if (at != std::string_view::npos && url.find(':') < at && url.find_first_of("/?#") < at) {
    // The '@' either ends a password with unescaped characters, or is in the path or the query.
    return fmt::format("{}***{}", scheme, visible.substr(std::min(at, visible.size())));
  }
  const std::size_t user_end = visible.rfind('@', visible.find('/'));
  if (user_end == std::string_view::npos) return fmt::format("{}{}", scheme, visible);
  return fmt::format("{}***{}", scheme, visible.substr(user_end));
}

core::Result<JwksSource> jwks_source(const std::string& url, const std::string& ca_file) {
  const auto origin = curl_origin(url);
  const bool is_local = origin && is_loopback_host(core::split_address(origin->host).host);
  if (!origin || (origin->scheme != "https" && !is_local)) {
    return core::fail(
        core::Errc::invalid,
        "must be an https:// URL without a user name; http:// is allowed only on loopback");
  }
  CurlRequest request;
  request.url = url;
  request.max_response_bytes = kMaxJwksBytes;
  request.timeout = kJwksTimeout;
  request.ca_bundle = ca_file;
  request.may_use_proxy = !is_local;
  return JwksSource{url_for_messages(url),
                    [request](const auto& cancel) { return fetch_jwks(request, cancel); }};
}

IssuerKeys::IssuerKeys(std::vector<JwtPublicKey> configured, std::optional<JwksSource> source)
    : configured_(std::move(configured)),
      keys_(std::make_shared<const std::vector<JwtPublicKey>>(configured_)) {
  if (source) thread_ = std::thread([this, from = std::move(*source)] { keep_refreshing(from); });
}

IssuerKeys::~IssuerKeys() {
  if (!thread_.joinable()) return;
  {
    const std::scoped_lock lock(mutex_);
    is_stopping_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

core::Result<void> IssuerKeys::verify(std::string_view jwt, std::string_view key_id) {
  std::unique_lock lock(mutex_);
  const auto keys = keys_;
  const bool has_fetched = version() > 0;
  lock.unlock();
  bool is_key_known = !thread_.joinable();
  for (const JwtPublicKey& key : *keys) {
    const bool is_named = !key_id.empty() && key.id() == key_id;
    if ((is_named || key_id.empty() || key.id().empty()) && key.has_signed(jwt)) return {};
    is_key_known = is_key_known || is_named;
  }
  if (is_key_known) {
    return core::fail(core::Errc::invalid, "the JWT's signature does not match its issuer's keys");
  }
  if (!has_fetched) {
    return core::fail(core::Errc::unavailable,
                      "this node has not yet fetched the keys of the JWT's issuer; retry shortly");
  }
  if (!has_refreshed_for(jwt)) {
    return core::fail(core::Errc::unavailable,
                      fmt::format("this node does not know the JWT's key (kid '{:.80}'), and is "
                                  "fetching the keys of its issuer; retry shortly",
                                  key_id));
  }
  // The fetch may have ended after the keys were compared.
  lock.lock();
  const bool are_keys_current = keys_ == keys;
  lock.unlock();
  if (!are_keys_current) return verify(jwt, key_id);
  return core::fail(
      core::Errc::not_found,
      fmt::format("no key at the issuer's jwks_url matches the JWT (kid '{:.80}')", key_id));
}

/// Asks for a refresh. Returns whether one has succeeded that began after this JWT first came.
bool IssuerKeys::has_refreshed_for(std::string_view jwt) {
  const std::scoped_lock lock(mutex_);
  is_refresh_wanted_ = true;
  changed_.notify_all();
  if (unknown_.size() >= kMaxUnknownJwts) unknown_.clear();
  const auto first = unknown_.try_emplace(std::hash<std::string_view>()(jwt), begun_fetches_).first;
  return last_success_ > first->second;
}

std::optional<ports::JwtKeys::Fetches> IssuerKeys::fetches() const {
  if (!thread_.joinable()) return std::nullopt;
  return Fetches{failures_.load(), is_healthy_.load()};
}

core::Result<void> IssuerKeys::refresh(const JwksSource& source) {
  TRY(std::string document, source.fetch(is_stopping_));
  if (version() > 0 && document == document_) return {};
  TRY(std::vector<JwtPublicKey> keys, JwtPublicKey::from_jwks(document));
  spdlog::info("access: loaded {} JWT keys from {}", keys.size(), source.url);
  document_ = std::move(document);
  keys.insert(keys.end(), configured_.begin(), configured_.end());
  const std::scoped_lock lock(mutex_);
  keys_ = std::make_shared<const std::vector<JwtPublicKey>>(std::move(keys));
  ++version_;
  return {};
}

void IssuerKeys::keep_refreshing(const JwksSource& source) {
  std::string logged_problem;
  while (!is_stopping_) {
    std::unique_lock lock(mutex_);
    begun_fetches_ += 1;
    is_refresh_wanted_ = false;
    lock.unlock();
    const auto refreshed = refresh(source);
    is_healthy_ = refreshed.has_value();
    failures_ += refreshed ? 0 : 1;
    const std::string problem = refreshed ? "" : refreshed.error().context;
    if (!refreshed && problem != logged_problem && !is_stopping_) {
      spdlog::warn("access: cannot fetch JWT keys from {}: {}; {}retrying", source.url, problem,
                   version() > 0 ? "keeping the previous keys and " : "");
    }
    logged_problem = problem;
    lock.lock();
    if (refreshed) last_success_ = begun_fetches_;
    changed_.wait_for(lock, source.min_interval, [this] { return is_stopping_.load(); });
    if (refreshed) {
      changed_.wait_for(lock, source.refresh_interval - source.min_interval,
                        [this] { return is_stopping_ || is_refresh_wanted_; });
    }
  }
}

}  // namespace adapters
