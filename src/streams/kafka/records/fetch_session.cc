#include "streams/kafka/records/fetch_session.h"

#include <algorithm>
#include <limits>

#include "streams/model/topic.h"

namespace drivers {
namespace {

constexpr std::int32_t kMaxSessionNumber = std::numeric_limits<std::int32_t>::max();

bool names_unknown_partition(const kafka::FetchAnswer& response) {
  for (const kafka::FetchAnswer::Topic& topic : response.topics) {
    for (const kafka::FetchAnswer::Partition& partition : topic.partitions) {
      if (partition.error == kafka::ErrorCode::unknown_topic_id ||
          partition.error == kafka::ErrorCode::unknown_topic_or_partition) {
        return true;
      }
    }
  }
  return false;
}

}  // namespace

void FetchSession::Slot::on_tail(std::shared_ptr<const stream::TailUpdate> update) {
  if (!update->gone && update->tail <= seen) return;
  if (update->gone) followed = core::StreamId{};
  session.set_due(*this);
  session.has_changed_ = true;
  session.changed_.notify_all();
}

void FetchSession::update(const kafka::FetchRequest& request, const stream::View& view) {
  for (const kafka::FetchRequest::Topic& named : request.topics) {
    if (named.partitions.empty()) continue;
    const auto [found, is_new] =
        topics_.try_emplace({named.name, named.id}, Topic{named.name, named.id});
    Topic& topic = found->second;
    if (is_new && named.id.is_known()) {
      topic.name = stream::topic_with_id(view, {named.id.high, named.id.low}).value_or("");
    }
    for (const kafka::FetchRequest::Partition& wanted : named.partitions) {
      std::shared_ptr<Slot>& slot =
          topic.slots.try_emplace(topic.slots.end(), wanted.index)->second;
      if (!slot) {
        slot = std::make_shared<Slot>(*this, topic);
        size_ += 1;
      }
      slot->wanted = wanted;
      set_due(*slot);
    }
  }
  if (request.is_incremental() && !request.forgotten.empty()) forget(request.forgotten);
}

void FetchSession::forget(const std::vector<kafka::FetchRequest::Topic>& forgotten) {
  std::vector<std::shared_ptr<Slot>> removed;
  for (const kafka::FetchRequest::Topic& named : forgotten) {
    const auto topic = topics_.find({named.name, named.id});
    if (topic == topics_.end()) continue;
    for (const kafka::FetchRequest::Partition& partition : named.partitions) {
      auto slot = topic->second.slots.extract(partition.index);
      if (slot.empty()) continue;
      slot.mapped()->is_due = false;
      removed.push_back(std::move(slot.mapped()));
    }
    if (topic->second.slots.empty()) topics_.erase(topic);
  }
  size_ -= removed.size();
  std::erase_if(due_, [](const Slot* slot) { return !slot->is_due; });
}

std::vector<FetchSession::Slot*> FetchSession::take_due() {
  has_changed_ = false;
  for (Slot* slot : due_) {
    slot->is_due = false;
    if (!std::exchange(slot->is_examined, true)) examined_.push_back(slot);
  }
  return std::exchange(due_, {});
}

void FetchSession::set_due(Slot& slot) {
  if (!std::exchange(slot.is_due, true)) due_.push_back(&slot);
}

void FetchSession::set_all_due() {
  for (const auto& [key, topic] : topics_) {
    for (const auto& [index, slot] : topic.slots) set_due(*slot);
  }
}

kafka::FetchAnswer FetchSession::take_response(bool is_incremental) {
  // The partitions with records go last next time, so that a full response starves no other.
  std::ranges::stable_partition(due_,
                                [](const Slot* slot) { return slot->latest.records.empty(); });
  kafka::FetchAnswer response;
  const Topic* last = nullptr;
  for (Slot* slot : std::exchange(examined_, {})) {
    slot->is_examined = false;
    kafka::FetchAnswer::Partition latest = std::exchange(slot->latest, {});
    const Watermarks marks{latest.high_watermark, latest.decided_end, latest.log_start};
    const bool has_failed = latest.error != kafka::ErrorCode::none;
    const bool is_same = !has_failed && latest.records.empty() && slot->sent == marks;
    slot->sent = has_failed ? std::nullopt : std::optional(marks);
    if (is_incremental && is_same) continue;
    if (std::exchange(last, &slot->topic) != &slot->topic) {
      response.topics.push_back({slot->topic.name, slot->topic.id, {}});
    }
    response.topics.back().partitions.push_back(std::move(latest));
  }
  return response;
}

std::expected<FetchSessions::SessionPtr, kafka::ErrorCode> FetchSessions::begin(
    const kafka::FetchRequest& request, FetchClient client, const stream::View& view,
    core::Time now) {
  expire(now);
  const auto found = sessions_.find(request.session_id);
  SessionPtr session =
      found != sessions_.end() && found->second->client_ == client ? found->second : nullptr;
  if (request.is_incremental()) {
    if (!session) return std::unexpected(kafka::ErrorCode::fetch_session_id_not_found);
    if (session->is_busy_ || session->next_epoch_ != request.session_epoch) {
      return std::unexpected(kafka::ErrorCode::invalid_fetch_session_epoch);
    }
    if (session->has_topic_ids_ != request.has_topic_ids) {
      return std::unexpected(kafka::ErrorCode::fetch_session_topic_id_error);
    }
  } else {
    if (session) close(*session);
    session = std::make_shared<FetchSession>(executor_, std::move(client), request.has_topic_ids);
  }
  if (request.session_epoch == kafka::FetchRequest::kNewSession &&
      sessions_.size() < kMaxSessions) {
    do {
      session->id_ = static_cast<std::int32_t>(1 + random_.below(kMaxSessionNumber));
    } while (!sessions_.emplace(session->id_, session).second);
  }
  session->next_epoch_ = session->next_epoch_ % kMaxSessionNumber + 1;
  session->is_busy_ = true;
  session->update(request, view);
  return session;
}

void FetchSessions::finish(FetchSession& session, kafka::FetchAnswer& response, core::Time now) {
  if (!session.is_persistent()) return;
  session.is_busy_ = false;
  session.used_at_ = now;
  partitions_ = partitions_ - session.counted_size_ + session.size();
  session.counted_size_ = session.size();
  // An unknown topic ID was not authorized, and unknown names could fill the memory.
  if (session.size() == 0 || partitions_ > kMaxPartitions || names_unknown_partition(response)) {
    close(session);
  }
  response.session_id = session.id_;
}

void FetchSessions::expire(core::Time now) {
  if (now < next_expiry_) return;
  next_expiry_ = now + std::chrono::seconds(1);
  for (auto at = sessions_.begin(); at != sessions_.end();) {
    FetchSession& session = *(at++)->second;
    if (!session.is_busy_ && now - session.used_at_ > kIdleTimeout) close(session);
  }
}

void FetchSessions::close(FetchSession& session) {
  partitions_ -= std::exchange(session.counted_size_, 0);
  sessions_.erase(std::exchange(session.id_, 0));
}

}  // namespace drivers
