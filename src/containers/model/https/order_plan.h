#pragma once

#include <map>
#include <optional>
#include <string>

#include "base/core/plausible_time.h"
#include "containers/model/https/certificates.h"
#include "containers/model/state/state.h"

namespace container {

/// The longest run of the ACME client. No other order begins while one may still be running.
inline constexpr core::WallMs kOrderTimeoutMs = 120'000;

/// A certificate is renewed after two thirds of its lifetime.
core::WallMs renewal_time(const Certificate& certificate);

/// The earliest time of the next order, for each domain whose certificate the cluster orders. It
/// allows for the backoff and for the CA's rate limits. A domain that awaits its first check is
/// left out.
std::map<std::string, core::WallMs> plan_order_times(const State& state,
                                                     const Certificates& certificates,
                                                     core::WallMs now_ms);

/// The order that the leader should begin now.
std::optional<BeginOrder> plan_order(const State& state, const Certificates& certificates,
                                     core::WallMs now_ms);

/// The secret of an ordered certificate that has expired, and that no domain or service uses.
std::optional<FileKey> plan_certificate_removal(const State& state,
                                                const Certificates& certificates,
                                                const core::PlausibleTime& now);

}  // namespace container
