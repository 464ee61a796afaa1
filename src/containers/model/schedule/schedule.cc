#include "containers/model/schedule/schedule.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>

#include "containers/model/apply/generation.h"
#include "containers/model/network/allocation.h"
#include "containers/model/placement/claim_rules.h"
#include "containers/model/placement/constraints.h"
#include "containers/model/schedule/filters.h"
#include "containers/model/schedule/spread.h"
#include "containers/model/schedule/standby.h"
#include "containers/model/schedule/unit.h"
#include "containers/model/schedule/updates.h"
#include "containers/model/spec/groups.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

class Scheduler {
 public:
  Scheduler(const State& state, core::WallMs at_ms)
      : state_(state), at_ms_(at_ms), board_(state), done_(board_.slots().size()) {}

  std::vector<Command> run() {
    take_away();
    for (const std::uint32_t service : returning_port_holders()) settle_service(service);
    for (std::uint32_t i = 0; i < board_.services().size(); ++i) settle_service(i);
    return std::move(commands_);
  }

 private:
  /// From nodes that cannot have anything, or shall not. What has completed stays.
  void take_away() {
    for (std::uint32_t i = 0; i < board_.services().size(); ++i) {
      const ServiceSlots& service = board_.services()[i];
      for (std::uint32_t slot = service.first; slot < service.end; ++slot) {
        const Slot& at = board_.slots()[slot];
        if (at.seat == kNowhere || is_completed(*at.row)) continue;
        const NodeRow& node = *board_.seats()[at.seat].row;
        // Its node has said that nothing of it runs, and cannot start it either.
        const bool is_stranded = at.row->seen.state == RunState::stopped &&
                                 !at.row->seen.is_stopped_by_user && !node.facts.has_engine;
        const bool may_stay =
            node.is_reachable && node.availability != Availability::drained && !is_stranded;
        if (!may_stay && !drains_in_turn(state_, *at.key, *at.row)) withdraw({slot, i});
      }
    }
  }

  /// The services with published ports whose instances have run and wait for a node, the most
  /// recently placed first. They go before the others, which may be waiting for the same ports.
  std::vector<std::uint32_t> returning_port_holders() const {
    std::map<std::uint64_t, std::uint32_t, std::greater<>> by_epoch;
    for (std::uint32_t i = 0; i < board_.services().size(); ++i) {
      const ServiceSlots& service = board_.services()[i];
      if (service.spec->ports.empty()) continue;
      std::uint64_t epoch = 0;
      for (std::uint32_t slot = service.first; slot < service.end; ++slot) {
        const Slot& at = board_.slots()[slot];
        if (at.seat == kNowhere) epoch = std::max(epoch, at.row->epoch);
      }
      if (epoch != 0) by_epoch.emplace(epoch, i);
    }
    std::vector<std::uint32_t> services;
    for (const auto& [epoch, service] : by_epoch) services.push_back(service);
    return services;
  }

  void settle_service(std::uint32_t index) {
    const ServiceSlots& service = board_.services()[index];
    spread_.reset();
    for (std::uint32_t slot = service.first; slot < service.end; ++slot) {
      if (done_[slot] || !is_wrong(board_.slots()[slot], *service.spec)) continue;
      const Unit unit = unit_of(board_, {slot, index});
      for (const Member& member : unit.waiting) done_[member.slot] = true;
      for (const Member& member : unit.placed) done_[member.slot] = true;
      for (const Member& member : unit.apart) done_[member.slot] = true;
      if (!spread_) spread_.emplace(board_, service);
      settle(unit, index);
    }
  }

  /// It waits, or cannot run where it is.
  bool is_wrong(const Slot& slot, const ServiceSpec& spec) const {
    if (is_completed(*slot.row)) return false;
    if (slot.seat == kNowhere) return true;
    return is_misplaced(board_, slot) || waits_for_image(slot, spec);
  }

  bool waits_for_image(const Slot& slot, const ServiceSpec& spec) const {
    return slot.row->seen.state == RunState::waiting &&
           lacks_image(*board_.seats()[slot.seat].row, spec);
  }

