#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "base/cli/client/client_flags.h"
#include "base/cli/client/client_loop.h"
#include "base/cli/client/stream_client.h"
#include "base/core/json/json_reader.h"
#include "base/core/json/message_codec.h"
#include "streams/cli/stream_commands.h"
#include "streams/protocol/admin/listings.h"

namespace app {
namespace {

struct Fact {
  const char* header;
  const char* shown;
};

constexpr Fact kFacts[] = {
    {"Content-Type", "content-type"},
    {"Stream-Next-Offset", "next-offset"},
    {"Stream-Closed", "closed"},
    {"Stream-TTL", "ttl"},
    {"Stream-Expires-At", "expires-at"},
    {"Stream-Retention-Seconds", "max-age-sec"},
    {"Stream-Retention-Bytes", "max-bytes"},
};

ports::Task<int> run_head(ports::asio::any_io_executor executor, Endpoints endpoints,
                          std::string name, bool json) {
  StreamClient client(executor, endpoints);
  const auto answer = co_await client.head(stream_target(name));
  if (!answer) co_return complain_about("stream head", name, answer.error());
  if (answer->status != 200) co_return complain_about("stream head", name, error_of(*answer));
  nlohmann::ordered_json object{{"name", name}};
  std::string table = fmt::format("{:<14}{}\n", "name", name);
  for (const Fact& fact : kFacts) {
    const std::string value = field_of(*answer, fact.header);
    if (value.empty()) continue;
    object[fact.shown] = value;
    table += fmt::format("{:<14}{}\n", fact.shown, value);
  }
  const std::string line = object.dump() + "\n";
  co_return finish("stream head", print(json ? line : table));
}

int stream_head(const Invocation& invocation) {
  const auto endpoints = endpoints_of(invocation.flags, "endpoint");
  if (!endpoints) return complain("stream head", endpoints.error());
  const auto json = invocation.flags.on("json");
  if (!json) return complain("stream head", json.error());
  return run_client([&](auto executor) {
    return run_head(executor, *endpoints, invocation.arguments.at(0), *json);
  });
}

struct ListWish {
  Endpoints endpoints;
  std::string prefix;
  std::uint64_t limit = 0;
  bool json = false;
};

core::Result<ListWish> list_wish(const Invocation& invocation) {
  ListWish wish;
  TRY(wish.endpoints, endpoints_of(invocation.flags, "endpoint"));
  TRY(wish.json, invocation.flags.on("json"));
  wish.limit = std::numeric_limits<std::uint64_t>::max();
  if (invocation.flags.is_set("limit")) {
    TRY(wish.limit, invocation.flags.count("limit", 1, wish.limit));
  }
  wish.prefix = invocation.flags.text("prefix");
  while (wish.prefix.starts_with('/')) wish.prefix.erase(0, 1);
  return wish;
}

/// Page by page, so that a million streams are no more trouble than ten.
ports::Task<int> run_list(ports::asio::any_io_executor executor, ListWish wish) {
  constexpr std::uint64_t kPage = 1000;
  StreamClient client(executor, wish.endpoints);
  std::string after;
  for (std::uint64_t left = wish.limit; left > 0;) {
    const std::uint64_t page = std::min(left, kPage);
    const std::string target = fmt::format("/v1/stream/?limit={}&prefix={}&start_after={}", page,
                                           escaped(wish.prefix), escaped(after));
    const auto answer = co_await client.call(core::HttpMethod::get, target);
    if (!answer) co_return complain("stream ls", answer.error().context, kFailed);
    if (answer->status != 200) co_return complain("stream ls", describe(*answer), kFailed);
    const auto body = core::json_or_null<nlohmann::ordered_json>(answer->body);
    const auto list = core::read_response<admin::StreamPage>(body);
    if (!list) {
      co_return complain("stream ls", "the response is not a list of streams; check --endpoint",
                         kFailed);
    }
    std::string text;
    for (std::size_t i = 0; i < list->streams.size(); ++i) {
      after = list->streams[i].name;
      text += (wish.json ? body["streams"][i].dump() : after) + "\n";
    }
    if (const auto printed = print(text); !printed) co_return finish("stream ls", printed);
    left -= std::min<std::uint64_t>(left, list->streams.size());
    if (list->streams.size() < page || after.empty()) break;
  }
  co_return kDone;
}

int stream_ls(const Invocation& invocation) {
  const auto wish = list_wish(invocation);
  if (!wish) return complain("stream ls", wish.error());
  return run_client([&](auto executor) { return run_list(executor, *wish); });
}

}  // namespace

CommandSpec stream_head_command() {
  return CommandSpec{
      .path = "stream head",
      .summary = "Show a stream's content type, next offset and expiry",
      .arguments = {"NAME"},
      .flags = with_endpoint({{"json", "", "", "Print the metadata as one JSON object"}}),
      .examples =
          "  # Show the metadata of the stream orders\n"
          "  clouduler stream head orders\n",
      .run = stream_head};
}

CommandSpec stream_ls_command() {
  return CommandSpec{
      .path = "stream ls",
      .summary = "List streams by name",
      .arguments = {},
      .flags = with_endpoint({
          {"prefix", "PREFIX", "", "List only streams whose names begin with this prefix"},
          {"limit", "N", "", "Maximum number of streams to list (default: all)"},
          {"json", "", "", "Print each stream's metadata as one JSON object per line"},
      }),
      .examples =
          "  # List the streams under orders/\n"
          "  clouduler stream ls --prefix orders/\n",
      .run = stream_ls};
}

}  // namespace app
