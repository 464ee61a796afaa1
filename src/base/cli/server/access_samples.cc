#include "base/cli/server/access_samples.h"

namespace app {

using drivers::Sample;

std::vector<Sample> access_samples(const drivers::TokenBook& tokens,
                                   const adapters::CertificateFiles* certificate) {
  std::vector<Sample> samples;
  const auto& refusals = tokens.refusals();
  for (const bool is_wrong : {true, false}) {
    const auto& count = is_wrong ? refusals.wrong : refusals.lacking;
    Sample& sample = samples.emplace_back();
    sample.name = "clouduler_access_refusals_total";
    sample.help =
        "Requests rejected because the access token was invalid or lacked a required grant";
    sample.labels = {{"token", is_wrong ? "wrong" : "lacking"}};
    sample.value = static_cast<double>(count.load(std::memory_order_relaxed));
  }
  if (certificate == nullptr) return samples;
  Sample& ends = samples.emplace_back();
  ends.name = "clouduler_certificate_ends_seconds";
  ends.help = "Expiry time of the TLS certificate, in seconds since the Unix epoch";
  ends.kind = Sample::Kind::gauge;
  ends.value = static_cast<double>(certificate->ends_ms() / 1000);
  return samples;
}

}  // namespace app
