#include "streams/model/state/check_view.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <map>
#include <vector>

#include "streams/model/retention/retention_rules.h"
#include "streams/model/state/apply_areas.h"
#include "streams/model/state/retention.h"

namespace stream {
namespace {

/// Goes through the view once and keeps the first thing that is wrong.
class ViewCheck {
 public:
  explicit ViewCheck(const View& view) : view_(view) {}

  std::string run() {
    // Ids are counted up for ever: a state that is near the end of the numbers was not counted to.
    constexpr std::uint64_t kFarAway = std::uint64_t{1} << 62;
    expect(core::raw(view_.next_stream) < kFarAway && core::raw(view_.next_object) < kFarAway,
           "the next stream ID {} or the next object ID {} is implausibly large",
           core::raw(view_.next_stream), core::raw(view_.next_object));
    for (const auto& [id, row] : view_.streams) {
      check_identity(id, row);
      check_owner(id, row);
      check_offsets(id, row);
      check_extents(id, row);
      check_fork(id, row);
      check_topic(id, row);
      check_retention(id, row);
      if (!broken_.empty()) return broken_;
    }
    check_forks();
    check_objects();
    check_transactions();
    check_balance();
    check_group_configs();
    check_retention_defaults();
    expect(view_.owned == owned_, "the stream counts per node and epoch are wrong");
    expect(view_.transfers.size() == transfers_,
           "the transfer index has {} entries for {} transfers", view_.transfers.size(),
           transfers_);
    expect(view_.topics.size() == topics_,
           "the topic index has {} entries for {} configured topics", view_.topics.size(), topics_);
    expect(view_.names.size() == view_.streams.size(),
           "the name index has {} entries for {} streams", view_.names.size(),
           view_.streams.size());
    expect(view_.inheritances.size() == inheriting_,
           "the fork index has {} entries for {} forks that inherit records",
           view_.inheritances.size(), inheriting_);
    return broken_;
  }

 private:
  template <class... Args>
  void expect(bool holds, fmt::format_string<Args...> rule, Args&&... args) {
    if (!holds && broken_.empty()) broken_ = fmt::format(rule, std::forward<Args>(args)...);
  }

  void check_identity(core::StreamId id, const StreamRow& row) {
    const std::uint64_t number = core::raw(id);
    expect(number > 0 && id < view_.next_stream, "stream ID {} was never assigned", number);
    expect(!row.name.empty() && row.name.size() <= kMaxNameBytes,
           "the name of stream {} is empty or too long", number);
    const core::StreamId* named = view_.names.find(row.name);
    expect(named != nullptr && *named == id, "the name index does not point to stream {}", number);
    expect(!row.deleted || row.forks > 0,
           "stream {} is deleted and has no forks, but was not removed", number);
  }

  void check_owner(core::StreamId id, const StreamRow& row) {
    owned_[row.owner].streams += 1;
    owned_[row.owner].open += row.open ? 1 : 0;
    if (!row.transfer) return;
    ++transfers_;
    expect(view_.transfers.contains(id),
           "the transfer of stream {} is missing from the transfer index", core::raw(id));
  }

  void check_offsets(core::StreamId id, const StreamRow& row) {
    const std::uint64_t number = core::raw(id);
    expect(row.start <= row.end, "stream {} starts at {}, after its end {}", number, row.start,
           row.end);
    expect(row.kept == first_needed(view_, id, row),
           "stream {} has the wrong first retained offset, {}", number, row.kept);
    const auto not_before = [](const EpochStart& left, const EpochStart& right) {
      return left.epoch >= right.epoch || left.start >= right.start;
    };
    const auto& epochs = row.epochs;
    expect(std::adjacent_find(epochs.begin(), epochs.end(), not_before) == epochs.end(),
           "the epochs of stream {} are not in ascending order", number);
    expect(epochs.empty() || epochs.back().epoch <= row.epoch,
           "stream {} was written at epoch {}, which is later than its current epoch", number,
           epochs.empty() ? 0 : core::raw(epochs.back().epoch));
    expect(!row.ended || row.ended->offset == row.end,
           "stream {} was closed at an offset other than its end, {}", number, row.end);
  }

