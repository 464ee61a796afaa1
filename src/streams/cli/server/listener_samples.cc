#include "streams/cli/server/listener_samples.h"

#include "streams/http/admin/node_metrics.h"

namespace app {

using drivers::metric::counter;
using drivers::metric::gauge;

void add_http_samples(std::vector<drivers::Sample>& samples, const adapters::HttpServer& server) {
  const std::vector<adapters::HttpListenerStats> listeners = server.stats();
  const auto add = [&](auto make, const char* name, const char* help, auto value_of) {
    for (std::size_t i = 0; i < listeners.size(); ++i) {
      samples.push_back(make(name, help, value_of(listeners[i])));
      samples.back().labels = {{"listener", i == 0 ? "streams" : "admin"}};
    }
  };
  using Stats = adapters::HttpListenerStats;
  add(gauge, "connections", "Open HTTP connections", [](const Stats& s) { return s.connections; });
  add(gauge, "connections_idle", "Open HTTP connections that are idle between requests",
      [](const Stats& s) { return s.idle; });
  add(gauge, "connections_max",
      "Maximum number of HTTP connections, derived from the open file limit",
      [](const Stats& s) { return s.max_connections; });
  add(counter, "connections_closed_idle_total",
      "Idle HTTP connections closed to admit new connections",
      [](const Stats& s) { return s.closed_idle; });
  add(counter, "connections_turned_away_total",
      "New connections rejected because the connection limit was reached",
      [](const Stats& s) { return s.turned_away; });
  add(counter, "http_refusals_total",
      "HTTP requests rejected before routing, with a status from 400 to 505",
      [](const Stats& s) { return s.refused; });
  samples.push_back(gauge("request_buffer_bytes",
                          "Bytes of memory used by HTTP requests that are being received",
                          server.buffered()));
}

void add_memory_samples(std::vector<drivers::Sample>& samples,
                        const ports::RequestMemory::Stats& stats) {
  samples.push_back(gauge("request_memory_bytes",
                          "Bytes of memory that requests and responses hold", stats.held_bytes));
  samples.push_back(gauge("request_memory_limit_bytes", "The value of --request-memory-bytes",
                          stats.limit_bytes));
  samples.push_back(counter("request_memory_evictions_total",
                            "Stalled requests that were ended to free memory", stats.ended));
}

void add_kafka_samples(std::vector<drivers::Sample>& samples, const drivers::KafkaHandler& handler,
                       const adapters::FrameServerStats& stats) {
  constexpr std::size_t kMaxLags = 1'000;  // The monitoring system stores a series for each.
  samples.push_back(gauge("kafka_connections", "Open Kafka client connections", stats.connections));
  samples.push_back(counter("kafka_connections_turned_away_total",
                            "New connections rejected because the connection limit was reached",
                            stats.turned_away));
  samples.push_back(counter("kafka_connections_cut_total",
                            "Kafka connections closed because a request was too large or too slow",
                            stats.cut));
  for (std::size_t i = 0; i < drivers::kafka_apis().size(); ++i) {
    samples.push_back(counter("kafka_requests_total", "Kafka requests received",
                              handler.meter(i).requests.load()));
    samples.back().labels = {{"api", drivers::kafka_apis()[i].name}};
  }
  for (std::size_t i = 0; i < drivers::kafka_apis().size(); ++i) {
    samples.push_back(counter("kafka_malformed_total", "Malformed Kafka requests received",
                              handler.meter(i).malformed.load()));
    samples.back().labels = {{"api", drivers::kafka_apis()[i].name}};
  }
  for (std::size_t i = 0; i < drivers::kafka_apis().size(); ++i) {
    const auto& errors = handler.meter(i).errors;
    for (std::size_t place = 0; place < errors.size(); ++place) {
      const std::uint64_t count = errors[place].load();
      if (count == 0) continue;  // Most APIs never return most error codes.
      samples.push_back(
          counter("kafka_errors_total", "Error codes returned in Kafka responses", count));
      samples.back().labels = {{"api", drivers::kafka_apis()[i].name},
                               {"error", kafka::name_of(drivers::KafkaApiMeter::code_at(place))}};
    }
  }
  for (const drivers::GroupLag& lag : handler.groups().lags(kMaxLags)) {
    samples.push_back(
        gauge("kafka_group_lag",
              "Records between a consumer group's committed offset and the end of the partition",
              lag.records));
    samples.back().labels = {
        {"group", lag.group}, {"topic", lag.topic}, {"partition", std::to_string(lag.partition)}};
  }
}

}  // namespace app
