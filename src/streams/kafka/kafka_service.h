#pragma once

#include <utility>

#include "streams/kafka/configs/config_admin.h"
#include "streams/kafka/records/fetch_service.h"
#include "streams/kafka/records/offset_service.h"
#include "streams/kafka/records/produce_service.h"
#include "streams/kafka/records/producer_service.h"
#include "streams/kafka/topics/metadata_service.h"
#include "streams/kafka/topics/topic_admin.h"

namespace drivers {

/// Owns and connects the services for topics and their records. A partition is a stream, and the
/// stream's owner is its leader. The services run on the logic thread, and outlive their callers.
struct KafkaService {
  KafkaService(Engine& engine, KafkaOptions with)
      : options(std::move(with)),
        waits(engine),
        writer(engine, waits, options),
        reader(engine, waits, options.max_fetch),
        offsets(engine, waits),
        producers(engine),
        configs(engine, options),
        topics(engine, configs, options.default_partitions),
        cluster(engine, topics, options) {}
  KafkaService(const KafkaService&) = delete;

  const KafkaOptions options;
  RequestWaits waits;
  ProduceService writer;
  FetchService reader;
  OffsetService offsets;
  ProducerService producers;
  ConfigAdmin configs;
  TopicAdmin topics;
  MetadataService cluster;
};

}  // namespace drivers
