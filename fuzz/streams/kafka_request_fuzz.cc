// Requests of Kafka's clients: whatever the bytes are, reading ends, stays within them, and never
// makes more elements than there are bytes.

#include <cstdint>
#include <string_view>

#include "base/core/check.h"
#include "streams/kafka/api/api_table.h"
#include "streams/kafka/api/kafka_exchange.h"
#include "streams/protocol/kafka/admin/quotas.h"
#include "streams/protocol/kafka/fetch.h"
#include "streams/protocol/kafka/produce.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view frame(reinterpret_cast<const char*>(data), size);
  const auto read = kafka::read_header(frame, drivers::kafka_apis());
  if (!read || !read->header.is_supported) return 0;
  const auto& [header, body] = *read;
  CHECK(body.size() <= frame.size());

  constexpr std::size_t kMaxBytes = 1 << 20;
  ports::MemoryHold fetched;
  const std::vector<permit::Grant> grants{{permit::Right::read, "a"}};
  std::atomic<std::uint64_t> refusals{0};
  const drivers::KafkaSender sender{grants, refusals};
  drivers::KafkaConnection connection;
  const drivers::KafkaCall call{header, body, &sender, kMaxBytes, fetched, connection};
  const auto exchange = drivers::decode_request(call);
  if (!exchange) return 0;
  drivers::KafkaApiMeter meter;
  if (!(*exchange)->admit(nullptr)) (*exchange)->finish(meter);

  const std::string_view api = header.api->name;
  if (api == "Produce") CHECK(kafka::read_produce(body, header)->topics.size() <= body.size());
  if (api == "Fetch") CHECK(kafka::read_fetch(body, header)->topics.size() <= body.size());
  if (api == "DescribeClientQuotas") kafka::describe_quotas(*kafka::read_quotas(body, header));
  return 0;
}
