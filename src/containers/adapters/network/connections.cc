#include "containers/adapters/network/connections.h"

#include <fmt/format.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <netinet/ip.h>
#include <netinet/ip_icmp.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "base/adapters/files/file.h"
#include "containers/adapters/network/host_tools.h"
#include "containers/adapters/network/netlink.h"

namespace adapters::network {
namespace {

using container::Flow;

/// The conntrack program would scan the whole table for each flow, in a process of its own.
/// The reply direction identifies the entry: since the listing, the client may have reused its port
/// for a connection to another backend.
std::string flow_deletion(const Flow& flow) {
  const std::string addresses =
      netlink_attribute(CTA_IP_V4_SRC, raw_bytes(htonl(flow.backend))) +
      netlink_attribute(CTA_IP_V4_DST, raw_bytes(htonl(flow.shown_client)));
  std::string protocol = netlink_attribute(CTA_PROTO_NUM, raw_bytes(flow.protocol));
  if (flow.protocol == container::kIcmpProtocol) {
    protocol += netlink_attribute(CTA_PROTO_ICMP_ID, raw_bytes(htons(flow.shown_client_port))) +
                netlink_attribute(CTA_PROTO_ICMP_TYPE, std::string(1, ICMP_ECHOREPLY)) +
                netlink_attribute(CTA_PROTO_ICMP_CODE, std::string(1, '\0'));
  } else {
    protocol += netlink_attribute(CTA_PROTO_SRC_PORT, raw_bytes(htons(flow.backend_port))) +
                netlink_attribute(CTA_PROTO_DST_PORT, raw_bytes(htons(flow.shown_client_port)));
  }
  const std::string body =
      raw_bytes(nfgenmsg{AF_INET, NFNETLINK_V0, 0}) +
      netlink_attribute(CTA_TUPLE_REPLY | NLA_F_NESTED,
                        netlink_attribute(CTA_TUPLE_IP | NLA_F_NESTED, addresses) +
                            netlink_attribute(CTA_TUPLE_PROTO | NLA_F_NESTED, protocol));
  return netlink_request(NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_DELETE, 0, body);
}

/// A reset needs the connection's sequence number, which conntrack does not list. The client
/// responds to this unexpected SYN-ACK with an ACK (RFC 5961), whose receiver sends the reset.
std::string stray_segment(const Flow& flow) {
  tcphdr segment{};
  segment.th_sport = htons(flow.server_port);
  segment.th_dport = htons(flow.client_port);
  segment.th_off = sizeof segment / 4;
  segment.th_flags = TH_SYN | TH_ACK;
  segment.th_sum = internet_checksum(raw_bytes(htonl(flow.server)) + raw_bytes(htonl(flow.client)) +
                                     raw_bytes(htons(IPPROTO_TCP)) +
                                     raw_bytes(htons(sizeof segment)) + raw_bytes(segment));
  iphdr header{};  // The kernel fills in the length and the checksum.
  header.version = 4;
  header.ihl = sizeof header / 4;
  header.ttl = IPDEFTTL;
  header.protocol = IPPROTO_TCP;
  header.saddr = htonl(flow.server);
  header.daddr = htonl(flow.client);
  return raw_bytes(header) + raw_bytes(segment);
}

}  // namespace

core::Result<std::vector<Flow>> list_flows(std::uint32_t mark) {
  Words command{"conntrack", "-L", "-f", "ipv4"};
  if (mark != 0) command.insert(command.end(), {"--mark", fmt::format("{0}/{0}", mark)});
  TRY(const std::string listing, run_tool(command));
  return container::parse_flows(listing);
}

core::Result<void> end_flows(const std::vector<Flow>& flows) {
  if (flows.empty()) return {};
  const File conntrack(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER));
  const File packets(::socket(AF_INET, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, IPPROTO_RAW));
  for (const Flow& flow : flows) {
    // The kernel acts during the call. Its response, that an entry has expired, does not matter.
    const std::string deletion = flow_deletion(flow);
    if (::send(conntrack.fd(), deletion.data(), deletion.size(), 0) < 0) {
      return disk_failure("cannot delete an entry of", "conntrack");
    }
    if (!flow.is_established) continue;
    const std::string segment = stray_segment(flow);
    const sockaddr_in client = socket_address(flow.client);
    (void)::sendto(packets.fd(), segment.data(), segment.size(), 0,
                   reinterpret_cast<const sockaddr*>(&client), sizeof client);
  }
  return {};
}

}  // namespace adapters::network
