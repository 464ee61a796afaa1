#include "streams/kafka/kafka_handler.h"

#include <spdlog/spdlog.h>

#include <utility>

#include "base/core/encoding/fixed.h"
#include "base/ports/concurrency.h"
#include "streams/kafka/kafka_reply.h"
#include "streams/protocol/kafka/api_versions.h"

namespace drivers {

using kafka::ApiKey;
using kafka::RequestHeader;
using ports::FrameReply;
using ports::Task;

namespace {

/// Counts a decoded request and the state of its handler. Clients retry after a closed connection.
bool hold_decoded(ports::MemoryHold& memory, const RequestHeader& header, std::size_t frame_bytes) {
  // Per array element. A fetch also has a slot and a listener for each partition.
  const std::size_t element_bytes = ApiKey{header.key} == ApiKey::fetch ? 640 : 256;
  const std::size_t bytes = frame_bytes + header.elements * element_bytes;
  const std::size_t limit = memory.account().limit_bytes();
  if (bytes <= limit && memory.resize(bytes)) return true;
  spdlog::warn(
      "closing a Kafka connection: its {} request with {} array elements needs {} bytes, and all "
      "requests together may have {} (--request-memory-bytes)",
      header.api->name, header.elements, bytes, limit);
  return false;
}

}  // namespace

KafkaHandler::KafkaHandler(Engine& engine, KafkaService& service, GroupCoordinator& groups,
                           TransactionCoordinator& transactions, ports::asio::any_io_executor logic,
                           const KafkaOptions& options)
    : engine_(engine),
      reports_(engine),
      mover_(engine),
      services_(service.writer, service.reader, service.offsets, service.producers, service.configs,
                service.topics, service.cluster, groups.shards, groups.classic, groups.consumers,
                groups.commits, groups.admin, transactions, reports_, mover_),
      logic_(std::move(logic)),
      max_batch_(options.max_batch),
      meters_(kafka_apis().size()) {}

bool KafkaHandler::may_overlap(const core::Bytes& frame) const {
  return frame.size() >= 2 && core::load_be<std::int16_t>(frame.data()) == 0;
}

Task<FrameReply> KafkaHandler::handle(core::Bytes frame, const std::string& from) {
  KafkaConnection connection;
  co_return co_await handle_for(nullptr, connection, std::move(frame), from);
}

Task<FrameReply> KafkaHandler::handle_for(const KafkaSender* sender, KafkaConnection& connection,
                                          core::Bytes frame, const std::string& from) {
  auto read = kafka::read_header(frame.view(), kafka_apis());
  if (!read) {
    spdlog::warn("closing a Kafka connection: {}", read.error().context);
    co_return closing_reply();
  }
  read->header.from = from;
  const RequestHeader& header = read->header;
  if (!header.is_supported) {
    FrameReply reply = closing_reply();
    if (header.key == static_cast<std::int16_t>(ApiKey::api_versions)) {
      // It will ask again with a version that this answer names.
      reply = FrameReply{};
      reply.parts.emplace_back(kafka::unknown_api_version(header.correlation, kafka_apis()));
    } else {
      spdlog::warn("closing a Kafka connection: API {} version {} is not supported", header.key,
                   header.version);
    }
    co_return reply;
  }
  KafkaApiMeter& meter = meters_[static_cast<std::size_t>(header.api - kafka_apis().data())];
  meter.requests.fetch_add(1, std::memory_order_relaxed);
  ports::MemoryHold fetched(connection.memory);
  const KafkaCall call{header, read->rest, sender, max_batch_, fetched, connection};
  const auto decoded = decode_request(call);
  if (!decoded) {
    meter.malformed.fetch_add(1, std::memory_order_relaxed);
    spdlog::warn("closing a Kafka connection: {} version {}: {}", header.api->name, header.version,
                 decoded.error().context);
    co_return closing_reply();
  }
  ports::MemoryHold parsed(connection.memory);
  if (!hold_decoded(parsed, header, frame.size())) co_return closing_reply();
  KafkaExchange& exchange = **decoded;
  if (exchange.needs_logic_thread()) {
    co_await ports::run_on(logic_, serve_on_logic(exchange, connection.listener));
  } else if (exchange.admit(nullptr)) {
    co_await exchange.handle(services_);
  }
  co_return exchange.finish(meter);
}

/// Nothing suspends between the access rule and the start of the handler, so both see one view.
Task<void> KafkaHandler::serve_on_logic(KafkaExchange& exchange, KafkaListener listener) {
  const bool is_admitted = exchange.admit(engine_.view().get());
  if (is_admitted) co_await exchange.handle(services_);
  if (listener == KafkaListener::external) exchange.use_external_addresses(*engine_.view());
}

}  // namespace drivers
