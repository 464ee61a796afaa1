#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/core/time.h"

namespace stream {

// A group of consumers that share topics, as Kafka's classic protocol has it: members join, one of
// them is told of all and says who gets what, and each learns its part. What members say of
// themselves and their parts are bytes that only they understand.

enum class GroupState : std::uint8_t {
  empty,
  preparing,   // Members are to join again; those that came wait.
  completing,  // All have joined; the leader's assignment is awaited.
  stable,
};

/// Why a request is refused; the protocol's edge gives each its code.
enum class GroupError : std::uint8_t {
  none,
  unknown_member,
  illegal_generation,
  rebalance_in_progress,
  inconsistent_protocol,
  invalid_session_timeout,
  member_id_required,
  fenced_instance,
  group_not_empty,
  // Of a ConsumerGroup:
  fenced_epoch,  // The member is to join anew, and has nothing.
  stale_epoch,   // It will hear of another one soon, and can try again.
  unreleased_instance,
  unknown_assignor,
  invalid_pattern,
  invalid_request,
  group_full,
};

using GroupProtocol =
    std::pair<std::string, std::string>;  // Name, and what the member says for it.

struct GroupMember {
  std::string id;
  std::optional<std::string> instance{};  // A static member: its id outlives its process.
  std::string client_id{};
  std::string client_host{};
  core::Time session_timeout{};
  core::Time rebalance_timeout{};
  std::vector<GroupProtocol> protocols{};  // In the order of the member's liking.
  std::string assignment{};

  // What is not stored:
  core::Time deadline{};    // Of its session.
  bool has_joined = false;  // In the rebalance under way.
  bool operator==(const GroupMember&) const = default;
};

struct GroupLimits {
  core::Time least_session = std::chrono::seconds(6);
  core::Time most_session = std::chrono::minutes(30);
  core::Time initial_delay = std::chrono::seconds(3);  // Of a new group, for more members to come.
};

struct JoinRequest {
  std::string member;  // Empty: new.
  std::optional<std::string> instance{};
  std::string client_id{};
  std::string client_host{};
  core::Time session_timeout{};
  core::Time rebalance_timeout{};
  std::string protocol_type{};
  std::vector<GroupProtocol> protocols{};
  bool wants_others = false;    // Of a static member: it wants other topics than the one before it.
  bool wants_id_first = false;  // The client knows how to come again with an id that it is given.
  std::string fresh_id{};       // The id that a new member gets.
};

struct JoinVerdict {
  GroupError error = GroupError::none;
  std::string member{};
  bool is_waiting = false;   // Ask again once the group has moved; else it is answered at once.
  bool is_replaced = false;  // A static member came back to a stable group: nothing is rebalanced.
};

class Group {
 public:
  explicit Group(std::string name) : name_(std::move(name)) {}

  JoinVerdict join(const JoinRequest& request, core::Time now, const GroupLimits& limits);

  /// Whether that member waits for the join phase to end.
  bool is_joining(const std::string& member) const;

  /// Checks a member's word: its id, instance and generation.
  GroupError check(const std::string& member, const std::optional<std::string>& instance,
                   std::int32_t generation) const;

  /// A leader's assignment ends the rebalance: call `assign` once it is stored.
  GroupError sync(const std::string& member, const std::optional<std::string>& instance,
                  std::int32_t generation, core::Time now);
  bool is_leader(const std::string& member) const { return member == leader_; }
  void assign(const std::map<std::string, std::string>& assignments, core::Time now);

  GroupError heartbeat(const std::string& member, const std::optional<std::string>& instance,
                       std::int32_t generation, core::Time now);
  GroupError leave(const std::string& member, const std::optional<std::string>& instance,
                   core::Time now);

  /// Whether offsets may be committed by that member; with generation -1: by somebody who manages
  /// on its own, which a group without members allows.
  GroupError commit(const std::string& member, const std::optional<std::string>& instance,
                    std::int32_t generation, core::Time now);

  /// Ends what has waited long enough. True: the group has moved.
  bool tick(core::Time now);

  /// As loaded from what was stored: members begin their sessions anew.
  void restore(std::int32_t generation, std::string protocol_type, std::string protocol,
               std::string leader, std::vector<GroupMember> members, core::Time now);

  const std::string& name() const { return name_; }
  GroupState state() const { return state_; }
  std::int32_t generation() const { return generation_; }
  const std::string& protocol_type() const { return protocol_type_; }
  const std::string& protocol() const { return protocol_; }
  const std::string& leader() const { return leader_; }
  const std::map<std::string, GroupMember>& members() const { return members_; }
  const GroupMember* find(const std::string& member) const;
  /// Who has the place of a static member now; null: nobody.
  const GroupMember* holder(const std::string& instance) const;
  /// What the leader is told of each member: for the protocol that was chosen.
  std::string metadata_of(const GroupMember& member) const;
  bool has_pending() const { return !pending_.empty(); }

 private:
  JoinVerdict join_new(const JoinRequest& request, core::Time now, const GroupLimits& limits);
  JoinVerdict join_static(const JoinRequest& request, GroupMember& known, core::Time now);
  JoinVerdict join_again(const JoinRequest& request, GroupMember& known, core::Time now);
  bool fits(const JoinRequest& request) const;
  void rebalance(core::Time now);
  void complete_join(core::Time now);
  bool have_all_joined() const;
  std::string choose_protocol() const;
  void remove(const std::string& member, core::Time now);
  void touch(GroupMember& member, core::Time now) const;

  std::string name_;
  GroupState state_ = GroupState::empty;
  std::int32_t generation_ = 0;
  std::string protocol_type_;
  std::string protocol_;
  std::string leader_;
  std::map<std::string, GroupMember> members_;
  std::map<std::string, std::string> instances_;  // To members.
  std::map<std::string, core::Time> pending_;     // Ids that were given out, until when.
  core::Time join_deadline_{};                    // Of the rebalance under way.
  core::Time delay_until_{};                      // A new group is not complete before.
  core::Time sync_deadline_{};
};

}  // namespace stream
