#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <type_traits>
#include <vector>

#include "sim/streams/cluster.h"
#include "sim/streams/recovery/disasters.h"
#include "sim/streams/upgrade/rolling_upgrade.h"
#include "tests/streams/sim/kafka/leader_history.h"
#include "tests/streams/sim/kafka/transactions_world.h"

namespace sim {

/// Three simulated nodes that serve Kafka's requests, without their bytes, and what befalls them.
class KafkaCluster {
 public:
  /// Runs on a node, perhaps long after its sender gave it up; gives the error of the answer.
  using Request = std::function<ports::Task<ErrorCode>(KafkaFront&)>;

  /// A client's idea of who leads or coordinates something.
  struct Connection {
    std::size_t node = 0;
    bool has_strays = false;    // A request got no answer: it may still be on its way.
    bool drops_strays = false;  // Such a request is lost if its node has not started on it.
  };

  /// With `has_disasters`, suffer() also loses the database and recovers it. It also upgrades a
  /// cluster that was created at an earlier format `level`.
  explicit KafkaCluster(std::uint64_t seed, bool has_disasters = false,
                        std::uint32_t level = cluster::kNewestFormat);
  ~KafkaCluster();

  /// One mishap after the other for so long; then all is well again.
  void suffer(core::Time duration);

  /// Kills all nodes and starts them on a restored command log.
  void switch_to(SimLogStore& log);

  /// Moves most streams to random nodes. A coordinator loads the groups that it receives.
  ports::Task<void> transfer_some();
  /// From now on, WAL writes take this long between faults, so that more changes share a record.
  void set_wal_delay(core::Time delay);

  /// Asks node after node, until the answer is one that no client would ask again for.
  template <class Answer, class Ask, class ErrorIn>
  ports::Task<Answer> insist(Connection& connection, Ask ask, ErrorIn error_in) {
    for (;;) {
      const auto answer = std::make_shared<Answer>();
      const Request request = [=](KafkaFront& front) { return hear(ask(front), answer, error_in); };
      const bool reads_offsets = std::is_same_v<Answer, kafka::OffsetFetchAnswer>;
      const bool is_final = co_await try_once(connection, request, reads_offsets);
      if (is_final) co_return *answer;
    }
  }

  /// Null unless the cluster was constructed with them.
  Disasters* disasters() { return disasters_.get(); }
  /// The newest that any node has had.
  const stream::View& view() const { return *newest_; }
  /// Counts it, and prints it if SIM_PRINT is set.
  void note(const std::string& what, const std::string& details = {});

  SimWorld world;
  std::map<std::string, std::uint64_t> reached;

  Cluster& nodes() { return cluster_; }

 private:
  template <class Answer, class ErrorIn>
  static ports::Task<ErrorCode> hear(ports::Task<Answer> asking, std::shared_ptr<Answer> answer,
                                     ErrorIn error_in) {
    *answer = co_await std::move(asking);
    co_return error_in(*answer);
  }

  ports::Task<bool> try_once(Connection& connection, Request request, bool reads_offsets);
  ports::Task<core::Result<bool>> serve(StreamNode& node, Request request,
                                        std::shared_ptr<const bool> is_dropped, bool reads_offsets);
  KafkaFront& front_of(StreamNode& node);
  ports::Task<void> supervise();
  void strike(ClusterNode& victim);
  void add_disasters();

  LeaderHistory leaders_;
  SimLogStore log_;
  SimStore store_{world};
  SimLeaseStore lease_{world};
  Cluster cluster_;
  RollingUpgrade upgrade_;
  std::map<core::Life, std::unique_ptr<KafkaFront>> fronts_;
  stream::ViewPtr newest_ = std::make_shared<stream::View>();
  std::uint64_t late_percent_ = 0;
  core::Time wal_delay_{};
  std::unique_ptr<Disasters> disasters_;
};

}  // namespace sim