  /// A unit goes from a node that cannot get an image to one that has not failed at it. Not while
  /// something of it runs: a name that is mistyped would stop that on one node after the other.
  bool move_to_images(const Unit& unit, std::uint32_t service) {
    bool waits = false;
    Need need;
    for (const Member& member : unit.placed) {
      const Slot& slot = board_.slots()[member.slot];
      if (!slot.row->seen.container.empty()) return false;
      waits = waits || waits_for_image(slot, *board_.services()[member.service].spec);
      add_to(need, member);
    }
    if (!waits || !unit.waiting.empty() || !unit.apart.empty()) return false;
    const std::uint32_t other = find_best_seat(need, unit, unit.seat, true);
    if (other != kNowhere) bring(unit.placed, other, service);
    return other != kNowhere;
  }

  /// Gives a unit one node, the one that it has if that is possible.
  void settle(const Unit& unit, std::uint32_t service) {
    Need need;
    for (const Member& member : unit.waiting) add_to(need, member);
    if (unit.seat == kNowhere) {
      place_all(unit.waiting, find_seat(need, unit, kNowhere), service);
      return;
    }
    // What is wrong with a node as such may pass: those that wait go on waiting.
    const Seat& seat = board_.seats()[unit.seat];
    if ((!takes_work(*seat.row) && !unit.is_misplaced) || move_to_images(unit, service)) return;
    if (unit.waiting.empty() && unit.apart.empty() && !unit.is_misplaced) return;
    for (const Member& member : unit.apart) add_to(need, member);
    const bool fits_there = !unit.is_misplaced && fits(lasting_filters(), need, seat) &&
                            fits(present_filters(), need, seat) && spread_->has_room(unit.seat);
    const std::uint32_t with_data = fits_there ? seat_to_follow(unit) : kNowhere;
    if (!fits_there || with_data != kNowhere) {
      if (find_data_apart(board_, unit)) return;
      // They cannot be together where some of them are, or not with their data: all go elsewhere.
      for (const Member& member : unit.placed) add_to(need, member);
      const std::uint32_t other = find_seat(need, unit, unit.seat);
      if (!fits_there || other == with_data) return move_all(unit, other, service);
    }
    bring(unit.apart, unit.seat, service);
    place_all(unit.waiting, unit.seat, service);
  }

  /// Where a waiting member has an image volume, if the placed ones have no data and could follow
  /// it there; otherwise kNowhere.
  std::uint32_t seat_to_follow(const Unit& unit) const {
    std::uint32_t with_data = kNowhere;
    for (const Member& member : unit.waiting) {
      const Slot& slot = board_.slots()[member.slot];
      if (slot.row->wanted != core::NodeId{}) return kNowhere;
      for (const DataPin& pin : data_pins(state_, *slot.key)) {
        const auto row = state_.volumes.rows.find(pin.volume);
        if (row == state_.volumes.rows.end() || row->second.kind != VolumeKind::image) continue;
        if (find_hold(state_, *slot.key).empty()) with_data = board_.seat_of(pin.node);
      }
    }
    if (with_data == kNowhere || with_data == unit.seat || !unit.apart.empty()) return kNowhere;
    for (const Member& member : unit.placed) {
      if (!data_pins(state_, *board_.slots()[member.slot].key).empty()) return kNowhere;
    }
    return with_data;
  }

  void move_all(const Unit& unit, std::uint32_t seat, std::uint32_t service) {
    if (seat == kNowhere) return;
    bring(unit.placed, seat, service);
    bring(unit.apart, seat, service);
    place_all(unit.waiting, seat, service);
  }

  /// Moves those that are elsewhere.
  void bring(std::vector<Member> members, std::uint32_t seat, std::uint32_t service) {
    std::erase_if(members, [&](Member member) { return board_.slots()[member.slot].seat == seat; });
    for (const Member& member : members) withdraw(member);
    place_all(members, seat, service);
  }

