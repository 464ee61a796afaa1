#pragma once

#include <vector>

#include "base/adapters/http/server.h"
#include "base/drivers/metrics_text.h"
#include "streams/adapters/frames/frame_server.h"
#include "streams/kafka/kafka_handler.h"

namespace app {

/// The server's first listener must be that of the streams, and its second the admin listener.
void add_http_samples(std::vector<drivers::Sample>& samples, const adapters::HttpServer& server);

void add_memory_samples(std::vector<drivers::Sample>& samples,
                        const ports::RequestMemory::Stats& stats);

void add_kafka_samples(std::vector<drivers::Sample>& samples, const drivers::KafkaHandler& handler,
                       const adapters::FrameServerStats& stats);

}  // namespace app
