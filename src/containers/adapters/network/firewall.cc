#include "containers/adapters/network/firewall.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace adapters::network {
namespace {

/// As `iptables -S` prints it.
std::string ingress_rule() {
  return fmt::format("-m connmark --mark {0:#x}/{0:#x} -m comment --comment clouduler -j ACCEPT",
                     container::kIngressFlowMark);
}

core::Result<std::string> run_iptables(const std::string& arguments) {
  return run_tool(split_words("iptables --wait 5 " + arguments));
}

bool is_docker_rule(const std::string& rule) {
  return rule.find(" -j DOCKER") != std::string::npos ||
         rule.find(" -o docker0 ") != std::string::npos ||
         rule.find(fmt::format(" -o {}", container::kBridgePrefix)) != std::string::npos ||
         rule.find(fmt::format(" -o {}", container::kNamedBridgePrefix)) != std::string::npos;
}

core::Result<void> run_nft(const std::string& script) {
  TRY_VOID(run_tool({"nft", "-f", "-"}, script));
  return {};
}

/// Also succeeds if the table does not exist.
std::string table_deletion() {
  return fmt::format("table {0}\ndelete table {0}\n", container::kRulesTable);
}

/// Commands that remove everything in the table's `listing`, except for the chains that `script`
/// defines again, which only lose their rules.
std::string table_clearing(const std::string& listing, const std::string& script) {
  std::set<Words> defined;
  for (const std::string& line : split_words(script, "\n")) defined.insert(split_words(line));
  std::string commands = fmt::format("flush table {}\n", container::kRulesTable);
  // nft lists the maps before the chains that they refer to.
  for (const std::string& line : split_words(listing, "\n")) {
    const Words words = split_words(line);
    if (words.size() != 3 || words[2] != "{") continue;
    if (words[0] == "chain" && defined.contains(words)) continue;
    commands += fmt::format("delete {} {} {}\n", words[0], container::kRulesTable, words[1]);
  }
  return commands;
}

}  // namespace

core::Result<void> load_rules(const std::string& script) {
  const auto listing = run_tool({"nft", "--terse", "list", "table", container::kRulesTable});
  if (listing && run_nft(table_clearing(*listing, script) + script)) return {};
  // The table is missing, has changed since the listing, or has a chain with another hook.
  return run_nft(table_deletion() + script);
}

IngressRuleChange plan_ingress_rule(const std::string& listing) {
  Words others;
  std::vector<std::size_t> copies;  // Each by the number of other rules before it.
  for (std::string& rule : split_words(listing, "\n")) {
    if (rule == "-A FORWARD " + ingress_rule()) {
      copies.push_back(others.size());
    } else if (rule.starts_with("-A ")) {
      others.push_back(std::move(rule));
    }
  }
  const auto user = std::ranges::find(others, "-A FORWARD -j DOCKER-USER");
  const auto docker =
      std::find_if(user == others.end() ? others.begin() : user + 1, others.end(), is_docker_rule);
  const auto wanted = static_cast<std::size_t>(docker - others.begin());
  if (copies.size() == 1 && copies.front() == wanted) return {};
  return {.insert_at = wanted + 1, .deletions = copies.size()};
}

core::Result<void> allow_ingress() {
  if (!has_tool("iptables")) return {};  // Then Docker uses nftables, and sets no such policy.
  // Docker may have moved its rules between the listing and the change.
  constexpr int kMaxCorrections = 3;
  for (int i = 0; i < kMaxCorrections; ++i) {
    TRY(const std::string listing, run_iptables("-S FORWARD"));
    const IngressRuleChange change = plan_ingress_rule(listing);
    if (change.insert_at == 0) break;
    // One transaction, so that the rule is never missing.
    std::string script = "*filter\n";
    for (std::size_t copy = 0; copy < change.deletions; ++copy) {
      script += "-D FORWARD " + ingress_rule() + "\n";
    }
    script += fmt::format("-I FORWARD {} {}\nCOMMIT\n", change.insert_at, ingress_rule());
    const auto changed = run_tool({"iptables-restore", "--wait", "5", "--noflush"}, script);
    if (!changed && i + 1 == kMaxCorrections) return std::unexpected(changed.error());
  }
  return {};
}

Words parse_internal_bridges(const std::string& listing) {
  Words bridges;
  for (const std::string& line : split_words(listing, "\n")) {
    // Such as: -A DOCKER-ISOLATION-STAGE-1 ! -d 172.18.0.0/16 -i br-1a2b -j DROP
    const Words words = split_words(line);
    const bool isolates = line.starts_with("-A DOCKER-I") && line.ends_with(" -j DROP") &&
                          words.size() == 9 && words[3] == "-d" && words[5] == "-i";
    if (isolates && words[6].find_first_of("\"\\*") == std::string::npos)
      bridges.push_back(words[6]);
  }
  std::ranges::sort(bridges);
  return bridges;
}

core::Result<Words> find_internal_bridges() {
  if (!has_tool("iptables")) return Words();
  return run_iptables("-S").transform(parse_internal_bridges);
}

bool has_docker_nftables() {
  return run_tool({"nft", "--terse", "list", "table", "ip", "docker-bridges"}).has_value();
}

core::Result<void> remove_host_rules() {
  const std::string uplink = fmt::format("{} -j ACCEPT", container::kUplinkOnHost);
  // Earlier releases added the last three. Connections from before an upgrade still need them.
  for (const std::string& rule : {"FORWARD " + ingress_rule(), "INPUT -i " + uplink,
                                  "FORWARD -i " + uplink, "FORWARD -o " + uplink}) {
    while (run_iptables("--check " + rule)) TRY_VOID(run_iptables("--delete " + rule));
  }
  if (!has_tool("nft")) return {};
  return run_nft(table_deletion());
}

}  // namespace adapters::network
