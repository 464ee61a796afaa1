#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/core/result.h"
#include "streams/protocol/kafka/api.h"
#include "streams/protocol/kafka/errors.h"

namespace kafka {

// Describing and changing the configurations of topics, groups and brokers.

/// A name and a value, as configurations come.
using Setting = std::pair<std::string, std::optional<std::string>>;

enum class ConfigKind : std::int8_t {
  topic = 2,
  broker = 4,
  broker_logger = 8,
  client_metrics = 16,
  group = 32,
};
enum class ConfigSource : std::int8_t {
  topic = 1,
  cluster = 3,
  server = 4,
  fallback = 5,
  broker_logger = 6,
  group = 8,
};
enum class ConfigType : std::int8_t {
  unknown = 0,
  boolean = 1,
  string = 2,
  int32 = 3,
  int16 = 4,
  int64 = 5,
  real = 6,
  list = 7,
};

struct ConfigEntry {
  /// Where a value can come from: the first one is the one that counts.
  struct Synonym {
    std::string name;
    std::string value;
    ConfigSource source = ConfigSource::fallback;
  };
  std::string name;
  std::string value;
  ConfigSource source = ConfigSource::fallback;
  ConfigType type = ConfigType::string;
  bool is_read_only = false;
  std::vector<Synonym> synonyms{};
};
/// What DescribeConfigs and CreateTopics both say of one; its struct is not ended.
void write_config(Writer& out, const ConfigEntry& entry);

struct DescribeConfigsRequest {
  struct Resource {
    std::int8_t kind = 0;
    std::string name;
    std::optional<std::vector<std::string>> keys;  // None or empty: all of them.
  };
  std::vector<Resource> resources;
  bool wants_synonyms = false;
};
core::Result<DescribeConfigsRequest> read_describe_configs(std::string_view body,
                                                           const RequestHeader& header);

struct DescribeConfigsAnswer {
  struct Resource {
    ErrorCode error = ErrorCode::none;
    std::string message;
    std::int8_t kind = 0;
    std::string name;
    std::vector<ConfigEntry> entries;
  };
  std::vector<Resource> resources;
};
void write_describe_configs(Writer& out, std::int16_t version, const DescribeConfigsAnswer& answer);

/// AlterConfigs and IncrementalAlterConfigs.
struct AlterConfigsRequest {
  enum class Change : std::int8_t { set = 0, unset = 1, append = 2, subtract = 3 };
  struct Config {
    std::string name;
    Change change = Change::set;
    std::optional<std::string> value;
  };
  struct Resource {
    std::int8_t kind = 0;
    std::string name;
    std::vector<Config> configs;
  };
  std::vector<Resource> resources;
  bool replaces = false;  // What is not named gets its default back.
  bool validate_only = false;
};
core::Result<AlterConfigsRequest> read_alter_configs(std::string_view body,
                                                     const RequestHeader& header);
core::Result<AlterConfigsRequest> read_incremental_alter_configs(std::string_view body,
                                                                 const RequestHeader& header);

struct AlteredResource {
  ErrorCode error = ErrorCode::none;
  std::string message;
  std::int8_t kind = 0;
  std::string name;
};
/// The answer to both.
void write_altered(Writer& out, const std::vector<AlteredResource>& resources);

}  // namespace kafka
