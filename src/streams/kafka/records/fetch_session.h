#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/core/random.h"
#include "base/permit/grant.h"
#include "base/ports/signal.h"
#include "streams/engine/stream_service.h"
#include "streams/model/state/view.h"
#include "streams/protocol/kafka/fetch.h"

namespace drivers {

/// The access token of a fetch; empty without authentication. Topics are authorized when they enter
/// a session, so only the same token with the same grants may continue it.
struct FetchClient {
  // Not an aggregate: GCC 12 copies an aggregate temporary in a co_await expression bit by bit.
  FetchClient() = default;
  FetchClient(std::string token, std::vector<permit::Grant> allowed)
      : name(std::move(token)), grants(std::move(allowed)) {}

  std::string name;
  std::vector<permit::Grant> grants;
  bool operator==(const FetchClient&) const = default;
};

/// The partitions that a consumer fetches, and which of them may have changed. A fetch without a
/// session (KIP-227) has one of these for itself.
class FetchSession {
 public:
  struct Slot;
  struct Topic {
    std::string name;  // Empty if the ID is unknown.
    kafka::Uuid id;
    std::map<std::int32_t, std::shared_ptr<Slot>> slots{};
  };
  struct Watermarks {
    std::int64_t high = 0;
    std::int64_t decided = 0;
    std::int64_t start = 0;
    bool operator==(const Watermarks&) const = default;
  };
  /// One partition.
  struct Slot final : TailListener, std::enable_shared_from_this<Slot> {
    Slot(FetchSession& owner, const Topic& of) : session(owner), topic(of) {}
    void on_tail(std::shared_ptr<const stream::TailUpdate> update) override;

    FetchSession& session;
    const Topic& topic;
    kafka::FetchRequest::Partition wanted;
    kafka::FetchAnswer::Partition latest;  // For the current response.
    std::optional<Watermarks> sent;
    core::StreamId stream{};
    core::StreamId followed{};  // The stream that calls on_tail(), or 0.
    core::Offset seen = 0;      // A tail up to here is no change.
    bool is_idle = false;       // Only a call of on_tail() can give it records.
    bool is_due = false;
    bool is_examined = false;
  };

  FetchSession(const ports::asio::any_io_executor& executor, FetchClient client, bool has_topic_ids)
      : client_(std::move(client)), has_topic_ids_(has_topic_ids), changed_(executor) {}

  /// Adds, changes and removes the request's partitions. `view` must be the one that authorized it.
  void update(const kafka::FetchRequest& request, const stream::View& view);

  /// Returns the partitions to examine, the longest waiting first. They enter the next response.
  std::vector<Slot*> take_due();
  void set_due(Slot& slot);
  void set_all_due();

  /// Whether a followed stream has changed since take_due().
  bool has_changed() const { return has_changed_; }
  ports::Task<void> until_change() { return changed_.wait(); }

  /// The examined partitions. An incremental response leaves out those without a change.
  kafka::FetchAnswer take_response(bool is_incremental);

  std::size_t size() const { return size_; }
  bool is_persistent() const { return id_ != 0; }

  core::Time next_full_pass{0};

 private:
  friend class FetchSessions;

  void forget(const std::vector<kafka::FetchRequest::Topic>& forgotten);

  const FetchClient client_;
  const bool has_topic_ids_;
  std::int32_t id_ = 0;
  std::int32_t next_epoch_ = 0;
  bool is_busy_ = false;
  core::Time used_at_{};
  std::map<std::pair<std::string, kafka::Uuid>, Topic> topics_;  // As the requests name them.
  std::size_t size_ = 0;
  std::size_t counted_size_ = 0;  // Its part of the total in FetchSessions.
  std::vector<Slot*> due_;
  std::vector<Slot*> examined_;
  bool has_changed_ = false;
  ports::Signal changed_;
};

/// The sessions of a node. A client without one sends full fetches, so ending one is always safe.
class FetchSessions {
 public:
  using SessionPtr = std::shared_ptr<FetchSession>;

  /// Kafka's default number of sessions.
  static constexpr std::size_t kMaxSessions = 1'000;
  /// Of all sessions together, which then take about 100 MiB.
  static constexpr std::size_t kMaxPartitions = 250'000;
  /// As in Kafka.
  static constexpr core::Time kIdleTimeout = std::chrono::minutes(2);

  FetchSessions(ports::asio::any_io_executor executor, core::Random random)
      : executor_(std::move(executor)), random_(random) {}

  /// Returns the request's session with the request's changes, or the error of the whole response.
  std::expected<SessionPtr, kafka::ErrorCode> begin(const kafka::FetchRequest& request,
                                                    FetchClient client, const stream::View& view,
                                                    core::Time now);
  /// Call once for each session that begin() has returned. Sets the response's session ID.
  void finish(FetchSession& session, kafka::FetchAnswer& response, core::Time now);

 private:
  void expire(core::Time now);
  void close(FetchSession& session);

  ports::asio::any_io_executor executor_;
  core::Random random_;
  std::map<std::int32_t, SessionPtr> sessions_;
  std::size_t partitions_ = 0;
  core::Time next_expiry_{0};
};

}  // namespace drivers
