#include "containers/model/network/dns/dns_message.h"

#include <algorithm>
#include <vector>

#include "base/core/encoding/ascii.h"

namespace container {
namespace {

constexpr std::size_t kDnsHeaderSize = 12;
constexpr std::size_t kMaxWireName = 255;
constexpr std::size_t kMaxWireLabel = 63;
constexpr std::size_t kPlainUdpLimit = 512;
constexpr std::size_t kEdnsUdpLimit = 1232;  // Fits the smallest MTU without fragments.
constexpr std::size_t kOptRecordSize = 11;
constexpr std::size_t kInternetClass = 1;
// Instances come and go, so clients should ask again soon.
constexpr std::size_t kTtlSeconds = 1;

constexpr std::size_t kResponseFlag = 0x8000;
constexpr std::size_t kOpcodeBits = 0x7800;
constexpr std::size_t kAuthoritativeFlag = 0x0400;
constexpr std::size_t kTruncatedFlag = 0x0200;
constexpr std::size_t kRecursionDesiredFlag = 0x0100;
constexpr std::size_t kRecursionAvailableFlag = 0x0080;
constexpr std::size_t kPointerToQuestion = 0xc000 | kDnsHeaderSize;

std::uint16_t word_at(std::string_view message, std::size_t position) {
  return static_cast<std::uint16_t>(static_cast<unsigned char>(message.at(position)) << 8 |
                                    static_cast<unsigned char>(message.at(position + 1)));
}

std::string wire_words(std::initializer_list<std::size_t> words) {
  std::string bytes;
  for (const std::size_t word : words) {
    bytes += {static_cast<char>(word >> 8 & 255), static_cast<char>(word & 255)};
  }
  return bytes;
}

std::string wire_name(std::string_view name) {
  std::string bytes;
  while (!name.empty()) {
    const std::string_view label = name.substr(0, name.find('.'));
    bytes += static_cast<char>(label.size());
    bytes += label;
    name.remove_prefix(std::min(name.size(), label.size() + 1));
  }
  return bytes + '\0';
}

/// Leaves out the records that exceed `limit`, which makes the client ask again over TCP.
std::string dns_response(const DnsQuery& query, DnsCode code, DnsType type,
                         const std::vector<std::string>& values, std::size_t limit) {
  std::size_t flags = kResponseFlag | kRecursionAvailableFlag | static_cast<std::size_t>(code) |
                      (word_at(query.head, 2) & kRecursionDesiredFlag);
  if (code == DnsCode::ok || code == DnsCode::no_such_name) flags |= kAuthoritativeFlag;
  std::string body = query.head.substr(kDnsHeaderSize);
  std::size_t count = 0;
  for (const std::string& value : values) {
    const std::string record = wire_words({kPointerToQuestion, static_cast<std::size_t>(type),
                                           kInternetClass, 0, kTtlSeconds, value.size()}) +
                               value;
    if (kDnsHeaderSize + body.size() + record.size() + kOptRecordSize > limit) {
      flags |= kTruncatedFlag;
      break;
    }
    body += record;
    count += 1;
  }
  const bool has_edns = query.udp_limit != 0;
  if (has_edns) {
    body += '\0' + wire_words({static_cast<std::size_t>(DnsType::opt), kEdnsUdpLimit, 0, 0, 0});
  }
  return wire_words({word_at(query.head, 0), flags, 1, count, 0, has_edns ? 1U : 0U}) + body;
}

/// The address that a name such as 17.0.84.10.in-addr.arpa stands for.
std::optional<Ipv4> reverse_address(std::string_view name) {
  constexpr std::string_view kSuffix = ".in-addr.arpa";
  if (!name.ends_with(kSuffix)) return std::nullopt;
  const auto bytes = parse_ipv4(name.substr(0, name.size() - kSuffix.size()));
  if (!bytes) return std::nullopt;
  return make_ipv4(*bytes & 255, *bytes >> 8 & 255, *bytes >> 16 & 255, *bytes >> 24);
}

std::optional<std::string> answer_reverse(const NamePlan& plan, const NameView& view,
                                          const DnsQuery& query, std::size_t limit) {
  const auto address = reverse_address(query.name);
  if (!address || query.type != DnsType::ptr) return std::nullopt;
  for (const std::uint32_t position : view.zones) {
    const NameZone& zone = plan.zones.at(position);
    if (!zone.subnet.contains(*address)) continue;
    const auto name = zone.reverse.find(*address);
    if (name == zone.reverse.end()) return dns_failure(query, DnsCode::no_such_name);
    return dns_response(query, DnsCode::ok, DnsType::ptr, {wire_name(name->second)}, limit);
  }
  return std::nullopt;
}

}  // namespace

std::optional<DnsQuery> parse_dns_query(std::string_view message) {
  if (message.size() < kDnsHeaderSize || word_at(message, 4) != 1 ||
      (word_at(message, 2) & (kResponseFlag | kOpcodeBits)) != 0) {
    return std::nullopt;
  }
  DnsQuery query;
  std::size_t at = kDnsHeaderSize;
  while (at < message.size() && message[at] != '\0') {
    const std::size_t length = static_cast<unsigned char>(message[at]);
    if (length > kMaxWireLabel) return std::nullopt;
    if (!query.name.empty()) query.name += '.';
    for (const char c : core::lower_case(message.substr(at + 1, length))) {
      if (c == '.') query.name += '\\';  // A dot inside a label must match no cluster name.
      query.name += c;
    }
    at += 1 + length;
  }
  const std::size_t end = at + 5;  // The empty label, the type and the class.
  if (end > message.size() || at - kDnsHeaderSize >= kMaxWireName) return std::nullopt;
  query.head = message.substr(0, end);
  query.type = static_cast<DnsType>(word_at(message, at + 1));
  const bool has_edns = message.size() >= end + kOptRecordSize && message[end] == '\0' &&
                        static_cast<DnsType>(word_at(message, end + 1)) == DnsType::opt;
  if (has_edns) query.udp_limit = std::max<std::uint16_t>(word_at(message, end + 3), 1);
  return query;
}

std::optional<std::string> answer_dns_query(const NamePlan& plan, const NameView& view,
                                            const DnsQuery& query, bool is_udp) {
  const std::size_t limit =
      is_udp ? std::clamp<std::size_t>(query.udp_limit, kPlainUdpLimit, kEdnsUdpLimit)
             : kMaxDnsMessage;
  if (auto response = answer_reverse(plan, view, query, limit)) return response;
  const std::vector<Ipv4>* addresses = look_up_name(plan, view, query.name);
  if (addresses == nullptr) {
    if (view.forwards) return std::nullopt;
    return dns_failure(query, DnsCode::no_such_name);
  }
  const bool wants_ipv4 = query.type == DnsType::a || query.type == DnsType::any;
  // An alias such as shop.example replaces only the addresses of that domain.
  const bool is_domain = query.name.find('.') != std::string::npos;
  if (!wants_ipv4 && query.type != DnsType::aaaa && is_domain && view.forwards) return std::nullopt;
  if (addresses->empty()) return dns_failure(query, DnsCode::no_such_name);
  if (!wants_ipv4) return dns_failure(query, DnsCode::ok);
  std::vector<std::string> values;
  for (const Ipv4 address : *addresses) {
    values.push_back(wire_words({address >> 16, address & 0xffff}));
  }
  // Most clients take the first address. Query IDs are random, so this spreads their connections.
  const std::size_t first =
      view.own.contains(query.name) ? 0 : word_at(query.head, 0) % values.size();
  std::ranges::rotate(values, values.begin() + static_cast<std::ptrdiff_t>(first));
  return dns_response(query, DnsCode::ok, DnsType::a, values, limit);
}

std::string dns_failure(const DnsQuery& query, DnsCode code) {
  return dns_response(query, code, query.type, {}, kMaxDnsMessage);
}

std::string make_dns_query(std::uint16_t id, const std::string& name, DnsType type) {
  return wire_words({id, kRecursionDesiredFlag, 1, 0, 0, 0}) + wire_name(name) +
         wire_words({static_cast<std::size_t>(type), kInternetClass});
}

std::optional<DnsResponse> parse_dns_response(std::string_view message, std::string_view query) {
  if (message.size() < kDnsHeaderSize || message.substr(0, 2) != query.substr(0, 2)) {
    return std::nullopt;
  }
  const std::size_t flags = word_at(message, 2);
  if ((flags & kResponseFlag) == 0) return std::nullopt;
  return DnsResponse{.code = static_cast<DnsCode>(flags & 15),
                     .answers = word_at(message, 6),
                     .is_truncated = (flags & kTruncatedFlag) != 0};
}

}  // namespace container
