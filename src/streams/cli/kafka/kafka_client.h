#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/cli/client/client_loop.h"
#include "base/cli/command.h"
#include "base/cli/flags.h"
#include "base/cli/quantity.h"
#include "streams/adapters/frames/frame_client.h"
#include "streams/protocol/kafka/client/groups.h"
#include "streams/protocol/kafka/client/question.h"
#include "streams/protocol/kafka/metadata.h"

namespace app {

/// Where a cluster is asked, whom a command believes there, and who it is.
struct KafkaServers {
  std::vector<HostPort> places;
  std::shared_ptr<adapters::TlsTrust> tls{};            // Null: in the clear.
  std::string token{};                                  // Empty: it says nothing of itself.
  core::Time answer_within = std::chrono::seconds(60);  // Longer than any server waits.
  AppliedContext context{};
};

/// `HOST:PORT`, or several with commas in between.
core::Result<std::vector<HostPort>> parse_kafka_servers(std::string_view text);

/// Asks a cluster in Kafka's protocol: the one interface of a node that knows of topics, keys and
/// groups, and says who leads what. So these commands need nothing of a node that other clients do
/// not have, and work with other brokers too.
///
/// One question at a time.
class KafkaClient {
 public:
  KafkaClient(ports::asio::any_io_executor executor, KafkaServers servers);

  /// Whoever answers first of the servers that were named.
  ports::Task<core::Result<std::string>> ask_any(kafka::Question question);

  ports::Task<core::Result<std::string>> ask(kafka::Broker broker, kafka::Question question);

  /// All topics if none is named. None is created by this.
  ports::Task<core::Result<kafka::MetadataAnswer>> metadata(std::vector<std::string> topics = {});

  /// One topic with all its partitions, each with a leader; waits for leaders that are elected yet.
  /// not_found: there is no such topic.
  ports::Task<core::Result<kafka::MetadataAnswer>> topic(std::string name);

  /// Who leads the partition of an answer of topic().
  static core::Result<kafka::Broker> leader_of(const kafka::MetadataAnswer& metadata,
                                               std::int32_t partition);

  /// Who keeps the group, or the transactional id; waits until somebody does.
  ports::Task<core::Result<kafka::Broker>> coordinator(
      std::string name, kafka::Coordinated kind = kafka::Coordinated::group);

 private:
  ports::Task<core::Result<std::string>> talk(HostPort to, kafka::Question question);
  core::Result<adapters::FrameClient*> connection(const HostPort& to);

  ports::asio::any_io_executor executor_;
  KafkaServers servers_;
  std::size_t entry_ = 0;  // Which of them answered last.
  std::map<std::string, std::unique_ptr<adapters::FrameClient>> connections_;  // By address.
  std::int32_t correlation_ = 0;
};

/// The time of records that are made now.
core::WallMs wall_now();

/// Waits a moment before the next try; false once `patience` is over.
class Patience {
 public:
  explicit Patience(core::Time patience = std::chrono::seconds(30));
  ports::Task<bool> wait();

 private:
  std::chrono::steady_clock::time_point until_;
};

}  // namespace app
