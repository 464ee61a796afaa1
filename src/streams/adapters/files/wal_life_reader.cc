#include "streams/adapters/files/wal_life_reader.h"

#include <fcntl.h>
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "streams/adapters/files/wal_front.h"

namespace adapters {

using core::Errc;
using core::fail;
using Stop = WalSegmentReader::Stop;

core::Result<std::vector<std::uint64_t>> list_segments(const std::string& directory) {
  TRY(const std::vector<std::string> names, list_directory(directory));
  std::vector<std::uint64_t> numbers;
  for (const std::string& name : names) {
    if (const auto number = segment_number(name)) numbers.push_back(*number);
  }
  std::sort(numbers.begin(), numbers.end());
  return numbers;
}

namespace {

void give_back(const WalSegmentReader& segment) {
  const File file = File::open(segment.path(), O_RDWR);
  if (!file) return;
  (void)::fallocate(file.fd(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
                    static_cast<off_t>(segment.position()),
                    static_cast<off_t>(segment.end() - segment.position()));
}

std::unexpected<core::Error> missing(const std::string& directory, std::uint64_t number,
                                     const std::string& because) {
  return fail(
      Errc::corrupt,
      fmt::format("WAL segment {}/{} is missing, {}; restore the missing files from a backup",
                  directory, segment_name(number), because));
}

/// The segments that anybody needs, of which the first must exist.
core::Result<std::vector<std::uint64_t>> needed_segments(const std::string& directory,
                                                         std::uint64_t first) {
  TRY(auto numbers, list_segments(directory));
  std::erase_if(numbers, [first](std::uint64_t number) { return number < first; });
  if (numbers.empty()) return missing(directory, first, "and so are all later segments");
  if (numbers.front() != first) {
    return missing(
        directory, first,
        fmt::format("although the later segment {} exists", segment_name(numbers.front())));
  }
  return numbers;
}

}  // namespace

core::Result<std::unique_ptr<WalLifeReader>> WalLifeReader::open(const std::string& directory,
                                                                 const WalOwner& owner,
                                                                 Report report,
                                                                 bool is_only_looking,
                                                                 bool defers_damage) {
  TRY(const WalFront front, read_front(directory, owner));
  TRY(auto numbers, needed_segments(directory, front.segment));
  std::optional<SegmentHeader> any;
  core::Error error;
  for (std::size_t i = 0; i < numbers.size() && !any; ++i) {
    const auto segment = WalSegmentReader::open(directory + "/" + segment_name(numbers[i]), owner,
                                                numbers[i], std::nullopt, defers_damage);
    if (segment) any = segment->header();
    if (!segment && i == 0) error = segment.error();
  }
  if (!any) return std::unexpected<core::Error>(std::move(error));
  std::unique_ptr<WalLifeReader> reader(new WalLifeReader(directory, owner, std::move(numbers),
                                                          *any, front.sequence, std::move(report),
                                                          is_only_looking));
  TRY_VOID(reader->find_damage());
  if (reader->damage_ && !defers_damage) return std::unexpected(*reader->damage_);
  return reader;
}

/// Sets `damage_` at the first missing or truncated segment, and drops the unreadable segments.
core::Result<void> WalLifeReader::find_damage() {
  for (std::size_t i = 0; i < numbers_.size() && !damage_; ++i) {
    const auto segment = open_segment(i);
    std::size_t readable = i + 1;
    if (!segment) {
      damage_ = segment.error();
      if (!open_segment(i)) readable = i;  // This attempt accepts a short file.
      if (readable == 0 || damage_->code != Errc::corrupt) return std::unexpected(*damage_);
    } else if (readable < numbers_.size() && numbers_[readable] != numbers_[i] + 1) {
      damage_ = missing(directory_, numbers_[i] + 1,
                        fmt::format("although the later segment {} exists",
                                    segment_name(numbers_[readable])))
                    .error();
    } else if (segment->footer() && segment->footer()->next_number > numbers_.back()) {
      damage_ = missing(directory_, numbers_.back() + 1,
                        fmt::format("although {} records that the WAL continues in {}",
                                    segment->path(), segment_name(segment->footer()->next_number)))
                    .error();
    }
    if (damage_) numbers_.resize(readable);
  }
  return {};
}

core::Result<WalSegmentReader> WalLifeReader::open_segment(std::size_t index) const {
  const std::uint64_t number = numbers_[index];
  return WalSegmentReader::open(directory_ + "/" + segment_name(number), owner_, number, salt_,
                                damage_.has_value());
}

core::Result<void> WalLifeReader::rewind() {
  segment_.reset();
  follower_.reset();
  index_ = 0;
  next_ = 0;
  TRY(segment_, open_segment(0));
  segment_->expect(first_sequence_);
  return find_follower();
}

core::Result<void> WalLifeReader::find_follower() {
  follower_.reset();
  follower_first_.reset();
  for (std::size_t i = index_ + 1; i < numbers_.size(); ++i) {
    TRY(auto segment, open_segment(i));
    TRY(follower_first_, segment.first_sequence());
    if (!follower_first_) continue;
    follower_ = std::move(segment);
    follower_index_ = i;
    return {};
  }
  return {};
}

core::Result<std::vector<ports::WalRecord>> WalLifeReader::read(std::uint64_t from,
                                                                std::size_t max_bytes) {
  const std::lock_guard lock(mutex_);
  if (next_ != from) TRY_VOID(rewind());
  std::vector<ports::WalRecord> found;
  while (segment_ && found.empty()) {
    TRY(const Stop stop, segment_->read(max_bytes, next_first().has_value(), found));
    if (stop != Stop::more) TRY_VOID(leave_segment(stop, found));
    std::erase_if(found, [from](const auto& record) { return record.sequence < from; });
  }
  if (found.empty() && damage_) return std::unexpected(*damage_);
  next_ = found.empty() ? from : found.back().sequence + 1;
  return found;
}

/// The record that the log goes on with behind this segment, if it does.
std::optional<std::uint64_t> WalLifeReader::next_first() const {
  if (segment_->footer()) return segment_->footer()->next_sequence;
  return follower_first_;
}

core::Result<void> WalLifeReader::leave_last(Stop stop, std::vector<ports::WalRecord>& found) {
  if (stop == Stop::torn && !damage_ && !std::exchange(has_reported_, true)) {
    report_(
        fmt::format("WAL segment {} ends with an incomplete write at position {}; the write was "
                    "never acknowledged and is ignored",
                    segment_->path(), segment_->position()));
  }
  if (stop == Stop::lost) {
    const std::optional<std::uint64_t> expected = segment_->expected();
    if (!expected) {
      return fail(Errc::corrupt,
                  fmt::format("WAL segment {}: the record at position {} is corrupt, and its "
                              "sequence number cannot be determined",
                              segment_->path(), segment_->position()));
    }
    TRY(auto lost, segment_->lost_record(*expected));
    found.push_back(std::move(lost));
  }
  // Space that was set aside and never used: given back, so that a node which dies again and again
  // neither fills its disk nor looks through ever more zeros when it starts. The file keeps its
  // size, by which a shorter one is known.
  if (stop == Stop::end && !is_only_looking_ && !damage_) give_back(*segment_);
  segment_.reset();
  return {};
}

core::Result<void> WalLifeReader::leave_segment(Stop stop, std::vector<ports::WalRecord>& found) {
  const std::optional<std::uint64_t> first = next_first();
  if (!first) return leave_last(stop, found);
  std::optional<std::uint64_t> expected = segment_->expected();
  if (stop == Stop::lost && expected && *first == *expected + 1) {
    TRY(auto lost, segment_->lost_record(*expected));
    found.push_back(std::move(lost));
    expected = *first;
  }
  if (expected && expected != first) {
    return fail(Errc::corrupt,
                fmt::format("WAL segment {} ends at position {} before record {}, but the WAL "
                            "continues with record {}; the records in between are missing",
                            segment_->path(), segment_->position(), *expected, *first));
  }
  if (!follower_) {  // It was left, and nothing was written behind it.
    segment_.reset();
    return {};
  }
  follower_->expect(first);
  segment_ = std::move(follower_);
  index_ = follower_index_;
  return find_follower();
}

}  // namespace adapters