  void check_extents(core::StreamId id, const StreamRow& row) {
    const std::uint64_t number = core::raw(id);
    const core::Offset own = row.fork ? row.fork->offset : 0;
    if (row.extents.empty()) {
      expect(row.end == own || row.kept >= row.end, "stream {} lacks the records before {}", number,
             row.end);
      return;
    }
    expect(row.extents.front().base <= std::max(row.kept, own),
           "stream {} lacks the records before {}", number, row.extents.front().base);
    expect(row.extents.front().base >= own, "stream {} has an extent before its fork point",
           number);
    const bool is_newest = row.extents.size() == 1 && !row.deleted;
    expect(row.extents.front().end > row.kept || is_newest,
           "stream {} has an extent that contains only trimmed records", number);
    expect(row.extents.back().end == row.end, "stream {} has no extent up to its end", number);
    const Extent* before = nullptr;
    for (const Extent& extent : row.extents) {
      expect(extent.base < extent.end, "stream {} has an empty extent at {}", number, extent.base);
      expect(before == nullptr || before->end == extent.base, "stream {} has a gap before {}",
             number, extent.base);
      before = &extent;
      used_.push_back(extent.object);
      live_[extent.object] += extent.bytes;
    }
  }

  void check_fork(core::StreamId id, const StreamRow& row) {
    if (!row.fork) return;
    const std::uint64_t number = core::raw(id);
    expect(row.fork->parent < id && view_.find(row.fork->parent) != nullptr,
           "stream {} is a fork of stream {}, which does not exist", number,
           core::raw(row.fork->parent));
    expect(row.fork->offset <= row.end, "stream {} ends before its fork point", number);
    forks_.push_back(row.fork->parent);
    if (row.kept >= row.fork->offset) return;
    ++inheriting_;
    const Inheritance key{.parent = row.fork->parent, .from = row.kept, .fork = id};
    expect(view_.inheritances.contains(key),
           "stream {} inherits records but is missing from the fork index", number);
  }

  void check_retention(core::StreamId id, const StreamRow& row) {
    if (!row.retention) return;
    ++retained_;
    expect(!row.deleted && *row.retention != StreamRetention{} && is_valid(row.retention->own) &&
               is_valid(row.retention->inherited),
           "stream {} has an invalid retention", core::raw(id));
    expect(view_.retained.contains(id), "stream {} is missing from the retention index",
           core::raw(id));
  }

  void check_retention_defaults() {
    expect(view_.retained.size() == retained_, "the retention index has {} entries for {} streams",
           view_.retained.size(), retained_);
    expect(is_valid(view_.retention_defaults.topics), "the default retention of topics is invalid");
    for (const auto& [prefix, retention] : view_.retention_defaults.prefixes) {
      expect(!retention.empty() && is_valid(retention),
             "the default retention of the prefix '{}' is invalid", prefix);
    }
  }

  void check_topic(core::StreamId id, const StreamRow& row) {
    const std::uint64_t number = core::raw(id);
    expect(!row.deleted || (!row.topic && !row.ages),
           "stream {} is deleted but still has topic data", number);
    if (row.topic) {
      ++topics_;
      expect(!row.topic->empty(), "the topic of stream {} has no settings", number);
      expect(view_.topics.contains(id), "the topic of stream {} is missing from the topic index",
             number);
    }
    if (!row.ages) return;
    const auto& ages = *row.ages;
    const auto not_before = [](const StreamAge& left, const StreamAge& right) {
      return left.at_ms >= right.at_ms || left.end >= right.end;
    };
    expect(std::adjacent_find(ages.begin(), ages.end(), not_before) == ages.end(),
           "the retention timestamps of stream {} are not in ascending order", number);
    expect(!ages.empty() && ages.back().end <= row.end,
           "the retention timestamps of stream {} are empty or extend beyond its end", number);
  }

  void check_forks() {
    std::sort(forks_.begin(), forks_.end());
    for (const auto& [id, row] : view_.streams) {
      const auto [first, last] = std::equal_range(forks_.begin(), forks_.end(), id);
      expect(row.forks == last - first, "stream {} has a fork count of {}, but {} forks exist",
             core::raw(id), row.forks, last - first);
    }
  }

