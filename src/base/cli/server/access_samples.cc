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
    sample.help = "Requests refused for their token";
    sample.labels = {{"token", is_wrong ? "wrong" : "lacking"}};
    sample.value = static_cast<double>(count.load(std::memory_order_relaxed));
  }
  if (certificate == nullptr) return samples;
  Sample& ends = samples.emplace_back();
  ends.name = "clouduler_certificate_ends_seconds";
  ends.help = "When the certificate ends, as a Unix time";
  ends.kind = Sample::Kind::gauge;
  ends.value = static_cast<double>(certificate->ends_ms() / 1000);
  return samples;
}

}  // namespace app
