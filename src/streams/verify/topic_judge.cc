#include "streams/verify/topic_judge.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

namespace app::verify {
namespace {

/// Which record it is, wherever it lies.
using Identity = std::tuple<std::int32_t, std::string_view, std::uint64_t, std::string_view>;

Identity identity_of(const TopicRecord& record) {
  return {record.partition, record.writer, record.number, record.transaction};
}

class TopicJudge {
 public:
  TopicJudge(const Testimony& testimony, std::vector<TopicRecord> stored)
      : told_(testimony), stored_(std::move(stored)) {
    std::sort(stored_.begin(), stored_.end());
  }

  Judgement judge() && {
    judge_stored();
    judge_acknowledged();
    judge_seen();
    judge_group();
    for (const std::string& error : told_.errors) {
      judgement_.add({Fault::failed, told_.topic, error});
    }
    judgement_.records_acknowledged = told_.acknowledged.size();
    return std::move(judgement_);
  }

 private:
  void report(Fault fault, const TopicRecord& record, std::string_view what) {
    judgement_.add({fault, fmt::format("{}/{}", told_.topic, record.partition),
                    fmt::format("\"{}\" at offset {} {}", value_of(record), record.offset, what)});
  }

  /// None: the end of its transaction was not told.
  std::optional<bool> is_committed(const TopicRecord& record) const {
    if (record.transaction == kNoTransaction) return true;
    const auto end = told_.is_committed.find({record.writer, record.transaction});
    return end == told_.is_committed.end() ? std::nullopt : std::optional(end->second);
  }

  void judge_stored() {
    std::set<Identity> acknowledged;
    for (const TopicRecord& record : told_.acknowledged) acknowledged.insert(identity_of(record));
    std::map<std::pair<std::int32_t, std::string_view>, std::uint64_t> newest;
    judgement_.records_read += stored_.size();
    for (const TopicRecord& record : stored_) {
      std::uint64_t& number = newest[{record.partition, record.writer}];
      if (record.writer.empty()) {
        report(Fault::phantom, record, "was not sent by any writer");
      } else if (!offsets_.emplace(identity_of(record), record.offset).second) {
        report(Fault::duplicated, record, "is stored more than once");
      } else if (record.number < number) {
        report(Fault::reordered, record, "is stored after a later record from the same writer");
      } else if (is_committed(record) == false) {
        report(Fault::phantom, record, "is visible although its transaction was aborted");
      } else if (told_.done.contains(record.writer) &&
                 !acknowledged.contains(identity_of(record))) {
        report(Fault::phantom, record, "was never acknowledged");
      }
      number = std::max(number, record.number);
      if (record.transaction != kNoTransaction) shown_.emplace(record.writer, record.transaction);
    }
  }

  void judge_acknowledged() {
    for (const TopicRecord& record : told_.acknowledged) {
      const auto found = offsets_.find(identity_of(record));
      if (found != offsets_.end()) {
        if (record.offset < 0 || record.offset == found->second) continue;
        report(Fault::reordered, record,
               fmt::format("was acknowledged but is stored at offset {}", found->second));
      } else if (is_committed(record) == true) {
        report(Fault::lost, record, "was acknowledged but is missing");
      } else if (!is_committed(record) && shown_.contains({record.writer, record.transaction})) {
        report(Fault::torn, record,
               "is missing although other records of its transaction are visible");
      }
    }
  }

  /// The member reads each partition from its beginning, one record after the other. When it has
  /// joined anew it may go back, once.
  void judge_seen() {
    std::map<std::int32_t, std::size_t>
        reached;  // In stored_: behind the furthest one it has seen.
    for (std::size_t at = 0; at < stored_.size(); ++at) reached.emplace(stored_[at].partition, at);
    for (const std::vector<TopicRecord>& records : told_.seen) {
      judgement_.records_read += records.size();
      std::map<std::int32_t, std::size_t> next;
      for (const TopicRecord& record : records) {
        const auto found = std::lower_bound(stored_.begin(), stored_.end(), record);
        if (found == stored_.end() || *found != record) {
          const bool is_lost = is_committed(record) == true;
          report(is_lost ? Fault::lost : Fault::phantom, record,
                 is_lost ? "was read earlier but is now missing" : "was read but never committed");
          continue;
        }
        const auto at = static_cast<std::size_t>(found - stored_.begin());
        std::size_t& furthest = reached[record.partition];
        if (at < next[record.partition]) report(Fault::duplicated, record, "was read again");
        if (at > furthest) report(Fault::lost, stored_[furthest], "was skipped by a reader");
        next[record.partition] = at + 1;
        furthest = std::max(furthest, at + 1);
      }
    }
  }

  void judge_group() {
    if (told_.assignments > told_.seen.size()) {
      judgement_.add({Fault::forgotten, told_.topic,
                      fmt::format("the group's only member was assigned partitions {} times",
                                  told_.assignments)});
    }
    std::map<std::int32_t, std::int64_t> positions;
    for (const auto& [partition, offset] : told_.positions) {
      std::int64_t& before = positions.emplace(partition, offset).first->second;
      if (offset < before) {
        judgement_.add(
            {Fault::stale, fmt::format("{}/{}", told_.topic, partition),
             fmt::format("the group's committed offset went back from {} to {}", before, offset)});
      }
      before = offset;
    }
  }

  const Testimony& told_;
  std::vector<TopicRecord> stored_;  // By partition and offset.
  std::map<Identity, std::int64_t> offsets_;
  std::set<Testimony::Transaction> shown_;
  Judgement judgement_;
};

}  // namespace

Judgement judge_topic(const Testimony& testimony, std::vector<TopicRecord> stored) {
  return TopicJudge(testimony, std::move(stored)).judge();
}

}  // namespace app::verify
