#include "streams/verify/life_model.h"

#include <fmt/format.h>

#include <algorithm>

namespace app::verify {
namespace {

using Verdict = std::optional<Mismatch>;

Verdict mismatch(Fault fault, std::string what) {
  return Mismatch{fault, std::move(what), std::nullopt};
}

bool is_gone(unsigned status) {
  return status == 404 || status == 410;
}

Verdict failed(const char* what, const Reply& reply) {
  return mismatch(Fault::failed, fmt::format("{} returned status {}", what, reply.status));
}

/// A write to a stream that is not there, or a read of it.
Verdict judge_absent(const char* what, const Reply* reply) {
  if (reply == nullptr || is_gone(reply->status)) return std::nullopt;
  if (reply->is_success()) {
    return mismatch(Fault::undead,
                    fmt::format("{} succeeded although the stream does not exist", what));
  }
  return failed(what, *reply);
}

}  // namespace

std::optional<std::size_t> StreamModel::place_of(const std::string& offset) const {
  if (offset == "-1") return start;
  for (std::size_t i = records.size(); i > 0; --i) {
    if (records[i - 1].end == offset) return i;
  }
  return std::nullopt;
}

Verdict LifeModel::step(const Call& call, const std::optional<Reply>& reply) {
  const Reply* known = reply && !(call.is_write() && reply->is_unknown()) ? &*reply : nullptr;
  if (known == nullptr && !call.is_write()) return std::nullopt;
  switch (call.verb) {
    case Verb::create: return create(call, known);
    case Verb::append: return append(call, known);
    case Verb::close: return close(call, known);
    case Verb::trim: return trim(call, known);
    case Verb::remove: return remove(call, known);
    case Verb::read: return read(call, *known);
    case Verb::head: return head(call, *known);
  }
  return std::nullopt;
}

Verdict LifeModel::create(const Call& call, const Reply* reply) {
  StreamModel& stream = streams_[call.stream];
  if (stream.exists) {
    if (reply == nullptr || reply->status == 200 || reply->status == 409) return std::nullopt;
    if (reply->status == 201) {
      return mismatch(Fault::forgotten, "a create returned 201 for a stream that already existed");
    }
    return failed("a create", *reply);
  }
  if (reply != nullptr && reply->status != 201 && !(reply->again && reply->status == 200)) {
    if (reply->status == 200 || reply->status == 409) {
      return mismatch(Fault::undead, "a create found a stream that should not exist");
    }
    return failed("a create", *reply);
  }
  StreamModel made;
  made.exists = true;
  if (!call.source.empty()) {
    const StreamModel& source = streams_[call.source];
    const auto place = source.place_of(call.offset);
    if (!source.exists || !place || *place < source.start) {
      if (reply == nullptr) return std::nullopt;
      return mismatch(Fault::misforked, "a fork was created from a source that does not exist");
    }
    const auto fork_point = source.records.begin() + static_cast<std::ptrdiff_t>(*place);
    made.records.assign(source.records.begin(), fork_point);
    for (auto it = fork_point; it != source.records.end(); ++it)
      made.beyond_fork.insert(it->number);
    made.start = source.start;
    made.forked = *place;
  }
  stream = std::move(made);
  return std::nullopt;
}

Verdict LifeModel::append(const Call& call, const Reply* reply) {
  StreamModel& stream = streams_[call.stream];
  if (!stream.exists) return judge_absent("an append", reply);
  const bool taken = reply != nullptr && reply->is_success();
  const bool by_producer = !call.producer.empty();
  const auto known = stream.producers.find(call.producer);
  const bool is_known = by_producer && known != stream.producers.end();
  const StreamModel::Producer before = is_known ? known->second : StreamModel::Producer{};
  const bool stale = is_known && call.epoch < before.epoch;
  const bool same = is_known && call.epoch == before.epoch;
  const bool repeat = same && call.sequence < before.next;
  if (reply == nullptr && (stale || repeat || stream.closed)) return std::nullopt;
  if (repeat) {
    // A closed stream may say first that it is closed.
    if (reply->status == 204 || (stream.closed && reply->status == 409)) return std::nullopt;
    if (taken) return mismatch(Fault::forgotten, "a duplicate append was accepted as a new append");
    if (reply->status == 403 || reply->status == 409) {
      return mismatch(Fault::forgotten,
                      fmt::format("a duplicate append returned status {}", reply->status));
    }
    return failed("a duplicate append", *reply);
  }
  if (stream.closed) {
    if (taken) {
      return mismatch(Fault::reopened, "an append was accepted after the stream was closed");
    }
    return reply->status == 409 || reply->status == 403 ? Verdict{} : failed("an append", *reply);
  }
  const std::uint64_t expected = same ? before.next : 0;
  if (by_producer && (stale || call.sequence != expected)) {
    if (reply == nullptr) return std::nullopt;
    if (taken) {
      return mismatch(Fault::forgotten,
                      "an append with an out-of-order producer sequence number was accepted");
    }
    const bool refused = reply->status == 403 || reply->status == 409 || reply->status == 400;
    return refused ? Verdict{} : failed("an append", *reply);
  }
  if (reply != nullptr && !taken) {
    if (by_producer && (reply->status == 409 || reply->status == 403 || reply->status == 400)) {
      return mismatch(Fault::forgotten,
                      fmt::format("a producer's next append returned status {}", reply->status));
    }
    return failed("an append", *reply);
  }
  const bool duplicate = by_producer && reply != nullptr && reply->status == 204;
  if (duplicate && !reply->again) {
    return mismatch(Fault::lost,
                    "a new append was treated as a duplicate, so its record was not stored");
  }
  const std::string end = reply == nullptr || reply->again ? std::string() : reply->at;
  if (!end.empty() && !stream.tail().empty() && end <= stream.tail()) {
    return mismatch(Fault::reordered,
                    fmt::format("an append ended at offset {}, but the previous append ended at {}",
                                end, stream.tail()));
  }
  stream.records.push_back({call.record, end});
  if (by_producer) stream.producers[call.producer] = {call.epoch, call.sequence + 1};
  return std::nullopt;
}

Verdict LifeModel::close(const Call& call, const Reply* reply) {
  StreamModel& stream = streams_[call.stream];
  if (!stream.exists) return judge_absent("a close", reply);
  if (reply != nullptr && !reply->is_success()) {
    return stream.closed && reply->status == 409 ? Verdict{} : failed("a close", *reply);
  }
  stream.closed = true;
  return std::nullopt;
}

Verdict LifeModel::trim(const Call& call, const Reply* reply) {
  StreamModel& stream = streams_[call.stream];
  if (!stream.exists) return judge_absent("a trim", reply);
  if (reply != nullptr && !reply->is_success()) return failed("a trim", *reply);
  if (const auto place = stream.place_of(call.offset))
    stream.start = std::max(stream.start, *place);
  return std::nullopt;
}

Verdict LifeModel::remove(const Call& call, const Reply* reply) {
  StreamModel& stream = streams_[call.stream];
  if (!stream.exists) {
    // A deleted stream that forks still read may be deleted again.
    return reply != nullptr && reply->is_success() ? Verdict{} : judge_absent("a delete", reply);
  }
  if (reply != nullptr && !reply->is_success() && !(reply->again && is_gone(reply->status))) {
    return failed("a delete", *reply);
  }
  stream = {};
  return std::nullopt;
}

Verdict LifeModel::head(const Call& call, const Reply& reply) const {
  const auto it = streams_.find(call.stream);
  if (it == streams_.end() || !it->second.exists) return judge_absent("a HEAD", &reply);
  const StreamModel& stream = it->second;
  if (!reply.is_success()) return failed("a HEAD", reply);
  if (reply.closed != stream.closed) {
    return mismatch(stream.closed ? Fault::reopened : Fault::phantom,
                    stream.closed ? "a closed stream is reported as open"
                                  : "a stream is reported as closed although no client closed it");
  }
  if (stream.tail().empty() || reply.at.empty() || reply.at == stream.tail()) return std::nullopt;
  if (reply.at > stream.tail()) {
    return mismatch(Fault::phantom, fmt::format("the tail is {}, but the last append ended at {}",
                                                reply.at, stream.tail()));
  }
  return Mismatch{Fault::lost,
                  fmt::format("the tail is {}, but an append ended at {}", reply.at, stream.tail()),
                  stream.records.back().number};
}

Verdict LifeModel::read(const Call& call, const Reply& reply) const {
  const auto it = streams_.find(call.stream);
  if (it == streams_.end() || !it->second.exists) return judge_absent("a read", &reply);
  const StreamModel& stream = it->second;
  const auto from = stream.place_of(call.offset);
  const bool below = from && *from < stream.start;
  if (below && reply.status == 410) return std::nullopt;
  // An offset of a stream that had this name before may be beyond the tail.
  if (!from && (reply.status == 400 || reply.status == 410)) return std::nullopt;
  if (!reply.is_success()) return failed("a read", reply);
  if (below) return mismatch(Fault::untrimmed, "a read of a trimmed offset succeeded");
  if (!from) return std::nullopt;  // Nobody was told of that offset: nothing can be said.
  if (auto wrong = judge_records(call, reply, stream, *from)) return wrong;
  if (!reply.more && reply.closed != stream.closed) {
    return mismatch(stream.closed ? Fault::reopened : Fault::phantom,
                    stream.closed ? "a closed stream is reported as open"
                                  : "a stream is reported as closed although no client closed it");
  }
  return std::nullopt;
}

Mismatch LifeModel::explain_stranger(const std::string& name, const StreamModel& stream,
                                     std::uint32_t number) const {
  for (std::size_t i = 0; i < stream.start; ++i) {
    if (stream.records[i].number != number) continue;
    return {
        Fault::untrimmed, fmt::format("record {} is readable although it was trimmed", number), {}};
  }
  // Told apart from what was deleted: the source may be gone by now.
  if (stream.beyond_fork.contains(number)) {
    return {Fault::misforked,
            fmt::format("record {} is in the fork although it was appended after the fork point",
                        number),
            {}};
  }
  for (const auto& [other, model] : streams_) {
    const bool has = std::any_of(model.records.begin(), model.records.end(),
                                 [&](const auto& record) { return record.number == number; });
    if (other == name || !has) continue;
    return {Fault::misforked, fmt::format("record {} belongs to stream {}", number, other), {}};
  }
  return {Fault::phantom,
          fmt::format("record {} is readable although no append of it was accepted", number),
          {},
          number};
}

Verdict LifeModel::judge_records(const Call& call, const Reply& reply, const StreamModel& stream,
                                 std::size_t from) const {
  if (reply.damaged) {
    return mismatch(Fault::torn, "the response contains a corrupt or incomplete record");
  }
  std::map<std::uint32_t, std::size_t> places;
  for (std::size_t i = from; i < stream.records.size(); ++i) places[stream.records[i].number] = i;
  std::set<std::uint32_t> got;
  std::size_t highest = 0;
  bool in_order = true;
  for (const std::uint32_t number : reply.records) {
    if (!got.insert(number).second) {
      return mismatch(Fault::duplicated, fmt::format("record {} appears more than once", number));
    }
    const auto place = places.find(number);
    if (place == places.end()) return explain_stranger(call.stream, stream, number);
    in_order = in_order && place->second >= highest;
    highest = place->second;
  }
  const std::size_t expected = reply.more ? highest + 1 : stream.records.size();
  for (std::size_t i = from; i < std::min(expected, stream.records.size()); ++i) {
    const std::uint32_t number = stream.records[i].number;
    if (got.contains(number)) continue;
    if (reply.more && got.empty()) break;
    if (i < stream.forked) {
      return mismatch(Fault::misforked,
                      fmt::format("record {} of the fork's source is missing", number));
    }
    return Mismatch{Fault::lost, fmt::format("record {} is missing", number), number};
  }
  if (!in_order) return mismatch(Fault::reordered, "the records are in the wrong order");
  return std::nullopt;
}

}  // namespace app::verify