  void check_objects() {
    std::sort(used_.begin(), used_.end());
    std::size_t live = 0;
    for (const auto& [id, row] : view_.objects) {
      const std::uint64_t number = core::raw(id);
      expect(number > 0 && id < view_.next_object, "object ID {} was never assigned", number);
      expect(row.state <= ObjectState::doomed, "object {} has an invalid state", number);
      const auto [first, last] = std::equal_range(used_.begin(), used_.end(), id);
      expect(row.extents == last - first,
             "object {} has an extent count of {}, but {} extents refer to it", number, row.extents,
             last - first);
      const auto bytes = live_.find(id);
      expect(row.live == (bytes == live_.end() ? 0 : bytes->second),
             "object {} has a count of {} live bytes, which does not match its extents", number,
             row.live);
      expect((row.state == ObjectState::committed) == (row.extents > 0),
             "object {} has {} extents, which contradicts its state", number, row.extents);
      live += row.extents;
    }
    expect(live == used_.size(), "{} extents refer to objects that do not exist",
           used_.size() - live);
  }

  void check_transactions() {
    std::size_t participations = 0;
    std::size_t endings = 0;
    for (const auto& [id, row] : view_.transactions) {
      expect(id > 0 && id < view_.next_producer, "producer ID {} was never assigned", id);
      const std::uint64_t* named = view_.producers.find(row.name);
      expect(named != nullptr && *named == id,
             "the transactional ID index does not point to producer {}", id);
      expect(row.state <= TransactionState::aborted,
             "the transaction of producer {} has an invalid state", id);
      expect(row.is_ending() == view_.endings.contains(id),
             "the index of ending transactions is wrong for producer {}", id);
      const auto not_before = std::greater_equal<core::StreamId>();
      expect(std::adjacent_find(row.streams.begin(), row.streams.end(), not_before) ==
                 row.streams.end(),
             "the streams of producer {} are not in ascending order", id);
      for (const core::StreamId stream : row.streams) {
        const StreamRow* found = view_.find(stream);
        expect(found != nullptr && !found->deleted &&
                   view_.participations.contains(Participation{stream, id}),
               "stream {} is deleted or not indexed, but the transaction of producer {} lists it",
               core::raw(stream), id);
      }
      const bool is_open = row.state == TransactionState::ongoing || row.is_ending();
      expect(is_open || row.streams.empty(),
             "the transaction of producer {} has ended but still lists streams", id);
      expect(!row.is_ending() || !row.streams.empty(),
             "the transaction of producer {} has all its markers but has not ended", id);
      participations += row.streams.size();
      endings += row.is_ending() ? 1 : 0;
    }
    expect(view_.producers.size() == view_.transactions.size(),
           "the transactional ID index has {} entries for {} producers", view_.producers.size(),
           view_.transactions.size());
    expect(view_.participations.size() == participations,
           "the index of streams in transactions has {} entries instead of {}",
           view_.participations.size(), participations);
    expect(view_.endings.size() == endings,
           "the index of ending transactions has {} entries instead of {}", view_.endings.size(),
           endings);
  }

  void check_group_configs() {
    expect(view_.group_configs.size() <= kMaxConfiguredGroups,
           "{} groups have a configuration, which exceeds the limit", view_.group_configs.size());
    for (const auto& [group, settings] : view_.group_configs) {
      expect(!settings.empty() && is_sound_group_config(group, settings),
             "the configuration of a group is empty or too large");
    }
  }

  void check_balance() {
    for (const auto& [id, node] : view_.balance.nodes) {
      const std::uint64_t number = core::raw(id);
      const cluster::NodeRow* row = view_.nodes.find(id);
      expect(row != nullptr, "node {} has balance settings but never registered", number);
      expect(node.mode <= NodeMode::removed, "node {} has an invalid mode", number);
      expect(node.mode != NodeMode::removed || row == nullptr || row->fenced,
             "node {} is removed but not fenced", number);
      expect(node.traffic.busiest.size() <= kMaxBusiestStreams &&
                 node.traffic.corrupt.size() <= kMaxCorruptStreams,
             "the traffic report of node {} lists too many streams", number);
    }
  }

  const View& view_;
  std::string broken_;
  std::vector<core::ObjectId> used_;  // One for each extent.
  std::map<core::ObjectId, std::uint64_t> live_;
  std::vector<core::StreamId> forks_;  // The parent of each fork.
  std::size_t inheriting_ = 0;
  std::map<core::Life, Owned> owned_;
  std::size_t transfers_ = 0;
  std::size_t topics_ = 0;
  std::size_t retained_ = 0;
};

}  // namespace

std::string broken_invariant(const View& view) {
  return ViewCheck(view).run();
}

}  // namespace stream
