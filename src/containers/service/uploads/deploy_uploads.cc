#include "containers/service/uploads/deploy_uploads.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "base/core/encoding/duration.h"
#include "base/ports/concurrency.h"
#include "containers/model/uploads/upload_refs.h"

namespace drivers {
namespace {

using container::DeployStack;
using container::UploadRef;
using core::Result;
using ports::Task;

// Well below the age at which a voter removes the first of the uploads again.
constexpr core::Time kUploadMajorityTimeout = std::chrono::seconds(45);
// A voter's daemon may be restarting.
constexpr int kMaxKeepAttempts = 3;
constexpr core::Time kKeepAttemptPause = std::chrono::milliseconds(300);

/// The responses of the voters. Slower voters continue after the deploy has stopped waiting.
struct KeepTally {
  explicit KeepTally(ports::asio::any_io_executor executor) : changed(std::move(executor)) {}

  std::size_t kept = 0;
  std::vector<std::string> failures;
  ports::Signal changed;
};

struct KeepOrder {
  core::NodeId voter;
  std::string name;
  std::set<UploadRef> uploads;
  core::Time deadline;
};

Task<Result<void>> keep_on_voter(UploadContext context, KeepOrder order) {
  if (order.voter == context.self) co_return Result<void>();
  ports::Timers& timers = context.ports.timers;
  for (const UploadRef& upload : order.uploads) {
    const KeepUpload request{upload};
    for (int attempt = 1;; ++attempt) {
      if (timers.now() >= order.deadline) {
        co_return core::fail(core::Errc::unavailable,
                             "the transfer took more than " +
                                 core::duration_text(core::ms_of(kUploadMajorityTimeout)));
      }
      const auto response =
          co_await context.requests.call(order.voter, request, order.deadline - timers.now());
      if (response) break;
      if (attempt == kMaxKeepAttempts) co_return std::unexpected(response.error());
      co_await timers.sleep_until(timers.now() + kKeepAttemptPause);
    }
  }
  co_return Result<void>();
}

Task<void> tally_voter(UploadContext context, KeepOrder order, std::shared_ptr<KeepTally> tally) {
  const auto kept = co_await keep_on_voter(context, order);
  if (kept) {
    tally->kept += 1;
  } else {
    tally->failures.push_back(fmt::format("{}: {}", order.name, kept.error().context));
  }
  tally->changed.notify_all();
}

/// Requires that this node has stored the uploads.
Task<Result<void>> keep_on_majority(UploadContext context, container::StatePtr view,
                                    std::set<UploadRef> uploads) {
  const auto tally = std::make_shared<KeepTally>(context.ports.executor);
  const ports::Standing standing = context.ports.consensus.standing();
  std::size_t voters = 0;
  for (const ports::Member& member : standing.members) {
    if (!member.is_voter) continue;
    voters += 1;
    const container::NodeRow* row = find_node(*view, member.node);
    KeepOrder order{.voter = member.node,
                    .name = row == nullptr ? member.address : row->name,
                    .uploads = uploads,
                    .deadline = context.ports.timers.now() + kUploadMajorityTimeout};
    ports::spawn(context.ports.executor, tally_voter(context, std::move(order), tally));
  }
  const std::size_t needed = voters / 2 + 1;
  while (tally->kept < needed && tally->failures.size() + needed <= voters) {
    co_await tally->changed.wait();
  }
  if (tally->kept >= needed) co_return Result<void>();
  co_return core::fail(
      core::Errc::unavailable,
      fmt::format("the stack is unchanged, because its files could not be stored on {} of the {} "
                  "voters ({}); check `clouduler node ls` and retry",
                  needed, voters, fmt::join(tally->failures, "; ")));
}

bool has_project_files(const DeployStack& command) {
  if (command.inputs && !command.inputs->files.empty()) return true;
  return std::ranges::any_of(command.spec.services, [](const auto& service) {
    return std::ranges::any_of(service.second.mounts, [](const container::Mount& mount) {
      return mount.has_upload() || mount.kind == container::MountKind::file;
    });
  });
}

using ExtractedDeploy = std::pair<DeployStack, container::UploadContents>;

Task<ExtractedDeploy> extract_deploy_uploads(DeployStack command, container::SecretBox secrets) {
  auto contents = extract_uploads(command.name, command.spec, command.inputs, secrets);
  co_return ExtractedDeploy(std::move(command), std::move(contents));
}

}  // namespace

Task<Result<DeployStack>> store_deploy_uploads(UploadContext context, container::StatePtr view,
                                               DeployStack command) {
  if (!has_project_files(command)) co_return command;
  auto extracting = extract_deploy_uploads(std::move(command), context.ports.secrets);
  ExtractedDeploy extracted = co_await ports::run_on(context.ports.worker, std::move(extracting));
  command = std::move(extracted.first);

  // Scaling a stack or running a command in it brings no files, and must work if some are lost.
  std::set<UploadRef> uploads = uploads_of(command.spec, command.inputs);
  for (const auto& [name, row] : view->stacks) {
    for (const UploadRef& upload : uploads_of(row.spec, row.inputs)) {
      if (!extracted.second.contains(upload)) uploads.erase(upload);
    }
  }
  if (uploads.empty()) co_return command;
  for (const UploadRef& upload : uploads) {
    Result<std::string> content = std::string();
    if (extracted.second.contains(upload)) {
      content = std::move(extracted.second.at(upload));
    } else {
      content = co_await context.local.read(upload);  // A rollback.
    }
    Result<void> stored;
    if (content) stored = co_await context.local.put(upload, std::move(*content));
    if (content && stored) continue;
    const core::Error& error = content ? stored.error() : content.error();
    co_return core::fail(error,
                         fmt::format("stack {} is unchanged, because this node cannot {} its "
                                     "uploaded files: {}",
                                     command.name, content ? "store" : "fetch", error.context));
  }
  CO_TRY_VOID(co_await keep_on_majority(context, view, uploads));
  co_return command;
}

}  // namespace drivers
