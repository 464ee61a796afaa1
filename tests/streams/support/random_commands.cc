#include "tests/streams/support/random_commands.h"

#include <algorithm>
#include <string>
#include <vector>

#include "streams/model/features.h"
#include "streams/model/loss/lost_records.h"
#include "tests/streams/support/founding.h"
#include "tests/streams/support/random_cleaning.h"
#include "tests/streams/support/random_operations.h"

namespace tests {
namespace {

using core::Epoch;
using core::Life;
using core::NodeId;
using core::ObjectId;
using core::StreamId;
using stream::Command;
using stream::StreamRow;
using stream::View;

/// Makes commands that fit `view`, and spoils some of them.
class Proposer {
 public:
  Proposer(core::Random& random, const View& view) : random_(random), view_(view) {}

  Command draw() {
    if (!view_.nodes.cluster.identity.is_known()) {
      cluster::FoundCluster found = founding();
      found.format_level = random_.chance(50) ? cluster::kOldestFormat : cluster::kNewestFormat;
      return found;
    }
    const bool has_operations = view_.nodes.cluster.supports(stream::feature::kLogArchive);
    if (random_.chance(has_operations ? 15 : 1)) {
      const Life by = life();
      return random_operation(random_, view_, by, stream());
    }
    const bool has_cleaner = view_.nodes.cluster.supports(stream::feature::kKeyCompaction);
    if (random_.chance(has_cleaner ? 10 : 1)) {
      const Life by = life();
      return random_cleaning(random_, view_, by, stream());
    }
    if (view_.nodes.cluster.supports(stream::feature::kRecordedLoss) && random_.chance(1)) {
      const auto live = stream::live_extents(view_);
      if (!live.empty())
        return stream::AbandonRecords{life(), stream::whole_losses(live.begin()->second)};
    }
    if (random_.chance(4)) return retention_or_erasure();
    switch (random_.below(38)) {
      case 32: return begin_producer();
      case 33:
      case 34: return join_transaction();
      case 35: return end_transaction();
      case 36: return mark();
      case 37:
        return stream::ForgetProducers{
            .life = life(), .producers = {producer(), producer()}, .used_ms = time() / 10};
      case 30: return configure();
      case 31: return date();
      case 24:
      case 25:
      case 0: return node_command();
      case 26: return release();
      case 27: return place();
      case 28:
      case 29: return stream::TransferStream{.life = life(), .stream = stream(), .to = node()};
      case 1:
      case 2:
      case 3:
      case 4: return create();
      case 5:
      case 6:
      case 7: return open();
      case 8: return close();
      case 9:
      case 10: return stream::ReserveObjects{.life = life(), .count = small(3), .at_ms = time()};
      case 11:
      case 12:
      case 13:
      case 14:
      case 15: return commit();
      case 16: return compact();
      case 17:
      case 18: return trim();
      case 19: {
        const StreamId id = stream();
        return stream::DeleteStream{.life = owner_of(id), .stream = id};
      }
      case 20: return expire();
      case 21: return touch();
      case 22: return stream::AbandonObjects{.life = life(), .objects = {object(), object()}};
      default: return forget();
    }
  }

