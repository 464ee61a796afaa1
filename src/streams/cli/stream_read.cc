#include <fmt/format.h>

#include <cctype>
#include <chrono>

#include "base/cli/client/client_flags.h"
#include "base/cli/client/client_loop.h"
#include "base/cli/tell.h"
#include "base/core/backoff.h"
#include "streams/cli/json_lines.h"
#include "streams/cli/stream_commands.h"
#include "streams/cli/stream_reader.h"

namespace app {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::uint64_t kNoLimit = std::numeric_limits<std::uint64_t>::max();

/// How long a read to the tail waits for a node that went away in its middle.
constexpr auto kPatience = std::chrono::seconds(30);

struct ReadWish {
  Endpoints endpoints;
  std::string name;
  std::string offset;
  ReadMode mode = ReadMode::catch_up;
  std::uint64_t messages = kNoLimit;  // Stop after so many: JSON messages, or answers of others.
};

/// Prints records as they come and counts them.
class Printer {
 public:
  explicit Printer(bool json, std::uint64_t most) : json_(json), left_(most) {}

  bool full() const { return left_ == 0; }

  /// conflict: stdout is closed.
  core::Result<void> print_chunk(const ReadChunk& chunk) {
    for (const std::string& piece : chunk.pieces) {
      if (!json_) {
        TRY_VOID(write(piece));
        continue;
      }
      TRY(const auto messages, split_json_array(piece));
      for (const std::string& message : messages) TRY_VOID(write(message + "\n"));
    }
    return {};
  }

 private:
  core::Result<void> write(const std::string& text) {
    if (left_ == 0) return {};
    if (left_ != kNoLimit) --left_;
    return print(text);
  }

  bool json_;
  std::uint64_t left_;
};

bool is_json(const std::string& content_type) {
  return core::equal_without_case(content_type.substr(0, content_type.find(';')),
                                  "application/json");
}

/// With where to go on, if something was printed before.
core::Error rest_lacks(core::Error error, const StreamReader& reader, const std::string& from) {
  if (reader.offset() == from) return error;
  error.context += fmt::format("; to read the rest, rerun with --offset {}", reader.offset());
  return error;
}

core::Result<ReadWish> read_wish(const Invocation& invocation, ReadMode mode) {
  ReadWish wish;
  TRY(wish.endpoints, endpoints_of(invocation.flags, "endpoint"));
  wish.name = invocation.arguments.at(0);
  wish.mode = mode;
  wish.offset = invocation.flags.text("offset");
  return wish;
}

/// Follows (or reads to the tail, for catch_up) and prints; the last line on stderr says where to
/// go on.
ports::Task<int> run_read(ports::asio::any_io_executor executor, std::string command,
                          ReadWish wish) {
  StreamClient client(executor, wish.endpoints);
  const auto head = co_await client.head(stream_target(wish.name));
  if (!head) co_return complain_about(command, wish.name, head.error());
  if (head->status != 200) co_return complain_about(command, wish.name, error_of(*head));

  const bool json = is_json(field_of(*head, "Content-Type"));
  Printer printer(json, wish.messages);
  // What `now` means must not move while we reconnect.
  const std::string from =
      wish.offset == "now" ? field_of(*head, "Stream-Next-Offset") : wish.offset;
  StreamReader reader(client, wish.name, wish.mode, from);
  if (!json) reader.keep_line_ends();
  core::ClientBackoff backoff(std::hash<std::string>{}(wish.name));
  bool lost = false;
  auto give_up_at = Clock::now() + kPatience;
  while (!printer.full()) {
    const auto chunk = co_await reader.next();
    if (!chunk) {
      // 500 says that records are damaged, and will say so again.
      const bool is_final = Clock::now() >= give_up_at || chunk.error().status == 500;
      if ((wish.mode == ReadMode::catch_up && is_final) || !may_pass(chunk.error())) {
        co_return complain_about(command, wish.name, rest_lacks(chunk.error(), reader, from));
      }
      if (!lost) tell("{}: {}; reconnecting\n", wish.name, chunk.error().context);
      lost = true;
      client.close();
      co_await pause_for(backoff.next());
      continue;
    }
    lost = false;
    backoff.reset();
    give_up_at = Clock::now() + kPatience;
    const auto printed = printer.print_chunk(*chunk);
    if (!printed) {
      co_return finish(command + ": " + wish.name, printed);
    }
    if (chunk->closed || (wish.mode == ReadMode::catch_up && chunk->up_to_date)) break;
  }
  // Stopped inside an answer there is no offset to name.
  if (!printer.full()) tell("next offset {}\n", reader.offset());
  co_return kDone;
}

int stream_read(const Invocation& invocation) {
  const auto wish = read_wish(invocation, ReadMode::catch_up);
  if (!wish) return complain("stream read", wish.error());
  return run_client([&](auto executor) { return run_read(executor, "stream read", *wish); });
}

core::Result<ReadWish> tail_wish(const Invocation& invocation) {
  TRY(const bool long_poll, invocation.flags.on("long-poll"));
  TRY(const bool from_beginning, invocation.flags.on("from-beginning"));
  TRY(auto wish, read_wish(invocation, long_poll ? ReadMode::long_poll : ReadMode::sse));
  if (from_beginning && invocation.flags.is_set("offset")) {
    return invocation.flags.refuse("offset", "cannot be combined with --from-beginning");
  }
  if (from_beginning) wish.offset = "-1";
  if (invocation.flags.is_set("count")) {
    TRY(wish.messages, invocation.flags.count("count", 1, kNoLimit - 1));
  }
  return wish;
}

int stream_tail(const Invocation& invocation) {
  const auto wish = tail_wish(invocation);
  if (!wish) return complain("stream tail", wish.error());
  return run_client([&](auto executor) { return run_read(executor, "stream tail", *wish); });
}

}  // namespace

CommandSpec stream_read_command() {
  return CommandSpec{
      .path = "stream read",
      .summary = "Print a stream from an offset to its current end",
      .arguments = {"NAME"},
      .flags = with_endpoint({
          {"offset", "OFFSET", "-1",
           "Offset to start from, as printed by an earlier command; -1 is the beginning"},
      }),
      .examples =
          "  # Print the whole stream\n"
          "  clouduler stream read orders\n"
          "  # Continue from the offset that an earlier read printed\n"
          "  clouduler stream read orders --offset 0000000000000042_1000000000000000\n",
      .run = stream_read,
      .details =
          "JSON streams are printed as one message per line, and other streams unchanged. The next "
          "offset is printed on stderr. If the node becomes unavailable during the read, the "
          "command retries for 30 seconds."};
}

CommandSpec stream_tail_command() {
  return CommandSpec{
      .path = "stream tail",
      .summary = "Follow a stream and print new records as they arrive",
      .arguments = {"NAME"},
      .flags = with_endpoint({
          {"offset", "OFFSET", "now", "Offset to start from; now is the current end of the stream"},
          {"from-beginning", "", "", "Print the existing records first"},
          {"count", "N", "",
           "Stop after this many JSON messages, or chunks of data for other content types"},
          {"long-poll", "", "", "Use long polling instead of server-sent events"},
      }),
      .examples =
          "  # Print new records until interrupted\n"
          "  clouduler stream tail orders\n"
          "  # Print the first ten messages of a JSON stream\n"
          "  clouduler stream tail orders --from-beginning --count 10\n",
      .run = stream_tail,
      .details =
          "The command reconnects after a node restarts and resumes at the same offset. It exits "
          "when the stream is closed."};
}

}  // namespace app
