#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "containers/model/network/dns/name_plan.h"

namespace container {

// The part of the DNS protocol (RFC 1035 and 6891) that serving the cluster's names needs. Other
// queries and their responses are passed on unchanged.

inline constexpr std::uint16_t kDnsPort = 53;
inline constexpr std::size_t kMaxDnsMessage = 65'535;

enum class DnsType : std::uint16_t { a = 1, ptr = 12, aaaa = 28, opt = 41, any = 255 };
enum class DnsCode : std::uint8_t { ok = 0, server_failure = 2, no_such_name = 3, refused = 5 };

struct DnsQuery {
  std::string head;  // The header and the question, as they were sent.
  std::string name;  // In lower case, without the final dot.
  DnsType type = DnsType::a;
  std::uint16_t udp_limit = 0;  // The size that the client accepts with EDNS; 0: it has no EDNS.
};

/// None: the message is not a standard query with one question, and gets no response.
std::optional<DnsQuery> parse_dns_query(std::string_view message);

/// The response to a container's query. None: the upstream servers must answer it.
std::optional<std::string> answer_dns_query(const NamePlan& plan, const NameView& view,
                                            const DnsQuery& query, bool is_udp);

/// A response without records.
std::string dns_failure(const DnsQuery& query, DnsCode code);

/// A query for a valid name.
std::string make_dns_query(std::uint16_t id, const std::string& name, DnsType type);

struct DnsResponse {
  DnsCode code = DnsCode::ok;
  std::uint16_t answers = 0;
  bool is_truncated = false;
};

/// None: `message` is not a response with the ID of `query`.
std::optional<DnsResponse> parse_dns_response(std::string_view message, std::string_view query);

}  // namespace container
