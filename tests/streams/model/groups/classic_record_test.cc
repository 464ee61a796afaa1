#include "streams/model/groups/classic_record.h"

#include <gtest/gtest.h>

#include <optional>

#include "base/core/random.h"
#include "tests/base/support/golden.h"

// A classic group that is restored from its record equals the live one.

namespace stream {
namespace {

using std::chrono::seconds;

const GroupLimits kGroupLimits{.initial_delay = seconds(0)};
constexpr core::Time kSession = seconds(10);

JoinRequest join_of(const std::string& fresh_id, std::vector<GroupProtocol> protocols) {
  JoinRequest request;
  request.fresh_id = fresh_id;
  request.client_id = "client of " + fresh_id;
  request.client_host = "host";
  request.session_timeout = kSession;
  request.rebalance_timeout = seconds(25);
  request.protocol_type = "consumer";
  request.protocols = std::move(protocols);
  return request;
}

Group reloaded_group(const Group& group, core::Time now) {
  const std::string bytes = encode_group_record(record_of(group, 5));
  return group_of(std::get<StoredGroup>(decode_group_record(bytes).value()), now);
}

TEST(ClassicRecordTest, AMemberStillSupportsItsOtherProtocolsAfterAReload) {
  Group group("g");
  (void)group.join(join_of("a", {{"range", "one"}, {"sticky", "two"}}), {}, kGroupLimits);
  ASSERT_TRUE(group.tick({}));
  group.assign({{"a", "all"}}, {});
  const std::string bytes = encode_group_record(record_of(group, 5));
  EXPECT_EQ(tests::golden("streams/group_records_1_member_extensions.bin", bytes), bytes);
  EXPECT_EQ(reloaded_group(group, {}).join(join_of("b", {{"sticky", ""}}), {}, kGroupLimits).error,
            GroupError::none);
}

TEST(ClassicRecordTest, AMemberWithoutAnExtensionEntrySupportsTheGroupsProtocol) {
  StoredGroup record;
  record.protocol = "range";
  record.members.emplace_back().id = "a";
  record.members.back().metadata = "one";
  const std::vector<GroupProtocol> protocols{{"range", "one"}};
  EXPECT_EQ(group_of(record, {}).members().at("a").protocols, protocols);
}

/// Sends one random history to the live group and to its latest reloaded copy.
class ClassicHistory {
 public:
  explicit ClassicHistory(std::uint64_t seed) : random_(seed) {}

  void step() {
    const std::uint64_t kind = random_.below(100);
    if (kind < 12) {
      join_new();
    } else if (kind < 60) {
      if (const auto member = draw_member()) join_again(*member);
    } else if (kind < 85) {
      if (const auto member = draw_member()) use(*member);
    } else if (kind < 88) {
      expire_some();
    } else if (live_.state() == GroupState::completing) {
      assign();
    }
    both([this](Group& group) { return group.tick(now_); });
    // A rebalance is not stored until it is complete.
    const bool is_stored =
        live_.state() == GroupState::stable || live_.state() == GroupState::empty;
    if (is_stored && random_.chance(30)) {
      copy_ = reloaded_group(live_, now_);
      if (live_.members().size() > 1) shared_reloads += 1;
    }
    expect_equal();
  }

  std::size_t shared_reloads = 0;  // Of groups with several members.

 private:
  template <class Operation>
  void both(Operation operation) {
    EXPECT_EQ(operation(copy_), operation(live_));
  }

  std::optional<GroupMember> draw_member() {
    if (live_.members().empty()) return std::nullopt;
    const auto index = static_cast<std::ptrdiff_t>(random_.below(live_.members().size()));
    return std::next(live_.members().begin(), index)->second;
  }

  std::vector<GroupProtocol> draw_protocols() {
    std::vector<GroupProtocol> protocols;
    const std::uint64_t first = random_.below(3);
    for (std::uint64_t i = 0, count = random_.below(3) + 1; i < count; ++i) {
      protocols.emplace_back("p" + std::to_string((first + i) % 3), std::to_string(random_.next()));
    }
    return protocols;
  }

  void join(const JoinRequest& request) {
    both([&](Group& group) {
      const JoinVerdict verdict = group.join(request, now_, kGroupLimits);
      return std::tuple(verdict.error, verdict.member, verdict.is_waiting, verdict.is_replaced);
    });
  }

  void join_new() {
    if (live_.members().size() >= 4) return;
    JoinRequest request = join_of(std::to_string(random_.next()), draw_protocols());
    if (random_.chance(50)) request.instance = "i" + std::to_string(random_.below(2));
    join(request);
  }

  void join_again(const GroupMember& member) {
    JoinRequest request = join_of("", random_.chance(90) ? member.protocols : draw_protocols());
    request.member = member.id;
    request.instance = member.instance;
    join(request);
  }

  void use(const GroupMember& member) {
    const std::int32_t generation = live_.generation() - (random_.chance(10) ? 1 : 0);
    const std::uint64_t kind = random_.below(7);
    both([&](Group& group) {
      if (kind == 0) return group.leave(member.id, member.instance, now_);
      if (kind < 3) return group.commit(member.id, member.instance, generation, now_);
      if (kind < 5) return group.sync(member.id, member.instance, generation, now_);
      return group.heartbeat(member.id, member.instance, generation, now_);
    });
  }

  /// A reload restarts all sessions, so this waits until the restarted ones have passed, too.
  void expire_some() {
    now_ += kSession;
    for (const auto& one : live_.members()) {
      if (random_.chance(25)) continue;
      const std::int32_t generation = live_.generation();
      both([&](Group& group) { return group.heartbeat(one.first, {}, generation, now_); });
    }
  }

  void assign() {
    std::map<std::string, std::string> parts;
    for (const auto& [id, member] : live_.members()) parts[id] = std::to_string(random_.next());
    const StoredGroup before = record_of(live_, 5, &parts);
    live_.assign(parts, now_);
    copy_.assign(parts, now_);
    EXPECT_EQ(before, record_of(live_, 5)) << "a generation is stored before it takes effect";
  }

  void expect_equal() const {
    const auto head = [](const Group& group) {
      return std::tuple(group.state(), group.generation(), group.protocol_type(), group.protocol(),
                        group.leader(), group.members().size());
    };
    ASSERT_EQ(head(copy_), head(live_));
    for (const auto& [id, member] : live_.members()) {
      GroupMember other = copy_.members().at(id);
      other.deadline = member.deadline;
      other.has_joined = member.has_joined;  // It matters only through is_joining().
      EXPECT_TRUE(other == member) << "member " << id;
      EXPECT_EQ(copy_.is_joining(id), live_.is_joining(id));
    }
  }

  core::Random random_;
  core::Time now_ = seconds(100);
  Group live_{"g"};
  Group copy_{"g"};
};

TEST(ClassicRecordTest, AReloadedGroupEqualsTheLiveOneAndBehavesTheSame) {
  constexpr std::uint64_t kSeeds = 100;
  std::size_t shared_reloads = 0;
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    ClassicHistory history(seed);
    for (int i = 0; i < 300; ++i) {
      history.step();
      ASSERT_FALSE(HasFailure()) << "seed " << seed << ", step " << i;
    }
    shared_reloads += history.shared_reloads;
  }
  EXPECT_GT(shared_reloads, 2 * kSeeds);
}

}  // namespace
}  // namespace stream
