#include "base/drivers/metrics_text.h"

#include <fmt/format.h>
#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>
#include <simdjson.h>

#include <limits>
#include <utility>

namespace drivers {
namespace {

prometheus::MetricType type_of(Sample::Kind kind) {
  switch (kind) {
    case Sample::Kind::counter: return prometheus::MetricType::Counter;
    case Sample::Kind::gauge: return prometheus::MetricType::Gauge;
    case Sample::Kind::histogram: return prometheus::MetricType::Histogram;
  }
  return prometheus::MetricType::Untyped;
}

/// Others chose some of them, names of Kafka's groups for one: whatever is no character of a line
/// in UTF-8 is shown as \xNN, since Prometheus drops all that a node says for one of them.
std::string label_text(const std::string& value) {
  const bool is_text = simdjson::validate_utf8(value.data(), value.size());
  const auto is_shown = [&](unsigned char c) {
    return c >= 0x20 && c != 0x7f && (c < 0x80 || is_text);
  };
  std::string text;
  for (const char letter : value) {
    const auto c = static_cast<unsigned char>(letter);
    if (is_shown(c)) {
      text += letter;
    } else {
      text += fmt::format("\\x{:02x}", c);
    }
  }
  return text;
}

prometheus::ClientMetric metric_of(const Sample& sample) {
  prometheus::ClientMetric metric;
  for (const auto& [name, value] : sample.labels) metric.label.push_back({name, label_text(value)});
  switch (sample.kind) {
    case Sample::Kind::counter: metric.counter.value = sample.value; break;
    case Sample::Kind::gauge: metric.gauge.value = sample.value; break;
    case Sample::Kind::histogram:
      metric.histogram.sample_count = sample.count;
      metric.histogram.sample_sum = sample.sum;
      for (const auto& [bound, count] : sample.buckets) {
        metric.histogram.bucket.push_back({count, bound});
      }
      metric.histogram.bucket.push_back({sample.count, std::numeric_limits<double>::infinity()});
      break;
  }
  return metric;
}

}  // namespace

Sample sample_of(std::string name, std::string help, Sample::Kind kind, double value) {
  Sample sample;
  sample.name = std::move(name);
  sample.help = std::move(help);
  sample.kind = kind;
  sample.value = value;
  return sample;
}

Sample sample_of(std::string name, std::string help, const Histogram& histogram) {
  using Seconds = std::chrono::duration<double>;
  Sample sample = sample_of(std::move(name), std::move(help), Sample::Kind::histogram, 0);
  std::uint64_t up_to = 0;
  for (std::size_t i = 0; i < Histogram::kBuckets; ++i) {
    up_to += histogram.in_bucket(i);
    sample.buckets.emplace_back(Seconds(Histogram::bound(i)).count(), up_to);
  }
  sample.count = histogram.count();
  sample.sum = Seconds(histogram.sum()).count();
  return sample;
}

std::string metrics_text(const std::vector<Sample>& samples) {
  std::vector<prometheus::MetricFamily> families;
  for (const Sample& sample : samples) {
    if (families.empty() || families.back().name != sample.name) {
      prometheus::MetricFamily family;
      family.name = sample.name;
      family.help = sample.help;
      family.type = type_of(sample.kind);
      families.push_back(std::move(family));
    }
    families.back().metric.push_back(metric_of(sample));
  }
  return prometheus::TextSerializer().Serialize(families);
}

}  // namespace drivers
