#pragma once

#include <optional>
#include <string>

#include "base/adapters/http/client.h"
#include "base/cli/client/endpoints.h"
#include "streams/cli/kafka/kafka_client.h"

namespace app::verify {

struct VerifyOptions {
  Endpoints endpoints;
  std::optional<KafkaServers> kafka;  // None: it speaks HTTP.
  std::string prefix;
  std::uint32_t streams = 0;
  std::uint32_t writers = 0;
  std::uint32_t lives = 0;
  std::uint32_t batch = 0;  // Most records in one append.
  std::size_t size = 0;     // Of each record's filling.
  core::Time duration{};
  std::uint64_t requests = 0;  // Of all writers together; 0: as many as fit in `duration`.
  std::uint64_t rate = 0;      // Appends a second of each writer; 0: as fast as it goes.
  core::Time patience{};       // How long the node may be away.
  std::string journal;         // Write one here.
  std::string check;           // Judge this one instead of writing.
  bool recovery = false;
  bool keep = false;
  bool json = false;
};

/// Leaves a node that hangs. Use it only for requests that may take effect after their retry.
adapters::HttpClientOptions impatient_client();

std::vector<FlagSpec> verify_flags();
core::Result<VerifyOptions> parse_verify_options(const Flags& flags);

}  // namespace app::verify
