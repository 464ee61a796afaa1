#include <fmt/format.h>
#include <unistd.h>

#include <boost/asio/signal_set.hpp>
#include <csignal>
#include <nlohmann/json.hpp>
#include <random>

#include "base/cli/client/client_flags.h"
#include "base/cli/client/client_loop.h"
#include "streams/cli/bench/run.h"
#include "streams/cli/stream_commands.h"

namespace app {
namespace {

using bench::Result;

double per_second(const Result& result, std::uint64_t count) {
  return result.seconds > 0 ? static_cast<double>(count) / result.seconds : 0;
}

std::string text_result(const Result& result) {
  const auto& latency = result.latency_us;
  std::string text = fmt::format(
      "{} records in {} requests, {:.2f} s: {:.0f} records/s, {:.0f} requests/s, {:.2f} MB/s\n"
      "latency us: p50 {}, p90 {}, p99 {}, p99.9 {}, max {}, mean {:.0f}\n",
      result.records, result.requests, result.seconds, per_second(result, result.records),
      per_second(result, result.requests), per_second(result, result.bytes) / 1e6, latency.at(0.5),
      latency.at(0.9), latency.at(0.99), latency.at(0.999), latency.max(), latency.mean());
  if (result.errors > 0) {
    text += fmt::format("{} errors; the first was: {}\n", result.errors, result.first_error);
  }
  return text;
}

std::string json_result(const bench::BenchOptions& options, const Result& result) {
  const auto& latency = result.latency_us;
  const nlohmann::ordered_json object{
      {"mode", bench::name_of(options.mode)},
      {"connections", options.connections},
      {"streams", options.streams},
      {"size", options.size},
      {"batch", options.batch},
      {"seconds", result.seconds},
      {"requests", result.requests},
      {"records", result.records},
      {"bytes", result.bytes},
      {"records_per_second", per_second(result, result.records)},
      {"requests_per_second", per_second(result, result.requests)},
      {"bytes_per_second", per_second(result, result.bytes)},
      {"errors", result.errors},
      {"first_error", result.first_error},
      {"latency_us",
       {{"p50", latency.at(0.5)},
        {"p90", latency.at(0.9)},
        {"p99", latency.at(0.99)},
        {"p999", latency.at(0.999)},
        {"max", latency.max()},
        {"mean", latency.mean()}}},
  };
  return object.dump() + "\n";
}

ports::Task<int> run_bench(ports::asio::any_io_executor executor, bench::Run& run) {
  // The first Ctrl-C ends the measurement; its streams go all the same, and the second ends that.
  boost::asio::signal_set signals(executor, SIGINT, SIGTERM, SIGHUP);
  signals.async_wait([&](const boost::system::error_code& error, int) {
    if (error) return;
    run.over = true;
    signals.clear();
  });
  const auto done = co_await bench::measure(executor, run);
  signals.cancel();
  if (!done) co_return complain("bench", done.error().context, kFailed);
  const auto printed =
      print(run.options.json ? json_result(run.options, run.result) : text_result(run.result));
  if (const int status = finish("bench", printed); status != kDone) co_return status;
  co_return run.result.records > 0 ? kDone : kFailed;
}

int bench_main(const Invocation& invocation) {
  auto options = bench::parse_bench_options(invocation);
  if (!options) return complain("bench", options.error());
  bench::Run run;
  run.options = std::move(*options);
  std::random_device device;
  const std::string name = fmt::format("{:08x}", device());
  for (std::uint32_t i = 0; i < run.options.streams; ++i) {
    run.streams.push_back(fmt::format("{}/{}/{}", run.options.prefix, name, i));
  }
  if (!run.options.stream.empty()) run.streams = {run.options.stream};
  return run_client([&](auto executor) { return run_bench(executor, run); });
}

}  // namespace

CommandSpec bench_command() {
  return CommandSpec{
      .path = "bench",
      .summary = "Measure the throughput and latency of a Durable Streams server",
      .arguments = {"MODE"},
      .flags = bench::bench_flags(),
      .examples =
          "  # Measure appends from 32 connections\n"
          "  clouduler bench append --connections 32 --streams 16\n"
          "  # Measure repeated reads of one 100 MiB stream\n"
          "  clouduler bench read --streams 1 --fill 100MiB\n"
          "  # Measure the time from an append to its delivery to 1000 live readers\n"
          "  clouduler bench sse --connections 1000 --rate 100\n",
      .run = bench_main,
      .details =
          "MODE is append, read or sse. The result goes to stdout and progress to stderr. Latency "
          "percentiles are accurate to about 3%. The client uses one thread, so run several "
          "clients to saturate a fast node."};
}

}  // namespace app
