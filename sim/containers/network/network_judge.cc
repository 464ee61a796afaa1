#include "sim/containers/network/network_judge.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "containers/model/network/allocation.h"
#include "containers/model/reconcile/labels.h"
#include "sim/containers/network/data_path.h"
#include "sim/containers/network/name_lookup.h"

namespace sim {

using container::Ipv4;
using container::ipv4_text;

namespace {

// The time in which a daemon whose tools work must turn a new view into rules.
constexpr core::Time kFencingDelay = std::chrono::seconds(1);

/// A period in which a container or a machine had an address.
struct Tenure {
  core::Time began;
  core::Time ended;
  std::uint64_t generation = 1;
  core::NodeId node{};
  const SimMachine::Span* span = nullptr;  // Null for the floating IP.
};
using Tenures = std::map<Ipv4, std::vector<Tenure>>;

std::string describe_tenure(const Tenure& tenure) {
  std::string holder = fmt::format("node {}", core::raw(tenure.node));
  if (tenure.span != nullptr) {
    const container::Run run = container::from_labels(tenure.span->config.labels).run;
    holder = fmt::format("{} of epoch {} on {}", text_of(run.instance), run.epoch, holder);
  }
  return fmt::format("{} from {} to {} us", holder, tenure.began.count(), tenure.ended.count());
}

/// Leaves out the periods in which the machine was suspended.
void add_tenure(const ContainerHost& host, Tenure tenure, std::vector<Tenure>& all) {
  for (const ContainerHost::Pause& pause : host.pauses()) {
    if (pause.ended <= tenure.began || pause.began >= tenure.ended) continue;
    Tenure before = tenure;
    before.ended = pause.began;
    if (before.began < before.ended) all.push_back(before);
    tenure.began = pause.ended;
  }
  if (tenure.began < tenure.ended) all.push_back(tenure);
}

/// Two generations of a cluster assign addresses independently, so they are not compared.
std::string find_two_holders(const Tenures& tenures) {
  for (const auto& [address, all] : tenures) {
    for (std::size_t i = 0; i < all.size(); ++i) {
      for (std::size_t j = i + 1; j < all.size(); ++j) {
        const bool overlap = all[i].began < all[j].ended && all[j].began < all[i].ended;
        if (!overlap || all[i].generation != all[j].generation) continue;
        return fmt::format("{} has two holders: {}, and {}", ipv4_text(address),
                           describe_tenure(all[i]), describe_tenure(all[j]));
      }
    }
  }
  return "";
}

/// Deliberately does not use NetworkHealth, which is under test.
bool must_be_fenced(const container::State& view, ContainerHost& host) {
  const auto row = view.nodes.find(host.id());
  if (row == view.nodes.end()) return true;
  if (!row->second.is_reachable) return !view.network.stopping.contains(host.id());
  return std::ranges::any_of(host.machine().spans(), [&](const SimMachine::Span& span) {
    if (span.ended || span.endpoints.empty()) return false;
    const auto leaving = view.leaving.find(container::from_labels(span.config.labels).run);
    return leaving != view.leaving.end() && leaving->second.node == host.id() &&
           leaving->second.withdrawn < row->second.flagged;
  });
}

std::string find_foreign_name(const DataPath& path, const Interface& client) {
  const container::NameView* view = DataPath::name_view(client);
  if (view == nullptr) return "";
  std::vector<container::Subnet> subnets;
  bool is_internal = true;
  for (const Interface& one : path.interfaces()) {
    if (one.host != client.host || one.container != client.container) continue;
    subnets.push_back(one.endpoint.subnet);
    is_internal = is_internal && one.endpoint.is_internal;
  }
  if (is_internal && view->forwards) return text_of(client) + " can resolve external names";
  for (const auto& record : visible_records(client.host->rules().names, *view)) {
    const auto has_it = [&record](const auto& subnet) { return subnet.contains(record.first); };
    if (std::ranges::any_of(subnets, has_it)) continue;
    return fmt::format("{} resolves {} to {}, which is in none of its networks", text_of(client),
                       record.second, ipv4_text(record.first));
  }
  return "";
}

}  // namespace

NetworkJudge::NetworkJudge(SimWorld& world, const ContainerHosts& hosts)
    : world_(world), hosts_(hosts) {
  for (const auto& host : hosts_) {
    host->network().on_apply = [this, &one = *host] { note_apply(one); };
  }
}

void NetworkJudge::note(std::string breach) {
  if (breach_.empty()) breach_ = std::move(breach);
}

void NetworkJudge::note_apply(ContainerHost& host) {
  // A node can return and fail again between two calls of look().
  for (const auto& other : hosts_) {
    if (must_be_fenced(*host.daemon()->view(), *other)) continue;
    fenced_since_.erase({host.id(), other->id()});
  }
  const core::Index index = host.daemon()->view()->applied;
  const core::Index before = std::exchange(applied_[host.id()], index);
  if (index >= before) return;
  note(fmt::format("node {} applies the plan of entry {} after that of entry {}",
                   core::raw(host.id()), core::raw(index), core::raw(before)));
}

std::map<std::string, std::uint64_t> NetworkJudge::reached() const {
  std::map<std::string, std::uint64_t> all = reached_;
  all["address reused"] = reused_addresses_;
  all["subnet reused"] = reused_subnets_;
  return all;
}

void NetworkJudge::look() {
  std::uint64_t starts = 0;
  std::uint64_t changes = 0;
  for (const auto& host : hosts_) {
    if (host->daemon() != nullptr) look_at_view(host->daemon()->view());
    starts += host->machine().spans().size() + host->pauses().size();
    changes += host->network().changes();
    check_fencing(*host);
  }
  // Only a start, a wake-up or a new plan can open a path.
  if (starts != starts_) check_addresses();
  if (starts != starts_ || changes != changes_) check_isolation();
  starts_ = starts;
  changes_ = changes;
  check_floating_ip();
}

void NetworkJudge::look_at_view(const container::StatePtr& view) {
  if (newest_ && view->applied <= newest_->applied) return;
  if (newest_ && newest_->cluster.generation == view->cluster.generation) {
    check_virtual_ips(*newest_, *view);
  }
  newest_ = view;
  for (const auto& host : hosts_) {
    const bool is_removed =
        core::raw(host->id()) <= view->last_node && !view->nodes.contains(host->id());
    if (is_removed && view->settings.handover == container::Handover::prompt) {
      abandoned_.insert(host->id());
    }
  }
  if (!view->network.suspects.empty()) reached_["suspect"] += 1;
  for (const auto& [name, network] : view->network.networks) {
    if (free_addresses(*view, network) == 0) reached_["network full"] += 1;
  }
}

void NetworkJudge::check_virtual_ips(const container::State& before,
                                     const container::State& after) {
  const auto is_new_deploy = [&before](const container::EventRow& event) {
    return event.index > before.applied && event.what.starts_with("stack-");
  };
  // With two changes, a service may have left its network and returned.
  if (std::ranges::count_if(after.events, is_new_deploy) > 1) return;
  for (const auto& [name, old_row] : before.network.networks) {
    const auto row = after.network.networks.find(name);
    if (row == after.network.networks.end()) continue;
    for (const auto& [service, address] : old_row.virtual_ips) {
      const auto current = row->second.virtual_ips.find(service);
      if (current == row->second.virtual_ips.end() || current->second == address) continue;
      note(fmt::format("the virtual IP of {}.{} in {} changed from {} to {}", service.stack,
                       service.service, name, ipv4_text(address), ipv4_text(current->second)));
    }
  }
}

void NetworkJudge::check_addresses() {
  Tenures tenures;
  std::map<Ipv4, std::set<std::string>> names;     // Of the containers that had an address.
  std::map<Ipv4, std::set<std::string>> networks;  // That had a subnet.
  for (const auto& host : hosts_) {
    if (abandoned_.contains(host->id())) continue;
    for (const SimMachine::Span& span : host->machine().spans()) {
      for (const SimMachine::Endpoint& endpoint : span.endpoints) {
        const core::Time ended = span.ended.value_or(world_.now() + core::Time(1));
        if (span.ended || !host->is_suspended()) {
          add_tenure(*host, {span.began, ended, endpoint.generation, host->id(), &span},
                     tenures[endpoint.address]);
        }
        names[endpoint.address].insert(span.config.name);
        networks[endpoint.subnet.first].insert(endpoint.network);
      }
    }
  }
  const auto count_reused = [](const auto& users) {
    return static_cast<std::uint64_t>(
        std::ranges::count_if(users, [](const auto& one) { return one.second.size() > 1; }));
  };
  reused_addresses_ = count_reused(names);
  reused_subnets_ = count_reused(networks);
  note(find_two_holders(tenures));
}

void NetworkJudge::check_floating_ip() {
  Tenures tenures;
  for (const auto& host : hosts_) {
    for (const MachineNetwork::Holding& holding : host->network().holdings()) {
      if (holding.is_after_suspend) continue;
      const core::Time ended = std::min(holding.ends, world_.now() + core::Time(1));
      tenures[holding.address].push_back({holding.began, ended, holding.generation, host->id()});
    }
  }
  note(find_two_holders(tenures));
}

void NetworkJudge::check_isolation() {
  const DataPath path(hosts_, DataPath::Links::ideal);
  for (const Interface& from : path.interfaces()) {
    if (abandoned_.contains(from.host->node())) continue;
    note(find_foreign_name(path, from));
    std::set<Ipv4> targets;
    for (const Interface& to : path.interfaces()) targets.insert(to.endpoint.address);
    for (const auto& one : from.host->rules().virtual_ips) targets.insert(one.address);
    for (const Ipv4 target : targets) {
      for (const Interface* to : path.send(from, target)) {
        if (to->host != from.host) reached_["packet through a tunnel"] += 1;
        if (to->endpoint.network == from.endpoint.network) continue;
        note(fmt::format("a packet from {} to {} arrives at {}", text_of(from), ipv4_text(target),
                         text_of(*to)));
      }
    }
  }
}

void NetworkJudge::check_fencing(ContainerHost& host) {
  const bool can_apply = host.is_awake() && !host.network().is_impaired() &&
                         host.daemon()->reconciler().fence().state() == container::FenceState::open;
  for (const auto& other : hosts_) {
    const NodePair pair{host.id(), other->id()};
    if (other.get() == &host || !can_apply || !must_be_fenced(*host.daemon()->view(), *other)) {
      fenced_since_.erase(pair);
      continue;
    }
    const core::Time since = fenced_since_.try_emplace(pair, world_.now()).first->second;
    if (world_.now() - since < kFencingDelay) continue;
    // The fenced machine may send from any address that one of its containers ever had.
    std::vector<Ipv4> sources{container::tunnel_address(other->id())};
    for (const SimMachine::Span& span : other->machine().spans()) {
      for (const auto& endpoint : span.endpoints) sources.push_back(endpoint.address);
    }
    if (sources.size() > 1) reached_["network fenced"] += 1;
    for (const Ipv4 source : sources) {
      if (!DataPath::admits(host.network(), other->id(), source)) continue;
      note(fmt::format("node {} accepts packets from {} on node {}, which must be fenced",
                       core::raw(host.id()), ipv4_text(source), core::raw(other->id())));
    }
  }
}

}  // namespace sim
