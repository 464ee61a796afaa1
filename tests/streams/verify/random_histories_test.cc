#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/core/random.h"
#include "streams/verify/life_judge.h"

namespace app::verify {
namespace {

// Histories by lot, of a server in memory that keeps its promises or breaks one of them. The judge
// must believe the first, and notice each way to break one.

enum class Breach : std::uint8_t {
  none,
  loses_records,      // That were acknowledged, at its next start.
  forgets_producers,  // Likewise.
  shows_old_state,    // To who reads elsewhere than writes are made.
  opens_again,        // What was closed.
  undoes_trims,
  undoes_deletions,
  doubles_repeats,
  takes_any_sequence,
  forks_too_far,
};

std::string offset_text(std::size_t record) {
  return fmt::format("{:016}_{:016}", record, 0);
}

struct Stored {
  std::vector<std::uint32_t> records;
  std::size_t start = 0;
  bool closed = false;
  std::map<std::string, std::pair<std::uint64_t, std::uint64_t>> producers;  // Epoch, sequence.
};

class Server {
 public:
  Server(Breach breach, core::Random& random) : breach_(breach), random_(random) {}

  Reply carry_out(const Call& call) {
    const bool is_late = breach_ == Breach::shows_old_state && !call.is_write();
    if (call.is_write()) before_ = streams_;
    const auto& seen = is_late && random_.chance(30) ? before_ : streams_;
    switch (call.verb) {
      case Verb::create: return create(call);
      case Verb::append: return append(call);
      case Verb::close: return close(call);
      case Verb::trim: return trim(call);
      case Verb::remove: return remove(call);
      case Verb::read: return read(seen, call);
      case Verb::head: return head(seen, call);
    }
    return {};
  }

  /// It is killed and starts again.
  void restart() {
    for (auto& [name, stream] : streams_) {
      if (breach_ == Breach::loses_records && stream.records.size() > stream.start) {
        stream.records.pop_back();
      }
      if (breach_ == Breach::forgets_producers) stream.producers.clear();
      if (breach_ == Breach::opens_again) stream.closed = false;
      if (breach_ == Breach::undoes_trims) stream.start = 0;
    }
    if (breach_ == Breach::undoes_deletions) streams_.insert(deleted_.begin(), deleted_.end());
  }

 private:
  using Streams = std::map<std::string, Stored>;

  static Reply answer(unsigned status, const Stored& stream) {
    Reply reply;
    reply.status = status;
    reply.at = offset_text(stream.records.size());
    reply.closed = stream.closed;
    return reply;
  }
  static Reply refuse(unsigned status) {
    Reply reply;
    reply.status = status;
    return reply;
  }
  static std::size_t place(const std::string& offset) { return std::stoul(offset.substr(0, 16)); }

  Reply create(const Call& call) {
    if (const auto there = streams_.find(call.stream); there != streams_.end()) {
      return answer(there->second.closed ? 409 : 200, there->second);
    }
    Stored made;
    if (!call.source.empty()) {
      const auto source = streams_.find(call.source);
      if (source == streams_.end()) return refuse(404);
      made.start = source->second.start;
      const std::size_t more = breach_ == Breach::forks_too_far ? 1 : 0;
      const std::size_t end = std::min(place(call.offset) + more, source->second.records.size());
      const auto first = source->second.records.begin();
      made.records.assign(first, first + static_cast<std::ptrdiff_t>(end));
    }
    return answer(201, streams_[call.stream] = made);
  }

  Reply append(const Call& call) {
    const auto found = streams_.find(call.stream);
    if (found == streams_.end()) return refuse(404);
    Stored& stream = found->second;
    const auto known = stream.producers.find(call.producer);
    if (!call.producer.empty()) {
      const bool is_known = known != stream.producers.end();
      const std::uint64_t epoch = is_known ? known->second.first : 0;
      const bool is_same = is_known && epoch == call.epoch;
      if (is_known && call.epoch < epoch) return refuse(403);
      if (is_same && call.sequence <= known->second.second) {
        if (breach_ == Breach::doubles_repeats) stream.records.push_back(call.record);
        return answer(204, stream);
      }
      const std::uint64_t next = is_same ? known->second.second + 1 : 0;
      if (stream.closed) return answer(409, stream);
      if (call.sequence != next && breach_ != Breach::takes_any_sequence)
        return answer(409, stream);
      stream.producers[call.producer] = {call.epoch, call.sequence};
    }
    if (stream.closed) return answer(409, stream);
    stream.records.push_back(call.record);
    return answer(call.producer.empty() ? 204 : 200, stream);
  }

