#pragma once

#include <map>
#include <optional>
#include <string>

#include "containers/service/modules/https/proxy_keeper.h"

namespace drivers {

/// On the leader, checks the domains and orders their certificates.
class CertificateKeeper {
 public:
  /// The arguments must outlive this object.
  CertificateKeeper(const ModuleContext& context, ProxyKeeper& proxy,
                    const ports::CertificateCodec& codec, ports::AcmeClient& acme)
      : context_(context), proxy_(proxy), codec_(codec), acme_(acme) {}

  ports::Task<void> run();

  /// Why this node could not order as the leader; empty: it can, or need not.
  const std::string& obstacle() const { return obstacle_; }

 private:
  struct Probe {
    core::Time due{};
    std::uint32_t failures = 0;
    core::Time reachable_until{};  // Until then, an order may rely on this check.
  };

  bool is_leading() const;
  ports::Task<void> keep_ordering();
  ports::Task<void> take_step();
  ports::Task<void> order(container::BeginOrder begin, ports::CertificateOrder request);
  ports::Task<core::Result<void>> store(std::string pem, ports::CertificateOrder request);
  ports::Task<void> keep_checking();
  std::optional<std::string> find_due_domain();
  ports::Task<void> check(std::string domain);

  const ModuleContext& context_;
  ProxyKeeper& proxy_;
  const ports::CertificateCodec& codec_;
  ports::AcmeClient& acme_;
  std::map<std::string, Probe> probes_;
  std::string obstacle_;
};

}  // namespace drivers
