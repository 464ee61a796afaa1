#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "streams/kafka/admin/cluster_reports.h"
#include "streams/kafka/admin/partition_mover.h"
#include "streams/kafka/api/api_table.h"
#include "streams/kafka/api/kafka_exchange.h"
#include "streams/kafka/groups/group_coordinator.h"
#include "streams/kafka/kafka_service.h"
#include "streams/kafka/transactions/transaction_coordinator.h"
#include "streams/ports/frames.h"

namespace drivers {

/// Serves requests by the table of APIs. It decodes and encodes on the connection's thread, and
/// runs the services on the logic thread. It must outlive the server that calls it.
class KafkaHandler final : public ports::FrameHandler {
 public:
  KafkaHandler(Engine& engine, KafkaService& service, GroupCoordinator& groups,
               TransactionCoordinator& transactions, ports::asio::any_io_executor logic,
               const KafkaOptions& options);

  /// Serves a request without authorization, as the only one of its connection.
  ports::Task<ports::FrameReply> handle(core::Bytes frame, const std::string& from) override;
  /// `sender` and `connection` must outlive the call. A null sender has every right.
  ports::Task<ports::FrameReply> handle_for(const KafkaSender* sender, KafkaConnection& connection,
                                            core::Bytes frame, const std::string& from);

  /// Producers send on while earlier batches are being made durable.
  bool may_overlap(const core::Bytes& frame) const override;

  /// `api` is an index into kafka_apis().
  const KafkaApiMeter& meter(std::size_t api) const { return meters_[api]; }
  /// For use on the logic thread.
  const GroupAdmin& groups() const { return std::get<GroupAdmin&>(services_); }

 private:
  ports::Task<void> serve_on_logic(KafkaExchange& exchange, KafkaListener listener);

  Engine& engine_;
  ClusterReports reports_;
  PartitionMover mover_;
  const KafkaServices services_;
  ports::asio::any_io_executor logic_;
  const std::size_t max_batch_;
  std::vector<KafkaApiMeter> meters_;
};

/// Serves the requests of one listener without authorization.
class OpenKafkaListener final : public ports::FrameHandler {
 public:
  OpenKafkaListener(KafkaHandler& handler, KafkaListener listener, ports::MemoryAccount memory = {})
      : handler_(handler), connection_{.listener = listener, .memory = std::move(memory)} {}

  std::unique_ptr<ports::FrameHandler> admit(const ports::MemoryAccount& memory) override {
    return std::make_unique<OpenKafkaListener>(handler_, connection_.listener, memory);
  }
  ports::Task<ports::FrameReply> handle(core::Bytes frame, const std::string& from) override {
    return handler_.handle_for(nullptr, connection_, std::move(frame), from);
  }
  bool may_overlap(const core::Bytes& frame) const override { return handler_.may_overlap(frame); }

 private:
  KafkaHandler& handler_;
  KafkaConnection connection_;
};

}  // namespace drivers
