#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "base/drivers/meters.h"

namespace drivers {

/// One number for /metrics. Samples of one name follow each other and agree in help and kind.
struct Sample {
  enum class Kind : std::uint8_t { counter, gauge, histogram };
  std::string name;
  std::string help;
  Kind kind = Kind::counter;
  std::vector<std::pair<std::string, std::string>> labels;
  double value = 0;
  // Of a histogram, which has no value:
  std::vector<std::pair<double, std::uint64_t>> buckets;  // Upper bound, how many up to it.
  std::uint64_t count = 0;
  double sum = 0;
};

/// A counter or a gauge without labels.
Sample sample_of(std::string name, std::string help, Sample::Kind kind, double value);

/// A histogram in seconds.
Sample sample_of(std::string name, std::string help, const Histogram& histogram);

/// The text format of Prometheus.
std::string metrics_text(const std::vector<Sample>& samples);

}  // namespace drivers
