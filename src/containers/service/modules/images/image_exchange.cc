#include "containers/service/modules/images/image_exchange.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "containers/model/images/sent_image.h"
#include "containers/model/spec/parts.h"
#include "containers/service/api/names.h"
#include "containers/service/task_group.h"

namespace drivers {

using container::sent_image_name;
using core::Errc;
using core::NodeId;
using core::Result;
using ports::Task;

namespace {

// Small enough not to delay other messages between two nodes for long.
constexpr std::size_t kPeerChunkBytes = std::size_t{256} << 10;
constexpr core::Time kImageCheckTimeout = std::chrono::seconds(5);
constexpr core::Time kPeerChunkTimeout = std::chrono::seconds(20);
constexpr int kPeerChunkAttempts = 3;
constexpr core::Time kSaveWait = std::chrono::seconds(2);
constexpr core::Time kExportLifetime = std::chrono::seconds(30);
// Every step of a fetch has its own timeout, so a caller needs only a last resort.
constexpr core::Time kFetchWait = std::chrono::hours(6);

}  // namespace

ImageExchange::ImageExchange(const ModuleContext& context, ports::ImageArchives& archives,
                             ImageLedger& ledger)
    : context_(context),
      archives_(archives),
      ledger_(ledger),
      fetches_(context.logic, context.timers),
      saves_(context.logic, context.timers) {
  context_.requests.handle(this, &ImageExchange::respond);
}

Task<std::vector<NodeId>> ImageExchange::holders(std::string id) {
  const Request message{.id = std::move(id)};
  TaskGroup<NodeId, Result<Response>> checks(context_.logic);
  for (const NodeId node : container::image_hosts(*context_.service.view())) {
    checks.start(node, context_.requests.call(node, message, kImageCheckTimeout));
  }
  const auto responses = co_await checks.results();
  std::vector<NodeId> found;
  for (const auto& [node, response] : responses) {
    if (response && response->has_image) found.push_back(node);
  }
  co_return found;
}

Task<Result<void>> ImageExchange::fetch(std::string id) {
  CO_TRY_VOID(container::check_image_id(id));
  const SharedJobs::Work work = [this, id] { return fetch_from_any(id); };
  CO_TRY(const bool is_done, co_await fetches_.wait(id, work, kFetchWait));
  if (is_done) co_return Result<void>();
  co_return core::fail(Errc::unavailable, fmt::format("copying image {} timed out", id));
}

Task<Result<void>> ImageExchange::fetch_from_any(std::string id) {
  const std::vector<NodeId> sources = co_await holders(id);
  const NodeId self = context_.service.status().self;
  if (std::ranges::find(sources, self) != sources.end()) co_return Result<void>();
  core::Error error{Errc::not_found,
                    fmt::format("no reachable node has image {}; run `clouduler stack deploy` "
                                "again to send it",
                                id)};
  for (const NodeId node : sources) {
    const auto fetched = co_await fetch_from(node, id);
    const std::string source = node_name(*context_.service.view(), node);
    if (fetched) {
      context_.log_line(fmt::format("received image {} from node {}", id, source));
      co_return fetched;
    }
    error = {Errc::unavailable, fmt::format("cannot copy image {} from node {}: {}", id, source,
                                            fetched.error().context)};
  }
  co_return std::unexpected(error);
}

/// Waits while the source saves the image, and retries a request that got no response.
Task<Result<ImageExchange::Response>> ImageExchange::read_chunk(NodeId node, Request message) {
  for (int failures = 0;;) {
    auto response = co_await context_.requests.call(node, message, kPeerChunkTimeout);
    if (response && response->size > 0) co_return response;
    if (response) continue;
    const Errc code = response.error().code;
    const bool may_pass = code == Errc::unknown || code == Errc::unavailable;
    if (!may_pass || ++failures == kPeerChunkAttempts) co_return response;
    co_await context_.timers.sleep_until(context_.timers.now() + std::chrono::seconds(1));
  }
}

Task<Result<void>> ImageExchange::fetch_from(NodeId node, std::string id) {
  Request message{.id = id, .wants_chunk = true};
  ports::ImageArchivePtr archive;
  while (!archive || message.offset < archive->size()) {
    CO_TRY(Response response, co_await read_chunk(node, message));
    if (!archive) {
      CO_TRY(archive, co_await archives_.create(response.size));
    }
    const std::uint64_t offset = message.offset;
    message.offset += response.chunk.size();
    if (response.size != archive->size() || response.chunk.empty() ||
        message.offset > response.size) {
      co_return core::fail(Errc::unavailable, "the archive changed during the transfer");
    }
    CO_TRY_VOID(co_await archive->write(offset, std::move(response.chunk)));
  }
  co_return co_await load(std::move(id), std::move(archive));
}

Task<Result<void>> ImageExchange::load(std::string id, ports::ImageArchivePtr archive) {
  const std::string name = sent_image_name(id);
  const ImageLedger::Download download = [archive, id, name] { return archive->load(id, name); };
  co_return co_await ledger_.add(name, download);
}

Task<Result<ImageExchange::Response>> ImageExchange::respond(Request message) {
  const std::string id = message.id;
  CO_TRY_VOID(container::check_image_id(id));
  Response response{.has_image = true};
  if (!message.wants_chunk) {
    CO_TRY(response.has_image, co_await ledger_.use(sent_image_name(id)));
    co_return response;
  }
  if (!exports_.contains(id)) {
    const SharedJobs::Work work = [this, id] { return save(id); };
    CO_TRY_VOID(co_await saves_.wait(id, work, kSaveWait));
    if (!exports_.contains(id)) co_return response;
  }
  exports_.at(id).read_at = context_.timers.now();
  const ports::ImageArchivePtr archive = exports_.at(id).archive;
  response.size = archive->size();
  CO_TRY(response.chunk, co_await archive->read(message.offset, kPeerChunkBytes));
  co_return response;
}

Task<Result<void>> ImageExchange::save(std::string id) {
  CO_TRY(ports::ImageArchivePtr archive, co_await archives_.save(sent_image_name(id)));
  if (archive->size() == 0) co_return core::fail(Errc::corrupt, "Docker saved an empty archive");
  exports_[id] = {.archive = std::move(archive), .read_at = context_.timers.now()};
  co_return Result<void>();
}

void ImageExchange::expire() {
  const core::Time now = context_.timers.now();
  std::erase_if(exports_,
                [now](const auto& entry) { return now - entry.second.read_at > kExportLifetime; });
}

}  // namespace drivers
