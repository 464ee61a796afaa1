#include "containers/cli/logs/log_reader.h"

#include <string_view>
#include <utility>

#include "base/cli/client/admin_call.h"
#include "base/core/json/json_reader.h"

namespace app {
namespace {

// Far above the longest record or error that a node sends.
constexpr std::size_t kMaxLogResponseLine = std::size_t{4} << 20;

std::unexpected<core::Error> not_a_log_response() {
  return core::fail(core::Errc::unavailable,
                    "the response is not a log stream; check that --api is the URL of a container "
                    "node whose release supports this command");
}

/// Removes the complete lines from `pending` and returns their records.
core::Result<std::vector<api::LogRecord>> take_log_entries(std::string& pending) {
  std::vector<api::LogRecord> entries;
  std::string_view rest = pending;
  for (std::size_t end = rest.find('\n'); end != std::string_view::npos; end = rest.find('\n')) {
    const std::string_view line = rest.substr(0, end);
    rest.remove_prefix(end + 1);
    if (line.empty()) continue;  // A keep-alive.
    auto entry = core::read_response<api::LogRecord>(core::json_or_null<ApiJson>(line));
    if (!entry) return not_a_log_response();
    entries.push_back(std::move(*entry));
  }
  pending.erase(0, pending.size() - rest.size());
  if (pending.size() > kMaxLogResponseLine) return not_a_log_response();
  return entries;
}

ports::Task<core::Error> read_log_refusal(StreamClient& client, adapters::HttpAnswer answer) {
  while (answer.body.size() < kMaxLogResponseLine) {
    const auto piece = co_await client.read_some();
    if (!piece || piece->empty()) break;
    answer.body += *piece;
  }
  co_return drivers::admin_error(kContainerApi.name, answer.status, answer.body);
}

}  // namespace

ports::Task<core::Result<void>> LogReader::read(std::string target, Consumer consume) {
  if (is_stopped_) co_return core::Result<void>();
  auto answer = co_await client_.begin(std::move(target));
  if (is_stopped_) co_return core::Result<void>();
  if (!answer) co_return std::unexpected(answer.error());
  if (answer->status != 200) {
    core::Error error = co_await read_log_refusal(client_, std::move(*answer));
    co_return std::unexpected(std::move(error));
  }
  if (field_of(*answer, "Content-Type") != "application/x-ndjson") co_return not_a_log_response();
  std::string pending;
  while (!is_stopped_) {
    const auto piece = co_await client_.read_some();
    if (is_stopped_ || (piece && piece->empty())) break;
    if (!piece) {
      co_return core::fail(core::Errc::unknown,
                           "the log stream was interrupted: " + piece.error().context);
    }
    pending += *piece;
    CO_TRY(const auto entries, take_log_entries(pending));
    if (!entries.empty() && !consume(entries)) break;
  }
  client_.close();
  co_return core::Result<void>();
}

void LogReader::stop() {
  is_stopped_ = true;
  client_.close();
}

}  // namespace app
