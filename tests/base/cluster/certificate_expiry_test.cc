#include "base/cluster/certificate_expiry.h"

#include <gtest/gtest.h>

#include <string>

namespace cluster {
namespace {

std::string certificate_verdict(core::WallMs left_ms) {
  Problems found;
  check_certificate_expiry(
      found, {{"expiring", Severity::warning, ""}, {"expired", Severity::critical, ""}}, "a",
      "the certificate", left_ms);
  return found.empty() ? "" : found.front().id() + " " + found.front().text;
}

TEST(CertificateExpiryTest, WarnsForTwoWeeksAndThenReportsTheExpiry) {
  constexpr core::WallMs kTwoWeeksMs = core::WallMs{14} * 86'400'000;
  EXPECT_EQ(certificate_verdict(kTwoWeeksMs), "");
  EXPECT_EQ(certificate_verdict(kTwoWeeksMs - 1),
            "expiring:a the certificate expires within 14 days");
  EXPECT_EQ(certificate_verdict(1), "expiring:a the certificate expires within 1 day");
  EXPECT_EQ(certificate_verdict(0), "expired:a the certificate has expired");
}

}  // namespace
}  // namespace cluster
