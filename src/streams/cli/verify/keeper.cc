#include "streams/cli/verify/keeper.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/cli/client/client_loop.h"
#include "streams/verify/journal.h"

namespace app::verify {
namespace {

constexpr std::uint32_t kFirstKeeper =
    1'000'000;                            // As the writer in its records: above all others.
constexpr std::size_t kLongestLife = 60;  // Appends; then the stream is deleted.
constexpr auto kBetweenWrites = std::chrono::milliseconds(10);
constexpr auto kBetweenReads = std::chrono::milliseconds(30);
// A server that has just come back may fail a read for a moment; one that is well may not.
constexpr auto kReadPatience = std::chrono::seconds(5);

/// A create that is sent twice finds what it made itself, and that must be in the history.
adapters::HttpClientOptions honest_client() {
  adapters::HttpClientOptions options;
  options.repeats = false;
  return options;
}

}  // namespace

Keeper::Keeper(ports::asio::any_io_executor executor, Run& run, std::uint32_t life)
    : run_(run),
      life_(life),
      writing_(executor, run.options.endpoints, honest_client(), life),
      // Through another node than the writes: what is acknowledged through one is seen by all.
      reading_(executor, run.options.endpoints, impatient_client(), life + 1),
      random_(std::hash<std::string>{}(run.ledger.run()) ^ (life + kFirstKeeper)) {}

std::string Keeper::stream_name(const std::string& stream) const {
  return run_.ledger.lives()[life_].name + "/" + stream;
}

const std::string& Keeper::some_offset(const Kept& kept) {
  return kept.offsets[kept.trimmed + random_.below(kept.offsets.size() - kept.trimmed)];
}

Call Keeper::next_append(const std::string& name, Kept& kept) {
  Call call = plain_append(name);
  call.producer = "p";
  call.epoch = kept.epoch;
  call.sequence = kept.next;
  return call;
}

Call Keeper::plain_append(const std::string& name) {
  Call call;
  call.verb = Verb::append;
  call.stream = name;
  call.record = records_++;
  return call;
}

Call Keeper::creation() {
  Call call;
  call.verb = Verb::create;
  call.stream = "a";
  return call;
}

Call Keeper::fork() {
  Call call = creation();
  call.stream = "b";
  call.source = "a";
  call.offset = some_offset(a_);
  return call;
}

/// Drawn by lot, mostly appends. A stream that forks live on cannot be made again: they go first.
Call Keeper::next_write() {
  Call call;
  call.stream = "a";
  call.verb = Verb::remove;
  if (!a_.exists) {
    if (!b_.exists) return creation();
    call.stream = "b";
    return random_.chance(60) ? next_append("b", b_) : call;
  }
  const auto lot = random_.below(100);
  const bool has_offsets = a_.offsets.size() > a_.trimmed;
  if (lot < 2 || a_.offsets.size() > kLongestLife) return call;
  if (lot < 12 && !a_.appends.empty()) return a_.appends[random_.below(a_.appends.size())];
  if (lot < 17 && has_offsets) {
    call.verb = Verb::trim;
    call.offset = some_offset(a_);
    return call;
  }
  if (lot < 23 && has_offsets && !b_.exists) return fork();
  if (lot < 35 && b_.exists) {
    call.stream = "b";
    return lot < 26 ? call : next_append("b", b_);
  }
  if (lot < 37) {
    call.verb = Verb::close;
    return call;
  }
  if (a_.closed && lot < 60) return call;
  if (lot < 40) return plain_append("a");
  if (lot < 42) {
    ++a_.epoch;
    a_.next = 0;
  }
  call = next_append("a", a_);
  if (lot > 96) call.sequence += 5;  // A gap, which must be refused.
  return call;
}

Call Keeper::next_read() {
  Call call;
  call.stream = random_.chance(70) ? "a" : "b";
  call.verb = random_.chance(30) ? Verb::head : Verb::read;
  if (call.verb == Verb::head) return call;
  const Kept& kept = call.stream == "a" ? a_ : b_;
  const bool from_offset = kept.offsets.size() > kept.trimmed && random_.chance(40);
  call.offset = from_offset ? some_offset(kept) : "-1";
  return call;
}

void Keeper::learn(const Call& call, const Reply& reply) {
  Kept& kept = call.stream == "a" ? a_ : b_;
  const bool gone = reply.status == 404 || reply.status == 410;
  if (call.verb == Verb::remove && (reply.is_success() || gone)) kept = {};
  if (!reply.is_success()) return;
  if (call.verb == Verb::create) {
    kept = {};
    kept.exists = true;
  } else if (call.verb == Verb::close) {
    kept.closed = true;
  } else if (call.verb == Verb::trim) {
    const auto at = std::find(kept.offsets.begin(), kept.offsets.end(), call.offset);
    kept.trimmed = static_cast<std::size_t>(at - kept.offsets.begin());
  } else if (call.verb == Verb::append) {
    const bool is_repeat = !call.producer.empty() && reply.status == 204;
    if (!is_repeat && !reply.again && !reply.at.empty()) kept.offsets.push_back(reply.at);
    if (call.producer.empty() || call.epoch != kept.epoch || call.sequence != kept.next) return;
    ++kept.next;
    kept.appends.push_back(call);
  }
}

ports::Task<core::Result<adapters::HttpAnswer>> Keeper::send(StreamClient& client,
                                                             const Call& call) {
  std::string target = stream_target(stream_name(call.stream));
  HeaderList headers;
  std::string body;
  core::HttpMethod method = core::HttpMethod::post;
  switch (call.verb) {
    case Verb::create:
      method = core::HttpMethod::put;
      headers.emplace_back("Content-Type", content_type_of(StreamKind::text));
      // Long enough never to end a life; it must survive what the node does not.
      if (life_ % 2 == 1) headers.emplace_back("Stream-TTL", "86400");
      if (call.source.empty()) break;
      headers.emplace_back("Stream-Forked-From", stream_target(stream_name(call.source)));
      headers.emplace_back("Stream-Fork-Offset", call.offset);
      break;
    case Verb::append:
      headers.emplace_back("Content-Type", content_type_of(StreamKind::text));
      body = make_request(StreamKind::text, run_.ledger.run(), kFirstKeeper + life_, call.record, 1,
                          run_.options.size)
                 .text;
      if (call.producer.empty()) break;
      headers.emplace_back("Producer-Id", call.producer);
      headers.emplace_back("Producer-Epoch", std::to_string(call.epoch));
      headers.emplace_back("Producer-Seq", std::to_string(call.sequence));
      break;
    case Verb::close: headers.emplace_back("Stream-Closed", "true"); break;
    case Verb::trim: target += "?trim_before=" + escaped(call.offset); break;
    case Verb::remove: method = core::HttpMethod::remove; break;
    case Verb::read:
      method = core::HttpMethod::get;
      target += "?offset=" + escaped(call.offset);
      break;
    case Verb::head: method = core::HttpMethod::head; break;
  }
  auto answer =
      co_await client.call(method, std::move(target), std::move(headers), std::move(body));
  co_return answer;
}

Reply Keeper::reply_of(const Call& call, const adapters::HttpAnswer& answer) const {
  Reply reply;
  reply.status = answer.status;
  reply.at = field_of(answer, "Stream-Next-Offset");
  reply.closed = core::equal_without_case(field_of(answer, "Stream-Closed"), "true");
  if (call.verb != Verb::read || answer.status != 200) return reply;
  reply.more = !core::equal_without_case(field_of(answer, "Stream-Up-To-Date"), "true");
  RecordDecoder decoder(StreamKind::text, run_.ledger.run());
  for (const Seen& seen : decoder.feed(answer.body)) {
    const bool ours = seen.damage.empty() && seen.key.writer == kFirstKeeper + life_;
    if (ours) {
      reply.records.push_back(seen.key.request);
    } else {
      reply.damaged = true;
    }
  }
  reply.damaged = reply.damaged || !decoder.rest().empty();
  return reply;
}

/// Writes that can be repeated are, until there is an answer that says what became of them.
ports::Task<Reply> Keeper::carry_out(StreamClient& client, Call call) {
  History& history = run_.ledger.history(life_);
  const std::size_t number = history.call(call);
  run_.note(did_line(life_, text_of(number, call)));
  const auto began = Clock::now();
  // Counted from the end of the first attempt, which waits long for a node that hangs.
  std::optional<Clock::time_point> give_up_at;
  const bool repeats = call.is_write() && (call.verb != Verb::append || !call.producer.empty());
  core::ClientBackoff backoff(number, kLongestPause);
  Reply reply;
  for (bool again = false;;) {
    const auto answer = co_await send(client, call);
    const auto waited = Clock::now() - began;
    if (!give_up_at) give_up_at = Clock::now() + run_.options.patience;
    const bool down = !answer && answer.error().code == core::Errc::unavailable;
    const bool not_now = answer && (answer->status == 429 || answer->status == 507);
    const bool passing =
        answer && (answer->status == 503 || (call.is_write() && answer->status >= 500));
    const bool open = !answer || passing;  // Nobody knows what became of it.
    reply = answer ? reply_of(call, *answer) : Reply{};
    if (open) reply = Reply{};
    reply.again = again;
    const bool ailing =
        !call.is_write() && answer && answer->status >= 500 && waited < kReadPatience;
    if (!open && !not_now && !ailing) break;
    if (open && !down && !repeats && call.is_write()) break;  // A plain append: lost.
    again = again || (open && !down);
    if (Clock::now() > *give_up_at || !run_.gave_up.empty()) {
      if (run_.gave_up.empty())
        run_.gave_up = stream_name(call.stream) + ": no response within --timeout";
      reply = Reply{};
      break;
    }
    ++run_.reconnects;
    co_await pause_for(backoff.next());
  }
  history.reply(number, reply);
  run_.note(did_line(life_, text_of(number, reply)));
  co_return reply;
}

ports::Task<void> Keeper::write_all() {
  while (!run_.writing_ends && run_.gave_up.empty()) {
    const Call call = next_write();
    const Reply reply = co_await carry_out(writing_, call);
    learn(call, reply);
    co_await pause_for(kBetweenWrites);
  }
  --run_.keepers_running;
}

ports::Task<void> Keeper::read_all() {
  while (!run_.writing_ends && run_.gave_up.empty()) {
    const Call call = next_read();
    co_await carry_out(reading_, call);
    co_await pause_for(kBetweenReads);
  }
  --run_.keepers_running;
}

ports::Task<void> Keeper::read_finally() {
  for (const char* name : {"a", "b"}) {
    Call call;
    call.stream = name;
    call.offset = "-1";
    co_await carry_out(reading_, call);
    call.verb = Verb::head;
    call.offset.clear();
    co_await carry_out(reading_, call);
  }
}

}  // namespace app::verify