  void add_to(Need& need, Member member) const {
    add(need, board_, *board_.services()[member.service].spec, board_.slots()[member.slot]);
    if (planned_volumes_.empty()) return;
    for (const VolumeUse& use : volumes_of(state_, *board_.slots()[member.slot].key)) {
      const auto planned = planned_volumes_.find(use.name);
      if (planned != planned_volumes_.end()) need.only.push_back(planned->second);
    }
  }

  /// The best seat for all of them but `except`; kNowhere if there is none.
  std::uint32_t find_seat(const Need& need, const Unit& unit, std::uint32_t except) {
    // An operator who wants it somewhere may have brought the image there.
    const bool is_wanted = std::any_of(
        unit.waiting.begin(), unit.waiting.end(),
        [this](Member one) { return board_.slots()[one.slot].row->wanted != core::NodeId{}; });
    const std::uint32_t seat = is_wanted ? kNowhere : find_best_seat(need, unit, except, true);
    return seat != kNowhere ? seat : find_best_seat(need, unit, except, false);
  }

  std::uint32_t find_best_seat(const Need& need, const Unit& unit, std::uint32_t except,
                               bool with_images) {
    std::vector<Filter> present;  // Only those that matter here: this is asked for every node.
    for (const Filter& filter : present_filters()) {
      if (filter.applies(need)) present.push_back(filter);
    }
    const std::vector<std::uint32_t> preferred = asked_for(unit);  // It can add candidates.
    const std::vector<std::uint32_t>& candidates = candidates_for(need.lasting);
    const auto is_free = [&](std::uint32_t seat) {
      const Seat& at = board_.seats()[seat];
      return seat != except && spread_->has_room(seat) && fits(present, need, at) &&
             (!with_images || may_have_images(need, at));
    };
    for (const std::uint32_t seat : preferred) {
      if (std::binary_search(candidates.begin(), candidates.end(), seat) && is_free(seat)) {
        return seat;
      }
    }
    std::uint32_t best = kNowhere;
    for (const std::uint32_t seat : candidates) {
      if ((best == kNowhere || spread_->is_better(seat, best)) && is_free(seat)) best = seat;
    }
    return best;
  }

  /// Where an operator wants them, then where they were, then who has fetched ahead: their images
  /// are there.
  std::vector<std::uint32_t> asked_for(const Unit& unit) {
    std::vector<std::uint32_t> seats;
    const auto look_at = [&](core::NodeId InstanceRow::*field) {
      for (const Member& member : unit.waiting) {
        const std::uint32_t seat = board_.seat_of(board_.slots()[member.slot].row->*field);
        if (seat != kNowhere) seats.push_back(seat);
      }
    };
    look_at(&InstanceRow::wanted);
    // A stopped service has missed the others' failover, so its data may be on another node.
    for (const bool stopped : {false, true}) {
      for (const Member& member : unit.waiting) {
        const InstanceKey& key = *board_.slots()[member.slot].key;
        if (is_stopped(state_.stacks.at(key.stack), key.service) != stopped) continue;
        for (const DataPin& pin : data_pins(state_, key)) {
          if (board_.seat_of(pin.node) != kNowhere) seats.push_back(board_.seat_of(pin.node));
        }
      }
    }
    if (const std::uint32_t seat = seat_of_one_off(unit); seat != kNowhere) seats.push_back(seat);
    look_at(&InstanceRow::last);
    const std::vector<std::uint32_t> shared = seats_of_stack(unit);
    seats.insert(seats.end(), shared.begin(), shared.end());
    for (const Member& member : unit.waiting) {
      const Slot& slot = board_.slots()[member.slot];
      if (slot.row->last == core::NodeId{}) continue;  // Nobody has fetched anything yet.
      const auto standby = standby_of(state_, *slot.key, slot.row->last);
      const std::uint32_t seat = standby ? board_.seat_of(*standby) : kNowhere;
      if (seat != kNowhere) seats.push_back(seat);
    }
    return seats;
  }

