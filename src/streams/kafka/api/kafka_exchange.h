#pragma once

#include <string_view>
#include <tuple>

#include "base/ports/task.h"
#include "streams/kafka/api/api_meter.h"
#include "streams/kafka/api/kafka_connection.h"
#include "streams/kafka/api/kafka_sender.h"
#include "streams/model/state/view.h"
#include "streams/ports/frames.h"
#include "streams/protocol/kafka/api.h"

namespace drivers {

/// The objects whose methods can be handlers in the table of APIs.
using KafkaServices =
    std::tuple<class ProduceService&, class FetchService&, class OffsetService&,
               class ProducerService&, class ConfigAdmin&, class TopicAdmin&,
               class MetadataService&, class GroupShards&, class ClassicGroups&,
               class ConsumerGroups&, class GroupCommits&, class GroupAdmin&,
               class TransactionCoordinator&, class ClusterReports&, class PartitionMover&>;

/// A request of a supported version, before its body is decoded.
struct KafkaCall {
  const kafka::RequestHeader& header;
  std::string_view body;
  const KafkaSender* sender;   // Null on a listener without authentication.
  std::size_t max_batch;       // Bytes.
  ports::MemoryHold& fetched;  // The records of the response.
  KafkaConnection& connection;
};

/// A decoded request and its response. The KafkaCall must outlive the exchange.
class KafkaExchange {
 public:
  virtual ~KafkaExchange() = default;

  /// Whether admit() and handle() must run on the logic thread.
  virtual bool needs_logic_thread() const = 0;
  /// Applies the API's access rule, and returns whether to call handle(). `view` is null on a
  /// network thread.
  virtual bool admit(const stream::View* view) = 0;
  virtual ports::Task<void> handle(const KafkaServices& services) = 0;
  /// Rewrites the brokers in the handler's response for a client of the external listener.
  virtual void use_external_addresses(const stream::View& view) = 0;
  /// Filters the response by the access rule, counts its errors and encodes it.
  virtual ports::FrameReply finish(KafkaApiMeter& meter) = 0;
};

}  // namespace drivers
