#include "base/cli/server/access_samples.h"

#include "base/drivers/access/jwt_verifier.h"

namespace app {

using drivers::Sample;

namespace {

void add_jwks_samples(std::vector<Sample>& samples, const drivers::JwtVerifier& jwts) {
  std::vector<Sample> failures;
  for (const drivers::JwtVerifier::Issuer& issuer : jwts.issuers()) {
    const auto fetches = issuer.keys->fetches();
    if (!fetches) continue;
    samples.push_back(drivers::sample_of("clouduler_jwks_healthy",
                                         "1 if the last fetch of an issuer's JWKS succeeded",
                                         Sample::Kind::gauge, fetches->is_healthy ? 1 : 0));
    failures.push_back(drivers::sample_of(
        "clouduler_jwks_fetch_failures_total", "Failed fetches of an issuer's JWKS",
        Sample::Kind::counter, static_cast<double>(fetches->failures)));
    samples.back().labels = failures.back().labels = {{"issuer", issuer.settings.issuer}};
  }
  samples.insert(samples.end(), failures.begin(), failures.end());
}

}  // namespace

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
  if (tokens.jwts() != nullptr) add_jwks_samples(samples, *tokens.jwts());
  if (certificate == nullptr) return samples;
  Sample& ends = samples.emplace_back();
  ends.name = "clouduler_certificate_ends_seconds";
  ends.help = "Expiry time of the TLS certificate, in seconds since the Unix epoch";
  ends.kind = Sample::Kind::gauge;
  ends.value = static_cast<double>(certificate->ends_ms() / 1000);
  return samples;
}

}  // namespace app