  Reply close(const Call& call) {
    const auto found = streams_.find(call.stream);
    if (found == streams_.end()) return refuse(404);
    found->second.closed = true;
    return answer(204, found->second);
  }

  Reply trim(const Call& call) {
    const auto found = streams_.find(call.stream);
    if (found == streams_.end()) return refuse(404);
    found->second.start = std::max(found->second.start, place(call.offset));
    return refuse(204);
  }

  Reply remove(const Call& call) {
    const auto found = streams_.find(call.stream);
    if (found == streams_.end()) return refuse(404);
    deleted_[call.stream] = found->second;
    streams_.erase(found);
    return refuse(204);
  }

  Reply read(const Streams& seen, const Call& call) {
    const auto found = seen.find(call.stream);
    if (found == seen.end()) return refuse(404);
    const Stored& stream = found->second;
    const std::size_t from = call.offset == "-1" ? stream.start : place(call.offset);
    if (from < stream.start) return refuse(410);
    if (from > stream.records.size()) return refuse(400);
    const bool is_part = from < stream.records.size() && random_.chance(20);
    const std::size_t end = is_part ? from + 1 : stream.records.size();
    Reply reply = answer(200, stream);
    reply.at = offset_text(end);
    reply.more = end < stream.records.size();
    reply.closed = stream.closed && !reply.more;
    for (std::size_t i = from; i < end; ++i) reply.records.push_back(stream.records[i]);
    return reply;
  }

  Reply head(const Streams& seen, const Call& call) {
    const auto found = seen.find(call.stream);
    return found == seen.end() ? refuse(404) : answer(200, found->second);
  }

  const Breach breach_;
  core::Random& random_;
  Streams streams_;
  Streams before_;  // The newest write.
  Streams deleted_;
};

/// One connection that writes and one that reads, as keepers have.
class Play {
 public:
  Play(Breach breach, std::uint64_t seed) : random_(seed), server_(breach, random_) {}

  History run() {
    for (int step = 0; step < 500; ++step) {
      if (random_.chance(2)) server_.restart();
      if (random_.chance(10)) arrive_late();
      random_.chance(50) ? go_on(writer_) : go_on(reader_);
    }
    return std::move(history_);
  }

 private:
  struct Client {
    bool writes = false;
    bool is_waiting = false;
    bool again = false;
    Call call{};
    std::size_t number = 0;
    std::optional<Reply> reply{};  // On its way.
  };

  void go_on(Client& client) {
    if (!client.is_waiting) {
      client.call = client.writes ? next_write() : next_read();
      client.number = history_.call(client.call);
      client.is_waiting = true;
      client.again = false;
    } else if (!client.reply) {
      if (random_.chance(3)) return lose(client, false);
      client.reply = server_.carry_out(client.call);
    } else if (random_.chance(3)) {
      lose(client, true);
    } else {
      client.reply->again = client.again;
      if (client.writes) learn(client.call, *client.reply);
      history_.reply(client.number, *client.reply);
      client.is_waiting = false;
      client.reply.reset();
    }
  }

  /// The request, or the answer to it. What can be repeated is.
  void lose(Client& client, bool has_happened) {
    client.reply.reset();
    client.again = true;
    const bool is_plain = client.call.verb == Verb::append && client.call.producer.empty();
    if (!is_plain) return;
    if (!has_happened && random_.chance(50)) late_.push_back(client.call);
    history_.reply(client.number, Reply{});
    client.is_waiting = false;
  }

  void arrive_late() {
    if (late_.empty()) return;
    server_.carry_out(late_.front());
    late_.erase(late_.begin());
  }

