#include "base/cli/command.h"

#include <fmt/format.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/signal_set.hpp>
#include <csignal>
#include <memory>
#include <random>

#include "base/cli/client/client_flags.h"
#include "base/cli/client/client_loop.h"
#include "streams/cli/stream_commands.h"
#include "streams/cli/verify/report.h"
#include "streams/cli/verify/run.h"
#include "streams/verify/journal.h"

namespace app {
namespace {

using verify::Run;
using verify::TopicRun;

std::string new_run_name() {
  std::random_device device;
  return fmt::format("{:08x}{:08x}", device(), device());
}

core::Result<verify::JournalFile> journal_for(const verify::VerifyOptions& options) {
  if (options.journal.empty()) return verify::JournalFile();
  auto created = verify::JournalFile::create(options.journal);
  if (!created) return core::fail(created.error().code, "--journal " + created.error().context);
  return created;
}

/// What the file of --check says.
template <class Told>
core::Result<Told> read_checked(const std::string& path,
                                core::Result<Told> (*parse)(std::string_view)) {
  const auto text = verify::read_file(path);
  if (!text) return core::fail(text.error().code, "--check " + text.error().context);
  auto told = parse(*text);
  if (told) return told;
  return core::fail(core::Errc::invalid, fmt::format("--check {}: {}", path, told.error().context));
}

core::Result<std::unique_ptr<Run>> new_run(verify::VerifyOptions options) {
  const std::string name = new_run_name();
  auto run = std::make_unique<Run>(std::move(options), verify::Ledger(name));
  TRY(run->journal, journal_for(run->options));
  run->note(verify::header_line(name));
  for (std::uint32_t i = 0; i < run->options.streams; ++i) {
    const verify::StreamFact fact{verify::kKinds[i % std::size(verify::kKinds)],
                                  fmt::format("{}/{}/{}", run->options.prefix, name, i)};
    run->note(verify::stream_line(i, fact));
    run->ledger.add_stream(fact);
  }
  for (std::uint32_t i = 0; i < run->options.lives; ++i) {
    const std::string life = fmt::format("{}/{}/life-{}", run->options.prefix, name, i);
    run->note(verify::life_line(i, life));
    run->ledger.add_life(life);
  }
  return run;
}

core::Result<std::unique_ptr<Run>> stream_run(verify::VerifyOptions options) {
  if (options.check.empty()) return new_run(std::move(options));
  TRY(verify::Ledger ledger, read_checked(options.check, verify::read_journal));
  return std::make_unique<Run>(std::move(options), std::move(ledger));
}

core::Result<std::unique_ptr<TopicRun>> topic_run(const verify::VerifyOptions& options) {
  auto run = std::make_unique<TopicRun>(TopicRun{.options = options});
  if (options.check.empty()) {
    TRY(run->journal, journal_for(options));
    run->note(verify::first_line_of(options.prefix + "-" + new_run_name()));
  } else {
    TRY(run->testimony, read_checked(options.check, verify::read_testimony));
  }
  return run;
}

template <class AnyRun>
ports::Task<int> run_verify(ports::asio::any_io_executor executor, AnyRun& run) {
  // The first Ctrl-C ends the writing; what was written is judged all the same.
  boost::asio::signal_set signals(executor, SIGINT, SIGTERM);
  signals.async_wait([&](const boost::system::error_code& error, int) {
    if (error) return;
    run.writing_ends = true;
    signals.clear();
  });
  const auto judgement = co_await verify::verify(executor, run);
  if constexpr (std::is_same_v<AnyRun, Run>) run.note(verify::end_line());
  const auto synced = run.journal.sync();
  signals.cancel();
  if (!judgement) co_return complain("verify", judgement.error().context, kFailed);
  if (!synced) co_return complain("verify", "--journal " + synced.error().context, kFailed);
  const int told = finish("verify", print(run.options.json ? verify::json_report(run, *judgement)
                                                           : verify::text_report(run, *judgement)));
  co_return judgement->good() ? told : kFailed;
}

int verify_main(const Invocation& invocation) {
  const auto options = verify::parse_verify_options(invocation.flags);
  if (!options) return complain("verify", options.error());
  const auto carry_out = [](const auto& run) {
    if (!run) return complain("verify", run.error());
    return run_client([&](auto executor) { return run_verify(executor, **run); });
  };
  return options->kafka ? carry_out(topic_run(*options)) : carry_out(stream_run(*options));
}

}  // namespace

CommandSpec verify_command() {
  return CommandSpec{
      .path = "verify",
      .summary = "Test a stream server for lost, duplicated or reordered records",
      .arguments = {},
      .flags = verify::verify_flags(),
      .examples =
          "  # Write for a minute while you restart or kill nodes, then check\n"
          "  clouduler verify --duration 60\n"
          "  # Record a journal before a recovery drill\n"
          "  clouduler verify --journal before.journal --duration 10\n"
          "  # Check after the drill that every acknowledged record survived\n"
          "  clouduler verify --check before.journal\n",
      .run = verify_main,
      .details =
          "The command appends to new test streams, reads them back and compares the result with "
          "the acknowledgements. It works with any Durable Streams server, or with any Kafka "
          "broker if you pass --kafka. The report counts faults by kind and prints the first ten; "
          "docs/internals/verify.md defines each kind. The exit status is 0 if there is no fault, "
          "and 1 if there is a fault or no verdict."};
}

}  // namespace app
