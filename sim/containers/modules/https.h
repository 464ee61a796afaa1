#pragma once

#include <fmt/format.h>

#include <functional>
#include <set>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "containers/ports/https.h"
#include "sim/base/timers.h"
#include "sim/base/world.h"

namespace sim {

class SimProxyHost final : public ports::ProxyHost {
 public:
  std::string document;
  std::function<ports::Task<void>()> before_write;  // For a slow host.

  ports::Task<core::Result<void>> configure(std::string text, std::string /*thumbprint*/) override {
    if (before_write) co_await before_write();
    document = std::move(text);
    co_return core::Result<void>();
  }
  ports::Task<core::Result<void>> clear() override { return configure("", ""); }
};

/// A CA, DNS and a hosting provider, which every machine reaches. A certificate is the text
/// `NAME BEGINS_MS ENDS_MS` on the last line.
class SimInternet final : public ports::CertificateCodec,
                          public ports::AcmeClient,
                          public ports::AddressCommand {
 public:
  explicit SimInternet(SimWorld& world) : world_(world), timers_(world) {}

  std::set<std::string> domains;  // Those that lead to the cluster.
  bool is_ca_down = false;
  core::WallMs lifetime_ms = core::WallMs{90} * 24 * 3'600'000;
  core::Time order_takes = std::chrono::seconds(5);
  std::vector<core::Time> orders;  // When each began.

  std::string address;            // The node to which the provider leads the public address.
  std::set<std::string> refused;  // Nodes whose calls to the provider fail.

  core::Result<container::Certificate> read(const std::string& pem) const override {
    container::Certificate certificate{
        .names = {""}, .chain = pem.substr(pem.rfind('\n') + 1), .key = ""};
    std::istringstream words(certificate.chain);
    if (words >> certificate.names[0] >> certificate.begins_ms >> certificate.ends_ms &&
        certificate.begins_ms >= 0 && certificate.ends_ms >= 0) {
      return certificate;
    }
    return core::fail(core::Errc::invalid, "there is no PEM certificate");
  }
  std::string make_account_key() const override { return "account"; }
  container::Certificate make_default_certificate(core::WallMs /*now_ms*/) const override {
    return {.names = {}, .chain = "default", .key = ""};
  }
  core::Result<std::string> thumbprint(const std::string& key) const override {
    if (key == make_account_key()) return "thumbprint";
    return core::fail(core::Errc::invalid, "not a P-256 key");
  }

  ports::Task<core::Result<void>> check_installed() override { co_return core::Result<void>(); }

  ports::Task<core::Result<std::string>> order(ports::CertificateOrder order) override {
    orders.push_back(world_.now());
    co_await world_.pass(order_takes);
    if (is_ca_down || !domains.contains(order.domain)) {
      co_return core::fail(core::Errc::unavailable, "lego failed");
    }
    const core::WallMs now_ms = timers_.wall_now();
    co_return fmt::format("{} {} {}", order.domain, now_ms, now_ms + lifetime_ms);
  }

  ports::Task<core::Result<std::vector<container::AddressProbe>>> probe(
      std::string domain, std::string /*thumbprint*/) override {
    co_await world_.pass(std::chrono::milliseconds(20));
    std::vector<container::AddressProbe> found;
    if (domains.contains(domain)) {
      found.push_back({"192.0.2.1", container::AddressProbe::Http::this_cluster, true});
    }
    co_return found;
  }

  ports::Task<core::Result<void>> run(std::string node, container::NodeFacts /*facts*/) override {
    co_await world_.pass(std::chrono::milliseconds(200));
    if (refused.contains(node)) co_return core::fail(core::Errc::unavailable, "refused");
    address = node;
    co_return core::Result<void>();
  }

 private:
  SimWorld& world_;
  SimTimers timers_;
};

}  // namespace sim
