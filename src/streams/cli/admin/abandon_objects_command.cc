#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/cli/client/admin_call.h"
#include "base/cli/client/admin_table.h"
#include "base/cli/client/client_flags.h"
#include "base/cli/printable.h"
#include "streams/cli/stream_commands.h"
#include "streams/protocol/admin/damage.h"

namespace app {

/// The output of --json: the sum of the pages that the node has returned.
struct ObjectLossReport {
  bool complete = false;
  bool abandoned = false;
  std::uint64_t checked_objects = 0;
  std::vector<admin::DamagedObject> objects{};
  std::vector<admin::AbandonedRange> ranges{};
};

namespace {

constexpr const char* kAbandonObjects = "admin abandon-objects";
// The node reports its own timeout, which tells that it has changed nothing.
constexpr std::chrono::seconds kLastPageGrace(5);

struct AbandonObjectsOptions {
  bool accepts_loss = false;
  core::Time timeout{};
};

core::Result<AbandonObjectsOptions> abandon_objects_options(const Flags& flags) {
  AbandonObjectsOptions options;
  TRY(options.accepts_loss, flags.on("i-accept-loss"));
  if (options.accepts_loss && !flags.is_typed("i-accept-loss")) {
    return flags.refuse("i-accept-loss", "cannot be undone, so it must be given as a flag");
  }
  TRY(options.timeout, flags.seconds("timeout", std::chrono::milliseconds(1)));
  return options;
}

ports::Task<core::Result<void>> collect_object_losses(const AdminCall& call,
                                                      const AbandonObjectsOptions& options,
                                                      ObjectLossReport& report) {
  using Clock = std::chrono::steady_clock;
  const auto deadline = Clock::now() + options.timeout;
  for (std::optional<std::uint64_t> from = 0; from;) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - Clock::now());
    if (left.count() <= 0) {
      co_return core::fail(core::Errc::unavailable,
                           "the check did not finish within --timeout; use a longer one");
    }
    adapters::HttpClientOptions limits;
    limits.silence_timeout = std::min<core::Time>(limits.silence_timeout, left + kLastPageGrace);
    AdminClient client(http_channel(call.executor, call.nodes, limits), call.api.name);
    const admin::AbandonRequest request{
        .from = from, .accept_loss = options.accepts_loss, .timeout_ms = left.count()};
    auto response = co_await client.post<admin::AbandonPage>("/admin/abandon-objects", request);
    if (!response && Clock::now() >= deadline) {
      response.error().context +=
          "; --timeout has ended, so check the node and its object store, and run the command "
          "again";
    }
    CO_TRY(const auto page, std::move(response));
    report.checked_objects += page.checked_objects;
    report.objects.insert(report.objects.end(), page.objects.begin(), page.objects.end());
    report.ranges.insert(report.ranges.end(), page.ranges.begin(), page.ranges.end());
    from = page.next;
  }
  co_return core::Result<void>{};
}

std::string object_loss_text(const ObjectLossReport& report) {
  std::string text = fmt::format("data objects: {} checked, {} missing or corrupt\n",
                                 report.checked_objects, report.objects.size());
  if (report.objects.empty()) return text;
  for (const auto& object : report.objects) text += "  " + printable_line(object.reason) + "\n";
  if (report.ranges.empty()) return text + "Only trimmed or deleted records are affected.\n";
  text +=
      report.abandoned ? "These records were abandoned:\n" : "These records would be abandoned:\n";
  return text + admin_table(core::json_of(report.ranges)) +
         "A Kafka transaction that is open at the start of a range counts as aborted up to "
         "there.\nTransactions that are in progress in these streams are aborted entirely.\n";
}

AdminTask admin_abandon_objects(AdminCall& call) {
  CO_TRY(const AbandonObjectsOptions options, abandon_objects_options(call.flags));
  ObjectLossReport report;
  const core::Result<void> done = co_await collect_object_losses(call, options, report);
  const int status = done ? kDone : complain(kAbandonObjects, done.error().context, kFailed);
  // The pages before a failure have taken effect, so they are printed.
  const bool has_damage = !report.objects.empty();
  if (status != kDone && !has_damage) co_return status;
  report.complete = status == kDone;
  report.abandoned = has_damage && options.accepts_loss;
  const auto printed =
      print(call.json ? core::json_of(report).dump(2) + "\n" : object_loss_text(report));
  if (!printed) co_return finish(kAbandonObjects, printed);
  if (status != kDone || !has_damage || options.accepts_loss) co_return status;
  co_return complain(kAbandonObjects,
                     "nothing was changed; restore the objects with `clouduler admin repair`, or "
                     "accept this loss with --i-accept-loss",
                     kUsage);
}

}  // namespace

CommandSpec abandon_objects_command() {
  return {.path = kAbandonObjects,
          .summary = "Abandon the records of missing or corrupt data objects",
          .arguments = {},
          .flags = admin_flags({
              {"i-accept-loss", "", "",
               "Abandon the unreadable records permanently; a later repair cannot restore them"},
              {"timeout", "DURATION", "1h", "Maximum time for checking all data objects"},
          }),
          .examples =
              "  # List the unreadable records, and change nothing\n"
              "  clouduler admin abandon-objects\n"
              "  # Abandon them, because no backup has them\n"
              "  clouduler admin abandon-objects --i-accept-loss\n",
          .run = calls(kStreamAdmin, admin_abandon_objects),
          .details =
              "Try admin repair first. A running node reads every data object, and abandons only "
              "the blocks that the store confirms to be missing or corrupt. The command deletes no "
              "object. Readers get an error at each gap and can continue behind it. Abandoning "
              "needs format level 11."};
}

}  // namespace app