 private:
  std::uint32_t small(std::uint64_t n) { return static_cast<std::uint32_t>(random_.below(n)); }
  core::WallMs time() { return static_cast<core::WallMs>(random_.below(100'000)); }
  NodeId node() { return NodeId{small(3) + 1}; }

  stream::Retention retention() {
    stream::Retention drawn;
    if (random_.chance(60)) drawn.max_age_ms = time() - 1;
    if (random_.chance(60)) drawn.max_bytes = std::int64_t{small(20)} - 2;
    return drawn;
  }

  Command retention_or_erasure() {
    const Life by = life();
    const std::uint64_t round = view_.erasure.round + small(2);
    switch (random_.below(8)) {
      case 0: return stream::SetRetentionDefault{by, std::nullopt, retention()};
      case 1: return stream::SetRetentionDefault{by, std::string(small(2), 's'), retention()};
      case 2: return stream::SetRetention{by, stream(), retention()};
      case 3:
        return stream::ApplyRetentionDefaults{
            by, view_.retention_defaults.revision + small(2), {stream(), stream()}};
      case 4: return stream::ScheduleErasure{by, time()};
      case 5: return stream::BeginErasure{by, time()};
      case 6: return stream::ReportErasedWal{by, round};
      default: return stream::FinishErasure{by, round};
    }
  }

  Command open() {
    const core::StreamId id = stream();
    const stream::StreamRow* row = view_.find(id);
    const core::Offset end = row == nullptr ? 0 : row->end;
    const core::Offset start = end + small(3) - (random_.chance(10) ? 1 : 0);
    if (row != nullptr && view_.nodes.cluster.supports(stream::feature::kRecordedLoss) &&
        random_.chance(70)) {
      const Epoch epoch{core::raw(row->epoch) + small(3)};
      return stream::OpenStreams{owner_of(id), {{id, epoch, start}}};
    }
    return stream::OpenStream{.life = owner_of(id), .stream = id, .start = start};
  }

  Life unrecovered() {
    const auto& lives = view_.nodes.lives;
    return lives.empty() || random_.chance(10) ? life() : lives[random_.below(lives.size())].life;
  }
  Life life() { return life_of(node()); }
  Life life_of(NodeId id) {
    const cluster::NodeRow* row = view_.nodes.find(id);
    const Epoch epoch = row == nullptr ? Epoch{1} : row->epoch;
    return {.node = id, .epoch = random_.chance(3) ? Epoch{core::raw(epoch) - 1} : epoch};
  }

  /// One of the streams there are, or sometimes one that is not.
  StreamId stream() {
    const std::uint64_t most = core::raw(view_.next_stream) + (random_.chance(2) ? 2 : 0);
    const auto found = view_.streams.from(StreamId{random_.below(most + 1)});
    stream_ = found == view_.streams.end() ? StreamId{random_.below(most + 1)} : (*found).key;
    return stream_;
  }
  ObjectId object() { return ObjectId{random_.below(core::raw(view_.next_object) + 1)}; }

  Life owner_of(StreamId id) {
    const StreamRow* row = view_.find(id);
    return row == nullptr || random_.chance(3) ? life() : row->owner;
  }

  Command node_command() {
    const NodeId id = node();
    switch (random_.below(15)) {
      case 13:
        return cluster::SetFormatLevel{.by = life(), .level = small(cluster::kNewestFormat) + 1};
      case 0: return cluster::FenceSelf{life_of(id)};
      case 1:
        return cluster::FenceNode{.by = life(), .life = life_of(id), .beats = random_.below(3)};
      case 2: return cluster::SetSlots{.by = life(), .node = id, .slots = small(3)};
      case 14:
      case 3: return stream::AdoptLife{.from = {id, Epoch{random_.below(4)}}, .to = life_of(id)};
      case 4:
      case 5: return cluster::Heartbeat{life_of(id)};
      case 6:
      case 7:
      case 8: return open_wal(life_of(id));
      case 9: {
        const Life ended = unrecovered();
        return cluster::RecoverLife{.by = life(), .ended = ended, .of = life_of(ended.node)};
      }
      case 10:
        return cluster::AbandonWal{.ended = unrecovered(), .seen = view_.applied, .at_ms = time()};
      case 11: return stream::ReserveProducers{.life = life(), .count = small(3)};
      default:
        return cluster::RegisterNode{.node = id,
                                     .address = "http://n",
                                     .slots = small(4) + 1,
                                     .token = random_.below(9),
                                     .kafka = "n:9092"};
    }
  }

  Command create() {
    stream::CreateStream command{.life = life(),
                                 .name = "s" + std::to_string(random_.below(40)),
                                 .closed = random_.chance(10),
                                 .awaits_content = random_.chance(20),
                                 .at_ms = time()};
    command.config.content_type = random_.chance(90) ? "text/plain" : "application/json";
    if (random_.chance(20)) command.config.ttl_s = random_.below(60);
    if (random_.chance(60)) command.fork = fork_point();
    if (random_.chance(20)) command.topic = settings();
    return command;
  }

  std::optional<stream::ForkPoint> fork_point() {
    stream::ForkPoint point{.parent = stream()};
    const StreamRow* row = view_.find(point.parent);
    if (row != nullptr) point.offset = row->start + random_.below(row->end - row->start + 3);
    point.explicit_offset = random_.chance(50);
    point.requested = point.offset;
    return point;
  }

  Command close() {
    const StreamId id = stream();
    const StreamRow* row = view_.find(id);
    return stream::ReleaseStream{
        .life = owner_of(id), .stream = id, .epoch = row == nullptr ? Epoch{1} : row->epoch};
  }

  /// The life itself, or the last one of another node.
  Life spoken_for(Life by) { return random_.chance(50) ? by : life(); }

  Command release() {
    stream::ReleaseStreams command{.life = life(), .of = {}, .streams = {}};
    command.of = spoken_for(command.life);
    for (std::uint32_t i = small(4) + 1; i > 0; --i) {
      const StreamId id = stream();
      const StreamRow* row = view_.find(id);
      if (row == nullptr) continue;
      command.streams.push_back({.stream = id,
                                 .epoch = row->epoch,
                                 .end = row->end + (random_.chance(3) ? 1 : 0),
                                 .ended = row->ended.has_value()});
    }
    return command;
  }

  Command place() {
    stream::PlaceStreams command{.life = life(), .of = life(), .streams = {}, .at_ms = time()};
    command.least_slack_ms = small(3) * 1000;
    for (std::uint32_t i = small(6) + 1; i > 0; --i) command.streams.push_back(stream());
    return command;
  }

  Command commit() {
    const ObjectId id = object();
    const stream::ObjectRow* row = view_.objects.find(id);
    stream::CommitObject command{.life = row == nullptr ? life() : row->life,
                                 .object = random_.chance(90) ? id : ObjectId{0},
                                 .bytes = 100,
                                 .streams = {}};
    for (std::uint32_t i = small(4) + 1; i > 0; --i) {
      const StreamId wanted = stream();
      const StreamRow* stream_row = view_.find(wanted);
      if (stream_row == nullptr && random_.chance(70)) continue;
      if (stream_row != nullptr && stream_row->owner != command.life && random_.chance(80)) {
        continue;
      }
      if (stream_row != nullptr && random_.chance(10)) command.of = life_of(stream_row->owner.node);
      command.streams.push_back(stream_commit(wanted, command.object));
    }
    return command;
  }

  stream::StreamCommit stream_commit(StreamId id, ObjectId object) {
    const StreamRow* row = view_.find(id);
    stream::StreamCommit commit{.stream = id};
    commit.epoch = row == nullptr ? Epoch{1} : row->epoch;
    core::Offset end = row == nullptr ? 0 : row->end;
    if (object != ObjectId{0}) {
      const core::Offset base = random_.chance(98) ? end : end + 1;
      end = base + random_.below(10) + (random_.chance(98) ? 1 : 0);
      commit.extent = stream::Extent{
          .object = object, .base = base, .end = end, .position = 0, .bytes = small(101)};
    }
    if (random_.chance(10)) commit.ended = stream::StreamEnd{.offset = end};
    return commit;
  }

  Command compact() {
    const ObjectId id = object();
    const stream::ObjectRow* row = view_.objects.find(id);
    stream::CompactObjects command{
        .life = row == nullptr ? life() : row->life, .object = id, .bytes = 100, .streams = {}};
    for (std::uint32_t i = small(3) + 1; i > 0; --i) {
      const StreamRow* stream_row = view_.find(stream());
      if (stream_row == nullptr || stream_row->extents.empty()) continue;
      const auto& extents = stream_row->extents;
      const auto first = static_cast<std::ptrdiff_t>(random_.below(extents.size()));
      const auto count = static_cast<std::ptrdiff_t>(
          random_.below(extents.size() - static_cast<std::size_t>(first)) + 1);
      stream::StreamRewrite rewrite{.stream = stream_, .from = {}, .to = {}};
      rewrite.from.assign(extents.begin() + first, extents.begin() + first + count);
      rewrite.to = {.object = id,
                    .base = rewrite.from.front().base,
                    .end = rewrite.from.back().end,
                    .position = 0,
                    .bytes = 50};
      command.streams.push_back(std::move(rewrite));
    }
    return command;
  }

  Command trim() {
    const StreamId id = stream();
    const StreamRow* row = view_.find(id);
    const core::Offset start = row == nullptr ? 0 : row->start + random_.below(12);
    return stream::TrimStream{.life = owner_of(id), .stream = id, .start = start};
  }

  Command expire() {
    const StreamId id = stream();
    const StreamRow* row = view_.find(id);
    return stream::ExpireStream{.life = owner_of(id),
                                .stream = id,
                                .touched_ms = row == nullptr ? 0 : row->touched_ms,
                                .at_ms = time()};
  }

  Command touch() {
    stream::TouchStreams command{.life = life(), .streams = {}, .at_ms = {}};
    for (std::uint32_t i = small(4); i > 0; --i) {
      command.streams.push_back(stream());
      command.at_ms.push_back(time());
    }
    if (random_.chance(5)) command.at_ms.push_back(time());
    return command;
  }

  stream::TopicSettings settings() {
    stream::TopicSettings made;
    for (std::uint32_t i = small(3); i > 0; --i) {
      made["s" + std::to_string(small(3))] = std::to_string(small(3));
    }
    if (random_.chance(70)) made["cleanup.policy"] = "compact";
    return made;
  }

  Command configure() {
    const StreamId id = stream();
    const StreamRow* row = view_.find(id);
    const bool is_set = row != nullptr && row->topic;
    return stream::ConfigureTopic{.life = life(),
                                  .stream = id,
                                  .seen = is_set ? *row->topic : settings(),
                                  .wanted = settings()};
  }

  Command date() {
    stream::DateStreams command{.life = life(), .streams = {}, .at_ms = time()};
    for (std::uint32_t i = small(6) + 1; i > 0; --i) command.streams.push_back(stream());
    return command;
  }

  /// One of those with a name that there are, or sometimes one that is not.
  std::uint64_t producer() {
    const auto found = view_.transactions.from(random_.below(view_.next_producer + 1));
    return found == view_.transactions.end() ? small(9) : (*found).key;
  }
  std::uint32_t epoch_of(std::uint64_t id) {
    const stream::TransactionRow* row = view_.transactions.find(id);
    return row == nullptr ? small(2) : row->epoch - (random_.chance(3) ? 1 : 0);
  }

  Command begin_producer() {
    stream::BeginProducer command{.life = life(), .name = "p" + std::to_string(small(6))};
    if (const std::uint64_t* known = view_.producers.find(command.name)) {
      command.producer = *known;
      command.epoch = epoch_of(*known);
    }
    command.goes_on = random_.chance(30);
    command.at_ms = time();
    return command;
  }

  Command join_transaction() {
    stream::JoinTransaction command{
        .life = life(), .producer = producer(), .streams = {}, .at_ms = time()};
    command.epoch = epoch_of(command.producer);
    for (std::uint32_t i = small(3) + 1; i > 0; --i) command.streams.push_back(stream());
    return command;
  }

  Command end_transaction() {
    const std::uint64_t id = producer();
    const stream::TransactionRow* row = view_.transactions.find(id);
    return stream::EndTransaction{.life = life(),
                                  .producer = id,
                                  .epoch = epoch_of(id),
                                  .number = row == nullptr ? 1 : row->number,
                                  .commits = random_.chance(70),
                                  .fences = random_.chance(10),
                                  .at_ms = time()};
  }

  Command mark() {
    stream::MarkStreams command{.life = life(), .marked = {}};
    for (const auto& [id, nothing] : view_.endings) {
      const stream::TransactionRow& row = *view_.transactions.find(id);
      for (const StreamId one : row.streams) {
        if (random_.chance(80)) command.marked.push_back({id, row.number, one});
      }
    }
    return command;
  }

  Command forget() {
    stream::ForgetObjects command{.life = life(), .objects = {}};
    for (std::uint32_t i = small(4); i > 0; --i) {
      const ObjectId id = object();
      const stream::ObjectRow* row = view_.objects.find(id);
      const bool is_doomed = row != nullptr && row->state == stream::ObjectState::doomed;
      if (is_doomed || random_.chance(5)) command.objects.push_back(id);
    }
    return command;
  }

  core::Random& random_;
  const View& view_;
  StreamId stream_{};
};

}  // namespace

Command random_command(core::Random& random, const View& view) {
  return Proposer(random, view).draw();
}

}  // namespace tests
