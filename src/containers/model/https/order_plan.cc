#include "containers/model/https/order_plan.h"

#include <algorithm>
#include <array>
#include <vector>

#include "containers/model/https/domains.h"
#include "containers/model/state/files.h"

namespace container {
namespace {

using core::WallMs;

constexpr WallMs kOrderMinuteMs = 60'000;
constexpr WallMs kOrderHourMs = 60 * kOrderMinuteMs;
constexpr WallMs kOrderWeekMs = kOrderHourMs * 24 * 7;

// Let's Encrypt allows 5 failed validations of a domain in an hour. These delays give at most 4.
constexpr std::array<WallMs, 7> kRetryMinutes{5, 20, 30, 60, 120, 240, 360};
constexpr WallMs kEarlyRetryMs = 20 * kOrderMinuteMs;
/// The check can be wrong, for example behind NAT, so the CA is asked in the end anyway.
constexpr WallMs kUnreachableWaitMs = 10 * kOrderMinuteMs;

struct RateLimit {
  std::size_t count = 0;
  WallMs period_ms = 0;
};
// Let's Encrypt's limits on certificates and orders.
constexpr RateLimit kLimitOfDomain{5, kOrderWeekMs};
constexpr RateLimit kLimitOfRegisteredDomain{50, kOrderWeekMs};  // Renewals are exempt.
constexpr RateLimit kLimitOfAccount{300, 3 * kOrderHourMs};

/// A date more than a day ahead came from a wrong clock, and delays nothing.
WallMs believable(WallMs stored_ms, WallMs now_ms) {
  return stored_ms > now_ms + 24 * kOrderHourMs ? 0 : stored_ms;
}

/// When the limit allows one more event after those at `times`.
WallMs allowed_after(std::vector<WallMs> times, RateLimit limit, WallMs now_ms) {
  if (times.size() < limit.count) return 0;
  for (WallMs& time : times) time = believable(time, now_ms);
  std::ranges::sort(times);
  return times[times.size() - limit.count] + limit.period_ms;
}

/// The last two labels. That puts all names below a suffix such as co.uk into one limit, which is
/// stricter than the CA.
std::string registered_domain(const std::string& domain) {
  return domain.substr(domain.rfind('.', domain.rfind('.') - 1) + 1);
}

WallMs after_backoff(const DomainRow& row, WallMs now_ms) {
  if (row.failures == 0) return 0;
  const std::size_t step = std::min<std::size_t>(row.failures, kRetryMinutes.size()) - 1;
  const WallMs delay_ms = kRetryMinutes.at(step) * kOrderMinuteMs;
  return believable(row.orders_ms.back(), now_ms) +
         (row.may_retry_early ? std::min(delay_ms, kEarlyRetryMs) : delay_ms);
}

/// When Let's Encrypt's limits allow the next order. Other CAs have other limits, or none.
class OrderLimits {
 public:
  OrderLimits(const HttpsState& https, WallMs now_ms) : now_ms_(now_ms) {
    applies_ = https.settings.acme_directory == kLetsEncrypt;
    if (!applies_) return;
    std::vector<WallMs> orders;
    std::map<std::string, std::vector<WallMs>> issued;
    for (const auto& [domain, row] : https.domains) {
      orders.append_range(row.orders_ms);
      issued[registered_domain(domain)].append_range(row.issued_ms);
    }
    account_ms_ = allowed_after(std::move(orders), kLimitOfAccount, now_ms);
    for (auto& [name, times] : issued) {
      registered_ms_[name] = allowed_after(std::move(times), kLimitOfRegisteredDomain, now_ms);
    }
  }

  WallMs allowed(const std::string& domain, const DomainRow& row, bool is_renewal) const {
    if (!applies_) return 0;
    const auto shared = registered_ms_.find(registered_domain(domain));
    return std::max({account_ms_, allowed_after(row.issued_ms, kLimitOfDomain, now_ms_),
                     is_renewal || shared == registered_ms_.end() ? 0 : shared->second});
  }

 private:
  WallMs now_ms_;
  bool applies_ = false;
  WallMs account_ms_ = 0;
  std::map<std::string, WallMs> registered_ms_;
};

}  // namespace

WallMs renewal_time(const Certificate& certificate) {
  return certificate.ends_ms - (certificate.ends_ms - certificate.begins_ms) / 3;
}

std::map<std::string, WallMs> plan_order_times(const State& state, const Certificates& certificates,
                                               WallMs now_ms) {
  const HttpsSettings& settings = state.https.settings;
  std::map<std::string, WallMs> times;
  if (!settings.is_enabled || settings.email.empty()) return times;
  const OrderLimits limits(state.https, now_ms);
  for (const auto& [domain, users] : domain_users(state)) {
    const ChosenCertificate chosen = choose_certificate(certificates, domain);
    const DomainRow row = state.https.row_of(domain);
    const bool is_unchecked = row.check.result == DomainCheck::Result::none;
    if (chosen.is_own() || (settings.checks_domains && is_unchecked)) continue;
    const bool is_renewal =
        chosen.certificate != nullptr && chosen.certificate->directory == settings.acme_directory;
    const bool is_unreachable = settings.checks_domains && !row.check.is_reachable;
    times[domain] =
        std::max({is_renewal ? renewal_time(*chosen.certificate) : 0, after_backoff(row, now_ms),
                  is_unreachable ? believable(row.unreachable_ms, now_ms) + kUnreachableWaitMs : 0,
                  limits.allowed(domain, row, is_renewal)});
  }
  return times;
}

std::optional<BeginOrder> plan_order(const State& state, const Certificates& certificates,
                                     WallMs now_ms) {
  for (const auto& [domain, row] : state.https.domains) {
    if (row.is_ordering && now_ms < believable(row.orders_ms.back(), now_ms) + kOrderTimeoutMs) {
      return std::nullopt;
    }
  }
  const auto times = plan_order_times(state, certificates, now_ms);
  const auto first =
      std::ranges::min_element(times, {}, [](const auto& one) { return one.second; });
  if (first == times.end() || first->second > now_ms) return std::nullopt;
  return BeginOrder{.lead = state.lead.index,
                    .domain = first->first,
                    .seen = state.https.row_of(first->first).order,
                    .at_ms = now_ms};
}

std::optional<FileKey> plan_certificate_removal(const State& state,
                                                const Certificates& certificates,
                                                const core::PlausibleTime& now) {
  for (const auto& [secret, certificate] : certificates) {
    if (certificate->directory.empty() || !now.has_passed(certificate->ends_ms)) continue;
    FileKey file{true, secret};
    const auto is_covered = [&](const auto& user) { return certificate->covers(user.first); };
    if (secret.starts_with(kOrderedCertificatePrefix) && users_of(state, file).empty() &&
        std::ranges::none_of(domain_users(state), is_covered)) {
      return file;
    }
  }
  return std::nullopt;
}

}  // namespace container
