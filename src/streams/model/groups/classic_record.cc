#include "streams/model/groups/classic_record.h"

#include "base/core/encoding/codec.h"

namespace stream {
namespace {

struct StoredProtocol {
  std::string name;
  std::string metadata;  // Empty for the group's protocol: the member's own entry has that.
};

/// Stored in the `metadata` of an extension entry, which has the ID of the member that follows it.
/// Releases that do not know extension entries overwrite it with that member.
struct MemberExtension {
  std::vector<StoredProtocol> protocols;  // In the member's order of preference.
};

std::uint64_t ms(core::Time time) {
  return static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(time).count());
}

StoredMember extension_of(const GroupMember& member, const std::string& chosen) {
  MemberExtension extension;
  for (const auto& [name, metadata] : member.protocols) {
    extension.protocols.push_back({name, name == chosen ? "" : metadata});
  }
  StoredMember entry;
  entry.id = member.id;
  entry.metadata = core::encoded(extension);
  return entry;
}

std::vector<GroupProtocol> protocols_of(const StoredMember& member, const StoredMember* entry,
                                        const std::string& chosen) {
  std::vector<GroupProtocol> protocols;
  if (entry != nullptr) {
    // An extension that a newer release has enlarged is skipped, as older releases skip this one.
    const MemberExtension extension =
        core::decoded<MemberExtension>(entry->metadata).value_or(MemberExtension{});
    for (const StoredProtocol& one : extension.protocols) {
      protocols.emplace_back(one.name, one.name == chosen ? member.metadata : one.metadata);
    }
  }
  if (protocols.empty()) protocols.emplace_back(chosen, member.metadata);
  return protocols;
}

}  // namespace

StoredGroup record_of(const Group& group, core::WallMs at_ms,
                      const std::map<std::string, std::string>* assignments) {
  StoredGroup record;
  record.name = group.name();
  record.generation = group.generation();
  record.protocol_type = group.protocol_type();
  record.protocol = group.protocol();
  record.leader = group.leader();
  record.at_ms = at_ms;
  for (const auto& [id, member] : group.members()) {
    if (member.protocols.size() > 1) {
      record.members.push_back(extension_of(member, group.protocol()));
    }
    StoredMember one;
    one.id = id;
    one.instance = member.instance;
    one.client_id = member.client_id;
    one.client_host = member.client_host;
    one.session_ms = ms(member.session_timeout);
    one.rebalance_ms = ms(member.rebalance_timeout);
    one.metadata = group.metadata_of(member);
    one.assignment = member.assignment;
    if (assignments != nullptr) {
      const auto found = assignments->find(id);
      one.assignment = found == assignments->end() ? "" : found->second;
    }
    record.members.push_back(std::move(one));
  }
  return record;
}

Group group_of(const StoredGroup& record, core::Time now) {
  std::vector<GroupMember> members;
  for_each_member(record.members, [&](const StoredMember& one, const StoredMember* extension) {
    GroupMember member;
    member.id = one.id;
    member.instance = one.instance;
    member.client_id = one.client_id;
    member.client_host = one.client_host;
    member.session_timeout = std::chrono::milliseconds(one.session_ms);
    member.rebalance_timeout = std::chrono::milliseconds(one.rebalance_ms);
    member.protocols = protocols_of(one, extension, record.protocol);
    member.assignment = one.assignment;
    members.push_back(std::move(member));
  });
  Group group(record.name);
  group.restore(record.generation, record.protocol_type, record.protocol, record.leader,
                std::move(members), now);
  return group;
}

}  // namespace stream
