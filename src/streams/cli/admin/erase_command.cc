#include <fmt/format.h>
#include <fmt/ranges.h>

#include <chrono>

#include "base/cli/client/admin_call.h"
#include "base/cli/client/admin_table.h"
#include "base/cli/client/client_loop.h"
#include "base/cli/wait_flags.h"
#include "base/core/encoding/duration.h"
#include "streams/cli/stream_commands.h"

namespace app {
namespace {

constexpr std::chrono::milliseconds kErasurePoll(250);

std::string spared_text(const ApiJson& status) {
  const ApiJson spared = json_field::list(status, "spared");
  if (spared.empty()) return "No fork, recorded backup or leftover WAL holds removed records.\n";
  const std::uint64_t more = json_field::number(status, "unlisted_spared");
  return "These are spared, and may still hold removed records:\n" +
         table_of(spared, {"kind", "name", "detail"}) +
         (more == 0 ? "" : fmt::format("and {} more\n", more));
}

std::string erasure_wait_text(const ApiJson& status) {
  std::vector<std::string> reasons;
  for (const ApiJson& reason : json_field::list(status, "waiting_for")) {
    if (reason.is_string()) reasons.push_back(reason.get<std::string>());
  }
  return fmt::format("waiting for {}", fmt::join(reasons, ", and for "));
}

std::string erasure_status_text(const ApiJson& status) {
  if (!json_field::flag(status, "available")) {
    return "Nothing is erased until you run `clouduler admin finalize-upgrade`.\n";
  }
  std::string text = "No erasure is pending.\n";
  if (json_field::flag(status, "pending")) {
    text =
        fmt::format("The oldest pending erasure has waited {}.\n",
                    core::rounded_duration_text(json_field::number(status, "oldest_pending_ms")));
  }
  if (!json_field::list(status, "waiting_for").empty()) {
    text += fmt::format("An erasure is running, and is {}.\n", erasure_wait_text(status));
  }
  return text + spared_text(status);
}

AdminTask admin_erase(AdminCall& call) {
  CO_TRY(const bool only_shows, call.flags.on("status"));
  CO_TRY(const WaitOptions wait, wait_options(call.flags));
  if (only_shows) {
    CO_TRY(const ApiJson status, co_await call.client.get("/admin/erasure"));
    co_return call.show(status, erasure_status_text);
  }
  const auto deadline = wait.deadline();
  CO_TRY(ApiJson status, co_await call.client.post("/admin/erasure", ApiJson()));
  if (!wait.waits) co_return call.show(status, erasure_status_text);
  const std::uint64_t round = json_field::number(status, "round");
  if (round == 0) co_return call.client.unsupported("unexpected response");
  while (json_field::number(status, "finished_round") < round) {
    call.progress(erasure_wait_text(status));
    if (std::chrono::steady_clock::now() >= deadline) {
      co_return core::fail(core::Errc::unavailable,
                           fmt::format("not finished within --timeout: {}. The erasure continues; "
                                       "see `clouduler admin erase --status` and the server logs",
                                       erasure_wait_text(status)));
    }
    co_await pause_for(kErasurePoll);
    CO_TRY(status, co_await call.client.get("/admin/erasure/progress"));
  }
  CO_TRY(status, co_await call.client.get("/admin/erasure"));
  co_return call.show(status, "The removed records are erased.\n" + spared_text(status));
}

}  // namespace

CommandSpec admin_erase_command() {
  return {.path = "admin erase",
          .summary = "Erase deleted, trimmed and expired records from storage now",
          .arguments = {},
          .flags = admin_flags(with_waiting(
              kWaits, "the records are erased",
              {without_variable(
                   {"status", "", "", "Show what is pending and spared, and erase nothing"}),
               without_variable(
                   {"timeout", "DURATION", "1h", "Maximum time to wait for the erasure"})})),
          .examples =
              "  # Delete a stream, and erase its records\n"
              "  clouduler stream delete chat/42 && clouduler admin erase\n"
              "  # Show how long the oldest deletion has waited\n"
              "  clouduler admin erase --status\n",
          .run = calls(kStreamAdmin, admin_erase),
          .details =
              "The cluster does this by itself within --erase-within. Every node empties its "
              "write-ahead log (WAL), and data objects with removed records are rewritten. Any "
              "retention that is due applies first. The command lists the forks, backups and "
              "unrecovered or abandoned WALs that it spares. It needs format level 11."};
}

}  // namespace app