  /// A one-off run that began while its group had no node decides where the group starts.
  std::uint32_t seat_of_one_off(const Unit& unit) const {
    if (unit.waiting.empty() || state_.writers.empty()) return kNowhere;
    const InstanceKey& key = *board_.slots()[unit.waiting.front().slot].key;
    const auto is_other = [this](const Writer& holder, const Claim&) {
      return state_.leaving.contains(holder.run) ||
             !find_spec(state_, holder.run.instance)->runs_once;
    };
    const auto run =
        find_writer(state_.writers, claims_of(state_, key, board_.replicated()), is_other);
    return run ? board_.seat_of(node_of(state_, *run)) : kNowhere;
  }

  /// For a unit that is_host_bound(): the seats of its stack's local data, then of its other such
  /// instances, and then one that suits all those that wait.
  std::vector<std::uint32_t> seats_of_stack(const Unit& unit) {
    const auto is_bound = [this](Member member) {
      const ServiceSlots& service = board_.services()[member.service];
      return board_.slots()[member.slot].key->slot == 1 &&
             is_host_bound(*service.of, *service.spec);
    };
    const auto own = std::ranges::find_if(unit.waiting, is_bound);
    if (own == unit.waiting.end()) return {};
    const ServiceSlots& of = board_.services()[own->service];
    std::vector<std::uint32_t> with_data;
    std::vector<std::uint32_t> placed;
    std::map<std::uint32_t, Member> waiting;
    for (const auto& [name, spec] : of.of->services) {
      const auto index = static_cast<std::uint32_t>(board_.service_at(*of.stack, name));
      const Member first{board_.services()[index].first, index};
      if (first.slot == board_.services()[index].end || !is_bound(first)) continue;
      const Slot& slot = board_.slots()[first.slot];
      for (const DataPin& pin : data_pins(state_, *slot.key)) {
        if (!pin.may_fail_over) with_data.push_back(board_.seat_of(pin.node));
      }
      if (is_completed(*slot.row) || waiting.contains(first.slot)) continue;
      placed.push_back(slot.seat);
      if (slot.seat != kNowhere) continue;
      for (const Member& member : unit_of(board_, first).waiting) waiting[member.slot] = member;
    }
    Need need;
    for (const auto& [slot, member] : waiting) add_to(need, member);
    with_data.insert(with_data.end(), placed.begin(), placed.end());
    // Without members, the search asks for no seat, and so does not come back here.
    const bool is_first = board_.slots()[own->slot].row->last == core::NodeId{};
    if (is_first) with_data.push_back(find_best_seat(need, Unit(), kNowhere, true));
    std::erase(with_data, kNowhere);
    return with_data;
  }

  /// Seats that suit by what lasts, ascending. Most services ask for the same.
  const std::vector<std::uint32_t>& candidates_for(const Need::Lasting& lasting) {
    const auto known = std::find_if(candidates_.begin(), candidates_.end(),
                                    [&](const auto& entry) { return entry.first == lasting; });
    if (known != candidates_.end()) return known->second;
    Need need;
    need.lasting = lasting;
    std::vector<std::uint32_t> seats;
    for (std::uint32_t seat = 0; seat < board_.seats().size(); ++seat) {
      if (fits(lasting_filters(), need, board_.seats()[seat])) seats.push_back(seat);
    }
    return candidates_.emplace_back(lasting, std::move(seats)).second;
  }

  void withdraw(Member member) {
    const Slot& slot = board_.slots()[member.slot];
    commands_.push_back(WithdrawInstance{.lead = state_.lead.index,
                                         .instance = *slot.key,
                                         .epoch = slot.row->epoch,
                                         .at_ms = at_ms_});
    board_.move(member.slot, *board_.services()[member.service].spec, kNowhere);
  }

