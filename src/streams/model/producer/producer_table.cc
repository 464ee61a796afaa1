#include "streams/model/producer/producer_table.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "base/core/encoding/fixed.h"
#include "base/core/encoding/number.h"

namespace stream {
namespace {

constexpr std::uint8_t kProducerTableVersion = 2;

// What the bytes are.
constexpr std::uint8_t kWhole = 1;    // All there is to know.
constexpr std::uint8_t kPartial = 2;  // All that is known since something was lost.
// Added to either: transactions that are open follow. Since the log's kTransactions.
constexpr std::uint8_t kWithOpen = 2;

// No producer has this name: among those of a partial table it stands for the ones that were lost.
constexpr std::string_view kLost;
const std::optional<std::string> kNone;

void put_producer(std::string& out, std::string_view id, const ProducerState& state,
                  core::WallMs newest_ms) {
  core::put_uvarint(out, id.size());
  out += id;
  core::put_uvarint(out, state.epoch);
  core::put_uvarint(out, state.sequence);
  // Unsigned, because clocks may have been set as far back as can be.
  const std::uint64_t age =
      static_cast<std::uint64_t>(newest_ms) - static_cast<std::uint64_t>(state.at_ms);
  core::put_uvarint(out, core::zigzag(static_cast<std::int64_t>(age)));
}

/// False: one is of a producer that is not there.
bool read_open(core::ByteReader& reader,
               std::map<std::string, ProducerState, std::less<>>& producers) {
  const std::uint64_t count = reader.uvarint();
  for (std::uint64_t i = 0; i < count && reader.ok(); ++i) {
    const auto found = producers.find(reader.bytes(reader.uvarint()));
    if (found == producers.end()) return false;
    found->second.open_from = reader.uvarint();
  }
  return reader.ok();
}

}  // namespace

ProducerTable::ProducerTable(const ProducerTable& other)
    : body_(other.body_ == nullptr ? nullptr : std::make_unique<Body>(*other.body_)) {}

ProducerTable& ProducerTable::operator=(const ProducerTable& other) {
  if (this != &other) *this = ProducerTable(other);
  return *this;
}

bool ProducerTable::operator==(const ProducerTable& other) const {
  if (empty() || other.empty()) return empty() == other.empty();
  return *body_ == *other.body_;
}

const ProducerState* ProducerTable::find(std::string_view id, core::WallMs since_ms) const {
  if (body_ == nullptr) return nullptr;
  const auto found = body_->producers.find(id);
  const bool is_known = found != body_->producers.end() && found->second.at_ms >= since_ms;
  return is_known ? &found->second : nullptr;
}

void ProducerTable::forget_before(core::WallMs since_ms) {
  if (body_ == nullptr) return;
  std::erase_if(body_->producers, [&](const auto& one) {
    return one.second.at_ms < since_ms && one.second.open_from == kNoTransaction;
  });
  drop_empty_body();
}

core::Offset ProducerTable::open_from(std::string_view id) const {
  if (body_ == nullptr) return kNoTransaction;
  const auto found = body_->producers.find(id);
  return found == body_->producers.end() ? kNoTransaction : found->second.open_from;
}

const ProducerLoss* ProducerTable::find_loss(core::WallMs since_ms) const {
  const bool is_known = body_ != nullptr && body_->loss && body_->loss->at_ms >= since_ms;
  return is_known ? &*body_->loss : nullptr;
}

void ProducerTable::forget_loss_before(core::WallMs since_ms) {
  if (body_ == nullptr || find_loss(since_ms) != nullptr) return;
  body_->loss.reset();
  drop_empty_body();
}

void ProducerTable::limit_dates(core::WallMs latest_ms) {
  if (body_ == nullptr) return;
  body_->newest_ms = std::min(body_->newest_ms, latest_ms);
  if (body_->loss) body_->loss->at_ms = std::min(body_->loss->at_ms, latest_ms);
  for (auto& [id, state] : body_->producers) state.at_ms = std::min(state.at_ms, latest_ms);
}

const std::optional<std::string>& ProducerTable::stream_seq() const {
  return body_ == nullptr ? kNone : body_->stream_seq;
}

ProducerTable::Body& ProducerTable::body() {
  if (body_ == nullptr) body_ = std::make_unique<Body>();
  return *body_;
}

void ProducerTable::drop_empty_body() {
  if (body_ == nullptr || body_->loss) return;
  if (body_->producers.empty() && !body_->stream_seq) body_.reset();
}

ProducerUndo ProducerTable::apply(const AppendIdentity& identity, core::WallMs at_ms,
                                  const TransactionStep& step) {
  ProducerUndo undo;
  if (body_ == nullptr && !identity.producer && !identity.stream_seq) return undo;
  // By a clock that went back, who has just appended would be the first to be forgotten.
  at_ms = std::max(at_ms, body().newest_ms);
  undo.newest_ms = std::exchange(body().newest_ms, std::max(body().newest_ms, at_ms));
  if (identity.producer) {
    const ProducerClaim& claim = *identity.producer;
    undo.id = claim.id;
    const auto [entry, is_new] = body().producers.try_emplace(claim.id);
    ProducerState& state = entry->second;
    if (!is_new) undo.state = state;
    state.epoch = claim.epoch;
    state.sequence = claim.sequence;
    state.at_ms = at_ms;
    if (step.kind == TransactionStep::Kind::writes) {
      state.open_from = std::min(state.open_from, step.base);
    } else if (step.kind == TransactionStep::Kind::ends) {
      state.open_from = kNoTransaction;
      state.has_ended = true;
    }
  }
  if (identity.stream_seq) {
    undo.sets_stream_seq = true;
    undo.stream_seq = std::exchange(body().stream_seq, identity.stream_seq);
  }
  return undo;
}

ProducerUndo ProducerTable::replay(const AppendIdentity& identity, core::WallMs at_ms,
                                   const TransactionStep& step) {
  (void)body();
  return apply(identity, at_ms, step);
}

void ProducerTable::complete(ProducerUndo& later) const {
  if (body_ == nullptr) return;
  later.newest_ms = std::max(later.newest_ms, body_->newest_ms);
  if (later.sets_stream_seq && !later.stream_seq) later.stream_seq = body_->stream_seq;
  const auto earlier = body_->producers.find(later.id);
  if (earlier == body_->producers.end()) return;
  if (!later.state) {
    later.state = earlier->second;
    return;
  }
  later.state->at_ms = std::max(later.state->at_ms, body_->newest_ms);
  if (later.state->has_ended) return;
  later.state->open_from = std::min(later.state->open_from, earlier->second.open_from);
}

void ProducerTable::take_later(const ProducerTable& later) {
  if (later.body_ == nullptr) return;
  for (const auto& [id, state] : later.body_->producers) {
    ProducerState& known = body().producers[id];
    ProducerState newest = state;
    // As in apply(). A table with a loss is not from the WAL, and may repeat this table's entries.
    if (!later.has_loss()) newest.at_ms = std::max(state.at_ms, body().newest_ms);
    if (!state.has_ended) newest.open_from = std::min(known.open_from, state.open_from);
    newest.has_ended = known.has_ended || state.has_ended;
    known = newest;
  }
  if (later.body_->stream_seq) body().stream_seq = later.body_->stream_seq;
  body().newest_ms = std::max(body().newest_ms, later.body_->newest_ms);
  drop_empty_body();
}

void ProducerTable::undo(ProducerUndo undo) {
  if (body_ == nullptr) return;
  if (!undo.id.empty()) {
    if (undo.state) {
      body().producers.insert_or_assign(std::move(undo.id), *undo.state);
    } else {
      body().producers.erase(undo.id);
    }
  }
  if (undo.sets_stream_seq) body().stream_seq = std::move(undo.stream_seq);
  body().newest_ms = undo.newest_ms;
  drop_empty_body();
}

void ProducerTable::encode(std::string& out) const {
  core::put_le(out, kProducerTableVersion);
  if (body_ == nullptr) return;
  std::vector<std::pair<std::string_view, core::Offset>> open;
  for (const auto& [id, state] : body_->producers) {
    if (state.open_from != kNoTransaction) open.emplace_back(id, state.open_from);
  }
  const unsigned kind = body_->loss ? kPartial : kWhole;
  core::put_le(out, static_cast<std::uint8_t>(open.empty() ? kind : kind + kWithOpen));
  core::put_le(out, static_cast<std::uint8_t>(body_->stream_seq.has_value()));
  if (body_->stream_seq) {
    core::put_uvarint(out, body_->stream_seq->size());
    out += *body_->stream_seq;
  }
  core::put_uvarint(out, core::zigzag(body_->newest_ms));
  core::put_uvarint(out, body_->producers.size() + (body_->loss ? 1 : 0));
  if (body_->loss) {
    const std::uint64_t newest = core::zigzag(body_->loss->newest_ms);
    put_producer(out, kLost, {.sequence = newest, .at_ms = body_->loss->at_ms}, body_->newest_ms);
  }
  for (const auto& [id, state] : body_->producers) put_producer(out, id, state, body_->newest_ms);
  if (!open.empty()) core::put_uvarint(out, open.size());
  for (const auto& [id, from] : open) {
    core::put_uvarint(out, id.size());
    out += id;
    core::put_uvarint(out, from);
  }
}

core::Result<ProducerTable> ProducerTable::decode(std::string_view bytes) {
  core::ByteReader reader(bytes);
  const auto version = reader.le<std::uint8_t>();
  if (!reader.ok() || version == 0) {
    return core::fail(core::Errc::corrupt, "producer table: the format version is missing");
  }
  if (version != kProducerTableVersion) {
    return core::fail(
        core::Errc::invalid,
        fmt::format("producer table: unsupported format version {}; this release reads version {}",
                    version, kProducerTableVersion));
  }
  ProducerTable table;
  if (reader.at_end()) return table;

  const auto stored_kind = reader.le<std::uint8_t>();
  if (stored_kind < kWhole || stored_kind > kPartial + kWithOpen) {
    return core::fail(
        core::Errc::invalid,
        fmt::format("producer table: kind {} is not supported by this release", stored_kind));
  }
  const bool has_open = stored_kind > kWithOpen;
  const int kind = has_open ? stored_kind - kWithOpen : stored_kind;
  Body& body = table.body();
  const auto has_stream_seq = reader.le<std::uint8_t>();
  if (has_stream_seq == 1) body.stream_seq = std::string(reader.bytes(reader.uvarint()));
  body.newest_ms = core::unzigzag(reader.uvarint());
  const std::uint64_t count = reader.uvarint();
  for (std::uint64_t i = 0; i < count && reader.ok(); ++i) {
    std::string id(reader.bytes(reader.uvarint()));
    const std::uint64_t epoch = reader.uvarint();
    const std::uint64_t sequence = reader.uvarint();
    const auto age = static_cast<std::uint64_t>(core::unzigzag(reader.uvarint()));
    const auto at_ms = static_cast<core::WallMs>(static_cast<std::uint64_t>(body.newest_ms) - age);
    body.producers.insert_or_assign(std::move(id), ProducerState{epoch, sequence, at_ms});
  }
  const bool is_open_sound = !has_open || read_open(reader, body.producers);
  if (!is_open_sound || !reader.at_end() || has_stream_seq > 1 || body.producers.size() != count) {
    return core::fail(core::Errc::corrupt,
                      fmt::format("producer table of {} bytes is malformed at byte {}",
                                  bytes.size(), reader.position()));
  }
  if (kind == kPartial) {
    // Earlier builds did not say when it was: then nothing before this table is known.
    body.loss = ProducerLoss{.at_ms = body.newest_ms, .newest_ms = body.newest_ms};
    if (const auto lost = body.producers.find(kLost); lost != body.producers.end()) {
      body.loss = ProducerLoss{lost->second.at_ms, core::unzigzag(lost->second.sequence)};
      body.producers.erase(lost);
    }
  }
  table.drop_empty_body();
  return table;
}

ClaimCheck check_claim(const ProducerTable& table, const ProducerClaim& claim,
                       core::WallMs since_ms) {
  const ProducerState* state = table.find(claim.id, since_ms);
  ClaimCheck check{.verdict = ClaimVerdict::accept,
                   .epoch = claim.epoch,
                   .sequence = claim.sequence,
                   .expected_sequence = 0};
  if (state == nullptr) {
    // Whoever is new begins at 0, in whatever epoch.
    if (claim.sequence != 0) {
      check.verdict = ClaimVerdict::gap;
      check.sequence = 0;
    }
    return check;
  }
  const bool accepted = claim.epoch > state->epoch
                            ? claim.sequence == 0
                            : claim.epoch == state->epoch && claim.sequence == state->sequence + 1;
  if (claim.epoch == state->epoch) check.expected_sequence = state->sequence + 1;
  if (accepted) return check;

  check.epoch = state->epoch;
  check.sequence = state->sequence;
  if (claim.epoch < state->epoch) {
    check.verdict = ClaimVerdict::stale_epoch;
  } else if (claim.epoch > state->epoch) {
    check.verdict = ClaimVerdict::bad_epoch_start;
  } else if (claim.sequence <= state->sequence) {
    check.verdict = ClaimVerdict::duplicate;
  } else {
    check.verdict = ClaimVerdict::gap;
  }
  return check;
}

ClaimCheck check_batch_claim(const ProducerTable& table, const ProducerClaim& claim,
                             std::uint64_t first, core::WallMs since_ms) {
  constexpr std::uint64_t kSequences = std::uint64_t{1} << 31;
  ClaimCheck check{.epoch = claim.epoch, .sequence = claim.sequence};
  const ProducerState* known = table.find(claim.id, since_ms);
  if (known == nullptr) return check;
  if (claim.epoch < known->epoch) {
    return {
        .verdict = ClaimVerdict::stale_epoch, .epoch = known->epoch, .sequence = known->sequence};
  }
  if (claim.epoch > known->epoch) {
    if (first != 0) check.verdict = ClaimVerdict::bad_epoch_start;
    return check;
  }
  const std::uint64_t expected = (known->sequence + 1) % kSequences;
  if (first == expected) return check;
  check.sequence = known->sequence;
  check.expected_sequence = expected;
  // Behind or ahead is told by the shorter way around.
  const std::uint64_t behind = (known->sequence + kSequences - claim.sequence) % kSequences;
  check.verdict = behind < kSequences / 2 ? ClaimVerdict::duplicate : ClaimVerdict::gap;
  return check;
}

std::string kafka_producer(std::int64_t id) {
  return std::string(1, '\0') + std::to_string(id);
}

std::optional<std::int64_t> kafka_id_of(std::string_view producer) {
  if (!producer.starts_with('\0')) return std::nullopt;
  return core::parse_number<std::int64_t>(producer.substr(1));
}

}  // namespace stream
