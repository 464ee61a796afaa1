#include <fmt/format.h>
#include <fmt/ranges.h>

#include <chrono>

#include "base/cli/client/admin_call.h"
#include "base/cli/client/admin_table.h"
#include "base/cli/client/client_loop.h"
#include "base/cli/wait_flags.h"
#include "base/core/encoding/duration.h"
#include "streams/cli/stream_commands.h"
#include "streams/protocol/admin/retention.h"

namespace app {
namespace {

constexpr std::chrono::milliseconds kErasurePoll(250);

std::string spared_text(const admin::ErasureStatus& status) {
  if (status.spared.empty())
    return "No fork, recorded backup or leftover WAL holds removed records.\n";
  return "These are spared, and may still hold removed records:\n" +
         table_of(core::json_of(status.spared), {"kind", "name", "detail"}) +
         (status.unlisted_spared == 0 ? "" : fmt::format("and {} more\n", status.unlisted_spared));
}

std::string erasure_wait_text(const admin::ErasureProgress& progress) {
  return fmt::format("waiting for {}", fmt::join(progress.waiting_for, ", and for "));
}

std::string erasure_status_text(const Reply<admin::ErasureStatus>& status) {
  const admin::ErasureProgress& progress = status.progress;
  if (!progress.available) {
    return "Nothing is erased until you run `clouduler admin finalize-upgrade`.\n";
  }
  std::string text = "No erasure is pending.\n";
  if (progress.pending) {
    text = fmt::format(
        "The oldest pending erasure has waited {}.\n",
        core::rounded_duration_text(static_cast<std::uint64_t>(progress.oldest_pending_ms)));
  }
  if (!progress.waiting_for.empty()) {
    text += fmt::format("An erasure is running, and is {}.\n", erasure_wait_text(progress));
  }
  return text + spared_text(status);
}

AdminTask admin_erase(AdminCall& call) {
  CO_TRY(const bool only_shows, call.flags.on("status"));
  CO_TRY(const WaitOptions wait, wait_options(call.flags));
  if (only_shows) co_return co_await get_and_show(call, "/admin/erasure", erasure_status_text);
  const auto deadline = wait.deadline();
  CO_TRY(auto status, co_await call.client.post<admin::ErasureStatus>("/admin/erasure"));
  if (!wait.waits) co_return call.show(status, erasure_status_text(status));
  admin::ErasureProgress progress = status.progress;
  while (progress.finished_round < status.progress.round) {
    call.progress(erasure_wait_text(progress));
    if (std::chrono::steady_clock::now() >= deadline) {
      co_return core::fail(core::Errc::unavailable,
                           fmt::format("not finished within --timeout: {}. The erasure continues; "
                                       "see `clouduler admin erase --status` and the server logs",
                                       erasure_wait_text(progress)));
    }
    co_await pause_for(kErasurePoll);
    CO_TRY(progress, co_await call.client.get<admin::ErasureProgress>("/admin/erasure/progress"));
  }
  CO_TRY(status, co_await call.client.get<admin::ErasureStatus>("/admin/erasure"));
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