  /// Those that somebody may still be writing beside come later, to where the others are.
  void place_all(const std::vector<Member>& members, std::uint32_t seat, std::uint32_t service) {
    if (seat == kNowhere) return;
    for (const Member& member : members) {
      const ServiceSpec& spec = *board_.services()[member.service].spec;
      const Slot& slot = board_.slots()[member.slot];
      const Seat& node = board_.seats()[seat];
      if (is_stopped(state_.stacks.at(slot.key->stack), slot.key->service)) continue;
      const std::vector<Claim> claims = claims_of(state_, *slot.key, node.row->facts.drives);
      if (!find_hold(state_, *slot.key).empty() ||
          find_contested_drive(state_, claims) != nullptr ||
          is_blocked(*slot.key, node.id, claims) ||
          !reserve_addresses(board_.services()[member.service])) {
        if (slot.row->last == node.id) board_.reserve_ports(member.slot, spec, seat);
        continue;
      }
      for (const Claim& claim : claims) planned_.insert({claim, {*slot.key, core::raw(node.id)}});
      note_driver_volumes(member, node.id);
      commands_.push_back(PlaceInstance{.lead = state_.lead.index,
                                        .instance = *slot.key,
                                        .epoch = slot.row->epoch,
                                        .node = node.id,
                                        .at_ms = at_ms_});
      board_.move(member.slot, spec, seat);
      if (member.service == service) spread_->add(seat);
    }
  }

  /// Also withdraws the completed and the outdated members that keep the instance's group on
  /// another node. An outdated one may be waiting for this instance.
  bool is_blocked(const InstanceKey& key, core::NodeId node, const std::vector<Claim>& claims) {
    const bool has_groups = state_.stacks.at(key.stack).spec.behavior().groups_by_path;
    const auto is_in_group = [&](const Writer& other, const Claim&) {
      return has_groups && other.run.instance.stack == key.stack &&
             other.run.epoch == core::raw(node);
    };
    if (!find_blocker(state_, key, node, claims)) {
      return find_writer(planned_, claims, is_in_group).has_value();
    }
    const auto release = [&](const Writer& holder, const Claim&) {
      const InstanceKey& other = holder.run.instance;
      if (state_.leaving.contains(holder.run) || other.stack != key.stack) return true;
      const InstanceRow& row = state_.instances.at(other);
      const bool yields =
          is_completed(row) ? has_groups : row.is_outdated && holder.claim.is_member;
      if (yields && row.node != node && released_.insert(holder.run).second) {
        commands_.push_back(WithdrawInstance{
            .lead = state_.lead.index, .instance = other, .epoch = row.epoch, .at_ms = at_ms_});
      }
      return true;
    };
    (void)find_writer(state_.writers, claims, release);
    return true;
  }

  /// A new volume has no row yet that would bring its other users to the same node.
  void note_driver_volumes(Member member, core::NodeId node) {
    if (board_.services()[member.service].of->volumes.empty()) return;
    for (const VolumeUse& use : volumes_of(state_, *board_.slots()[member.slot].key)) {
      if (use.has_driver) planned_volumes_.emplace(use.name, node);
    }
  }

  /// Reserves an address in each cluster network of the service. False: a network is full.
  bool reserve_addresses(const ServiceSlots& service) {
    const Words networks = cluster_networks_of(*service.of, *service.stack, *service.spec);
    for (const std::string& name : networks) {
      const auto [free, is_new] = free_addresses_.try_emplace(name);
      if (is_new) free->second = free_addresses(state_, state_.network.networks.at(name));
      if (free->second == 0) return false;
    }
    for (const std::string& name : networks) free_addresses_[name] -= 1;
    return true;
  }

  const State& state_;
  const core::WallMs at_ms_;
  Board board_;
  std::vector<bool> done_;        // Slots that were looked at, with their units.
  std::optional<Spread> spread_;  // Of the service that is settled.
  std::vector<std::pair<Need::Lasting, std::vector<std::uint32_t>>> candidates_;
  std::set<Writer> planned_;  // Each has its node in place of an epoch.
  std::set<Run> released_;
  std::map<std::string, core::NodeId> planned_volumes_;  // Those with a driver, by name.
  std::map<std::string, std::uint64_t>
      free_addresses_;  // By network, after the planned placements.
  std::vector<Command> commands_;
};

}  // namespace

std::vector<Command> plan_schedule(const State& state, core::WallMs at_ms) {
  return Scheduler(state, at_ms).run();
}

}  // namespace container
