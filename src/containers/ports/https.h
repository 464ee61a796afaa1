#pragma once

#include <string>
#include <vector>

#include "base/core/result.h"
#include "base/ports/task.h"
#include "containers/model/https/certificates.h"
#include "containers/model/https/domains.h"
#include "containers/model/https/order_plan.h"
#include "containers/model/https/proxy_stack.h"

// containers/adapters/https and sim/containers/modules/https.h implement these classes.

namespace ports {

/// Keys and certificates as PEM. The methods only compute, and any thread may call them.
class CertificateCodec {
 public:
  virtual ~CertificateCodec() = default;

  /// Finds a private key and its certificate chain in the text. invalid: the reason, which quotes
  /// nothing from the text.
  virtual core::Result<container::Certificate> read(const std::string& pem) const = 0;

  virtual std::string make_account_key() const = 0;

  /// A certificate that no client trusts, for connections to a name that has no other.
  virtual container::Certificate make_default_certificate(core::WallMs now_ms) const = 0;

  /// The key's JWK thumbprint, with which a response to an ACME challenge ends.
  virtual core::Result<std::string> thumbprint(const std::string& account_key) const = 0;
};

struct CertificateOrder {
  container::HttpsSettings settings;
  std::string account_key;
  std::string domain;
};

/// Orders certificates with the HTTP challenge, which ProxyHost answers on every node.
class AcmeClient {
 public:
  virtual ~AcmeClient() = default;

  /// Fails if this machine cannot order, because it lacks the program.
  virtual Task<core::Result<void>> check_installed() = 0;

  /// Returns the new key and its certificate chain, within container::kOrderTimeoutMs. unknown: the
  /// CA may have issued a certificate.
  virtual Task<core::Result<std::string>> order(CertificateOrder order) = 0;

  /// Sends a challenge to each address of the domain, as the CA would. The result is ordered by
  /// address. An error means that DNS has given no definite answer.
  virtual Task<core::Result<std::vector<container::AddressProbe>>> probe(
      std::string domain, std::string thumbprint) = 0;
};

/// This machine's side of the proxy. Calls do not overlap.
class ProxyHost {
 public:
  virtual ~ProxyHost() = default;

  /// Gives the proxy its dynamic configuration, which outlives this process, and answers challenges
  /// with `thumbprint` from now on. Cheap if nothing has changed.
  virtual Task<core::Result<void>> configure(std::string document, std::string thumbprint) = 0;

  /// Removes the configuration with its keys, and stops answering.
  virtual Task<core::Result<void>> clear() = 0;
};

/// The operator's program that leads a provider's address or a DNS record to this machine.
class AddressCommand {
 public:
  virtual ~AddressCommand() = default;

  /// Even after an error or a timeout, the provider may carry out the request at any later time.
  virtual Task<core::Result<void>> run(std::string node, container::NodeFacts facts) = 0;
};

}  // namespace ports
