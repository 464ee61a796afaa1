#include "streams/cli/verify/options.h"

#include "base/cli/client/client_flags.h"
#include "streams/cli/kafka/kafka_flags.h"

namespace app::verify {
namespace {

// A node that stands still must not use up the patience that is meant for finding the next one.
constexpr core::Time kAnswerWithin = std::chrono::seconds(10);

}  // namespace

std::vector<FlagSpec> verify_flags() {
  std::vector<FlagSpec> flags{
      {"duration", "DURATION", "10s", "Time to spend appending before the final check"},
      {"requests", "N", "", "Stop appending after this many appends, counted across all writers"},
      {"rate", "N", "", "Maximum appends per second for each writer (default: no limit)"},
      {"streams", "N", "6",
       "Number of streams to write, alternating between JSON, text and binary"},
      {"writers", "N", "8",
       "Number of concurrent writers; every second writer is an idempotent producer"},
      {"lives", "N", "4",
       "Number of extra clients that repeatedly create, fork, trim, close and delete streams"},
      {"batch", "N", "10", "Maximum number of records in one append"},
      {"size", "BYTES", "100", "Approximate size of each record"},
      {"prefix", "NAME", "verify",
       "Name prefix of the test streams, which are called NAME/RUN/0, NAME/RUN/1 and so on"},
      timeout_flag(
          "1m", "Maximum time to wait for an unavailable node before stopping without a verdict"),
      {"journal", "FILE", "",
       "Record all requests and responses in this new file, for a later --check"},
      {"check", "FILE", "", "Append nothing, and check the stored data against this journal"},
      {"recovery", "", "",
       "Allow `admin recover` to undo a create, delete or trim that was seen but not acknowledged"},
      {"keep", "", "", "Keep the test streams; they are also kept with --journal or after a fault"},
      {"json", "", "", "Print the report as one JSON object"},
      {"kafka", "", "",
       "Test over the Kafka protocol, with transactions, on a topic of --streams partitions"},
  };
  for (FlagSpec& flag : kafka_endpoint_flags()) flags.push_back(std::move(flag));
  return with_endpoint(std::move(flags));
}

adapters::HttpClientOptions impatient_client() {
  adapters::HttpClientOptions options;
  options.silence_timeout = kAnswerWithin;
  return options;
}

core::Result<VerifyOptions> parse_verify_options(const Flags& flags) {
  VerifyOptions options;
  TRY(options.endpoints, endpoints_of(flags, "endpoint"));
  options.endpoints.passes_over_503 = false;  // A judge hears all that it is told.
  TRY(const bool is_kafka, flags.on("kafka"));
  if (is_kafka) {
    for (const char* name : {"lives", "recovery"}) {
      if (flags.is_set(name)) return flags.refuse(name, "cannot be combined with --kafka");
    }
    TRY(options.kafka, kafka_servers(flags));
    options.kafka->answer_within = kAnswerWithin;
  }
  TRY(options.duration, flags.seconds("duration", core::Time(0)));
  if (flags.is_set("requests")) {
    TRY(options.requests, flags.count("requests", 1, 1'000'000'000));
  }
  if (flags.is_set("rate")) {
    TRY(options.rate, flags.count("rate", 1, 1'000'000));
  }
  TRY(const auto streams, flags.count("streams", 1, 10'000));
  TRY(const auto writers, flags.count("writers", 1, 10'000));
  TRY(const auto lives, flags.count("lives", 0, 1'000));
  TRY(const auto batch, flags.count("batch", 1, 10'000));
  options.streams = static_cast<std::uint32_t>(streams);
  options.writers = static_cast<std::uint32_t>(writers);
  options.lives = static_cast<std::uint32_t>(lives);
  options.batch = static_cast<std::uint32_t>(batch);
  TRY(options.size, flags.bytes("size", 0, 1 << 20));
  TRY(options.patience, flags.seconds("timeout", core::Time(0)));
  options.prefix = flags.text("prefix");
  if (options.prefix.empty()) return flags.refuse("prefix", "must not be empty");
  options.journal = flags.text("journal");
  options.check = flags.text("check");
  if (!options.check.empty()) {
    for (const char* name : {"journal", "duration", "requests", "rate", "streams", "writers",
                             "lives", "batch", "size", "prefix"}) {
      if (flags.is_set(name)) return flags.refuse(name, "cannot be combined with --check");
    }
  }
  TRY(options.recovery, flags.on("recovery"));
  TRY(options.keep, flags.on("keep"));
  TRY(options.json, flags.on("json"));
  return options;
}

}  // namespace app::verify