  Call next_write() {
    Call call;
    call.stream = "a";
    if (!has_a_) {
      // A stream that forks live on cannot be made again.
      call.verb = has_b_ ? Verb::remove : Verb::create;
      if (has_b_) call.stream = "b";
      return call;
    }
    const std::uint64_t lot = random_.below(100);
    if (lot < 3) {
      call.verb = Verb::remove;
    } else if (lot < 8 && !offsets_.empty()) {
      call.verb = Verb::trim;
      call.offset = offsets_[random_.below(offsets_.size())];
      offsets_.erase(offsets_.begin(), std::find(offsets_.begin(), offsets_.end(), call.offset));
    } else if (lot < 14 && !offsets_.empty() && !has_b_) {
      call.verb = Verb::create;
      call.stream = "b";
      call.source = "a";
      call.offset = offsets_[random_.below(offsets_.size())];
    } else if (lot < 16 && has_b_) {
      call.verb = Verb::remove;
      call.stream = "b";
    } else if (lot < 18) {
      call.verb = Verb::close;
    } else if (lot < 28 && !sent_.empty()) {
      return sent_[random_.below(sent_.size())];
    } else {
      call.verb = Verb::append;
      call.record = record_++;
      if (lot < 35) return call;
      if (lot < 40) epoch_ += 1, sequence_ = 0;
      call.producer = "p";
      call.epoch = epoch_;
      call.sequence = lot < 43 ? sequence_ + 5 : sequence_;
    }
    return call;
  }

  Call next_read() {
    Call call;
    call.stream = random_.chance(70) ? "a" : "b";
    call.verb = random_.chance(30) ? Verb::head : Verb::read;
    if (call.verb == Verb::head) return call;
    const bool is_inside = !offsets_.empty() && random_.chance(40);
    call.offset = is_inside ? offsets_[random_.below(offsets_.size())] : "-1";
    return call;
  }

  void learn(const Call& call, const Reply& reply) {
    bool& is_there = call.stream == "a" ? has_a_ : has_b_;
    if (call.verb == Verb::remove) is_there = false;
    if (!reply.is_success()) return;
    if (call.verb == Verb::create) is_there = true;
    const bool is_of_a = call.stream == "a";
    if (call.verb == Verb::create && is_of_a) {
      offsets_.clear();
      sent_.clear();
      epoch_ = sequence_ = 0;
    }
    if (call.verb != Verb::append || !is_of_a) return;
    const bool is_next = call.epoch == epoch_ && call.sequence == sequence_;
    if (!call.producer.empty() && !is_next) return;
    if (!reply.again) offsets_.push_back(reply.at);
    if (call.producer.empty()) return;
    sequence_ += 1;
    sent_.push_back(call);
  }

  core::Random random_;
  Server server_;
  History history_;
  Client writer_{.writes = true};
  Client reader_{};
  std::vector<Call> late_;  // Plain appends that nobody waits for.
  // What the writer knows.
  bool has_a_ = false;
  bool has_b_ = false;
  std::vector<std::string> offsets_;
  std::vector<Call> sent_;
  std::uint32_t record_ = 0;
  std::uint64_t epoch_ = 0;
  std::uint64_t sequence_ = 0;
};

std::string text_of(const History& history) {
  std::string text;
  for (const HistoryEvent& event : history.events()) {
    text += event.is_reply ? text_of(event.call, *history.reply_to(event.call))
                           : text_of(event.call, history.call_of(event.call));
    text += '\n';
  }
  return text;
}

constexpr std::uint64_t kSeeds = 50;

TEST(RandomHistoriesTest, AServerThatKeepsItsPromisesIsBelieved) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    const History history = Play(Breach::none, seed).run();
    const auto finding = judge_life("", history);
    ASSERT_FALSE(finding) << "seed " << seed << ": " << name_of(finding->fault) << ": "
                          << finding->what << "\n"
                          << text_of(history);
  }
}

TEST(RandomHistoriesTest, OneThatBreaksAnyOfThemIsFoundOut) {
  for (const Breach breach :
       {Breach::loses_records, Breach::forgets_producers, Breach::shows_old_state,
        Breach::opens_again, Breach::undoes_trims, Breach::undoes_deletions,
        Breach::doubles_repeats, Breach::takes_any_sequence, Breach::forks_too_far}) {
    std::uint64_t noticed = 0;
    for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
      if (judge_life("", Play(breach, seed).run())) ++noticed;
    }
    // Not each run comes by what it breaks.
    EXPECT_GT(noticed, kSeeds / 2) << static_cast<int>(breach);
  }
}

}  // namespace
}  // namespace app::verify
