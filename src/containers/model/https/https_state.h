#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/core/ids.h"
#include "base/core/time.h"

// The state and the commands of HTTPS and of the public address. Stored: fields are only ever
// appended, and the numbers of enumerators stay. See docs/internals/https.md.

namespace container {

inline constexpr const char* kLetsEncrypt = "https://acme-v02.api.letsencrypt.org/directory";
inline constexpr std::size_t kMaxHttpsTextBytes = 300;  // Of a stored failure.

struct HttpsSettings {
  bool is_enabled = false;
  std::string email = {};  // Of the ACME account. Empty: the cluster orders no certificates.
  std::string acme_directory = kLetsEncrypt;
  std::string acme_ca = {};  // PEM, which verifies the ACME server. Empty: the system's CAs do.
  std::string image = "traefik:v3.7";
  std::vector<std::string> trusted_proxies = {};  // Addresses and ranges of load balancers.
  bool checks_domains = true;
  bool operator==(const HttpsSettings&) const = default;
};

/// Whether a domain leads to this cluster, as seen from the leader.
struct DomainCheck {
  enum class Result : std::uint8_t { none, ok, wrong_dns, closed_port };
  Result result = Result::none;
  std::string text = {};
  bool is_reachable = false;  // The cluster responds on port 80 of every address.
  bool operator==(const DomainCheck&) const = default;
};

struct DomainRow {
  DomainCheck check = {};
  core::WallMs unreachable_ms = 0;           // Since when `check` has failed to reach the cluster.
  core::Index order{};                       // The entry that began the last order.
  std::vector<core::WallMs> orders_ms = {};  // Of the last orders. Not empty if `order` is set.
  bool is_ordering = false;
  std::uint32_t failures = 0;  // Consecutive orders without a success, including a running one.
  std::string failure = {};
  bool may_retry_early = false;              // The likely cause of the failure has been removed.
  std::vector<core::WallMs> issued_ms = {};  // Of those that may have led to a certificate.
  bool operator==(const DomainRow&) const = default;
};

/// The node that runs its `address_command`.
struct AddressRow {
  core::NodeId holder{};  // 0: no node.
  core::Index version{};  // The entry that last changed the holder.
  enum class Phase : std::uint8_t {
    claimed,
    confirmed,  // The holder's command has succeeded at least once.
    refused,    // It has only failed, so another node may take over.
  };
  Phase phase = Phase::claimed;
  std::string failure = {};  // Stays through changes of the holder, until a command succeeds.
  bool operator==(const AddressRow&) const = default;
};

/// Certificates and the ACME account's key are cluster secrets; see certificates.h.
struct HttpsState {
  HttpsSettings settings;
  core::Index version{};  // The last SetHttps. 0: HTTPS has never been on.
  std::map<std::string, DomainRow> domains;
  AddressRow address;
  bool operator==(const HttpsState&) const = default;

  /// An empty row if the domain has none.
  DomainRow row_of(const std::string& domain) const {
    const auto found = domains.find(domain);
    return found == domains.end() ? DomainRow() : found->second;
  }
};

/// Also lets failed orders be retried early. changed_since: `seen` is not HttpsState::version.
/// invalid: check_https() has the reason.
struct SetHttps {
  HttpsSettings settings;
  core::Index seen{};
  core::WallMs at_ms = 0;
  bool operator==(const SetHttps&) const = default;
};

/// not_found: no stack has the domain.
struct ReportDomain {
  core::Index lead{};
  std::string domain;
  DomainCheck check;
  core::WallMs at_ms = 0;
  bool operator==(const ReportDomain&) const = default;
};

/// Counts an order as failed before it is sent, so that the next leader waits too. The outcome's
/// value is the new DomainRow::order. changed_since: `seen` is not the present one.
struct BeginOrder {
  core::Index lead{};
  std::string domain;
  core::Index seen{};
  core::WallMs at_ms = 0;
  bool operator==(const BeginOrder&) const = default;
};

/// Needs no leadership, because the result is true whichever node leads by now.
struct EndOrder {
  std::string domain;
  core::Index order{};
  std::string failure = {};  // Empty: the certificate is stored.
  bool may_be_issued = true;
  bool operator==(const EndOrder&) const = default;
};

/// changed_since: `seen` is not AddressRow::version.
struct ClaimAddress {
  core::Life life;
  core::Index seen{};
  bool releases = false;  // The holder has no `address_command` any more.
  bool operator==(const ClaimAddress&) const = default;
};

/// The result of the holder's command. changed_since: `version` is outdated.
struct ReportAddress {
  core::Index version{};
  std::string failure = {};
  core::WallMs at_ms = 0;
  bool operator==(const ReportAddress&) const = default;
};

}  // namespace container
