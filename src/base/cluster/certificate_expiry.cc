#include "base/cluster/certificate_expiry.h"

#include <fmt/format.h>

#include <utility>

namespace cluster {

void check_certificate_expiry(Problems& problems, const CertificateProblemKinds& kinds,
                              std::string subject, std::string_view name, core::WallMs left_ms) {
  constexpr core::WallMs kDayMs = 86'400'000;
  constexpr core::WallMs kNoticeDays = 14;  // A node renews its own certificate with 30 days left.
  if (left_ms <= 0) {
    add(problems, kinds.expired, std::move(subject), fmt::format("{} has expired", name));
  } else if (left_ms < kNoticeDays * kDayMs) {
    const core::WallMs days = left_ms / kDayMs + 1;
    add(problems, kinds.expiring, std::move(subject),
        fmt::format("{} expires within {} day{}", name, days, days == 1 ? "" : "s"));
  }
}

}  // namespace cluster
