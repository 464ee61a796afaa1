#include "containers/service/modules/images/image_uploads.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "containers/model/images/sent_image.h"
#include "containers/model/spec/parts.h"
#include "containers/model/state/features.h"
#include "containers/service/api/names.h"

namespace drivers {

using core::Errc;
using core::NodeId;
using core::Result;
using ports::Task;

namespace {

constexpr std::size_t kMaxUploads = 8;  // Each has a temporary file.
constexpr core::Time kUploadLifetime = std::chrono::minutes(2);
constexpr core::Time kDistributeWait = std::chrono::seconds(5);
constexpr int kMaxFailedPolls = 3;

}  // namespace

Task<Result<api::SentImage>> ImageUploads::describe(std::string id) {
  CO_TRY_VOID(container::check_image_id(id));
  std::vector<NodeId> holders = co_await exchange_.holders(id);
  std::ranges::sort(holders);
  api::SentImage image{.id = id};
  for (const NodeId node : holders) {
    image.nodes.push_back(node_name(*context_.service.view(), node));
  }
  co_return image;
}

Task<Result<api::ImageUpload>> ImageUploads::begin(std::string id, std::uint64_t size) {
  CO_TRY_VOID(container::check_image_id(id));
  if (size == 0 || size > container::kMaxImageArchiveBytes) {
    co_return core::fail(Errc::invalid, fmt::format("size {} must be from 1 to {} bytes (32 GiB)",
                                                    size, container::kMaxImageArchiveBytes));
  }
  CO_TRY_VOID(context_.service.view()->cluster.require(
      container::feature::kOperations.named("sending an image")));
  CO_TRY(ports::ImageArchivePtr archive, co_await archives_.create(size));
  if (uploads_.size() >= kMaxUploads) {
    co_return core::fail(
        Errc::limit,
        fmt::format("this node is already receiving {} images; retry in two minutes", kMaxUploads));
  }
  const std::string upload = fmt::format("{:016x}", context_.random.next());
  uploads_[upload] = {.id = id, .archive = std::move(archive), .written_at = context_.timers.now()};
  co_return api::ImageUpload{.upload = upload, .max_chunk_bytes = container::kMaxImageChunkBytes};
}

Result<ImageUploads::Upload*> ImageUploads::find(const std::string& upload) {
  const auto found = uploads_.find(upload);
  if (found != uploads_.end()) return &found->second;
  return core::fail(Errc::not_found,
                    fmt::format("upload '{:.32}' has expired or belongs to another node; send the "
                                "image again",
                                upload));
}

Task<Result<api::ImageChunkStored>> ImageUploads::write(std::string upload, std::uint64_t offset,
                                                        std::string bytes) {
  CO_TRY(Upload * state, find(upload));
  const ports::ImageArchivePtr archive = state->archive;
  const std::uint64_t end = offset + bytes.size();
  if (offset > state->received || end > archive->size() ||
      bytes.size() > container::kMaxImageChunkBytes) {
    co_return core::fail(
        Errc::invalid,
        fmt::format("invalid chunk of {} bytes at offset {}: the upload has received {} of {} "
                    "bytes, and a chunk has at most {} bytes",
                    bytes.size(), offset, state->received, archive->size(),
                    container::kMaxImageChunkBytes));
  }
  CO_TRY_VOID(co_await archive->write(offset, std::move(bytes)));
  CO_TRY(state, find(upload));
  state->received = std::max(state->received, end);
  state->written_at = context_.timers.now();
  co_return api::ImageChunkStored{.received = state->received};
}

Task<Result<api::DistributedImage>> ImageUploads::distribute(std::string id, std::string upload) {
  CO_TRY_VOID(container::check_image_id(id));
  const SharedJobs::Work work = [this, id, upload] { return load_and_copy(id, upload); };
  CO_TRY(const bool is_ready, co_await jobs_.wait(id + upload, work, kDistributeWait));
  CO_TRY(api::SentImage image, co_await describe(id));
  co_return api::DistributedImage{.image = std::move(image), .ready = is_ready};
}

Task<Result<void>> ImageUploads::load(std::string id, std::string upload) {
  CO_TRY(const Upload* state, find(upload));
  if (state->id != id || state->received != state->archive->size()) {
    co_return core::fail(Errc::invalid,
                         fmt::format("upload {} is for image {} and has received {} of {} bytes",
                                     upload, state->id, state->received, state->archive->size()));
  }
  // After this no chunk can change the archive between its verification and the load.
  ports::ImageArchivePtr archive = state->archive;
  uploads_.erase(upload);
  co_return co_await exchange_.load(std::move(id), std::move(archive));
}

Task<Result<void>> ImageUploads::load_and_copy(std::string id, std::string upload) {
  if (!upload.empty()) {
    CO_TRY_VOID(co_await load(id, upload));
  }
  std::vector<NodeId> holders = co_await exchange_.holders(id);
  if (holders.empty()) {
    co_return core::fail(Errc::not_found,
                         fmt::format("no reachable node has image {}; upload it first", id));
  }
  const container::StatePtr view = context_.service.view();
  const std::size_t required = container::copies_required(*view);
  const std::vector<NodeId> hosts = container::image_hosts(*view);
  std::string failure;
  for (const NodeId node : hosts) {
    if (holders.size() >= required) break;
    if (std::ranges::find(holders, node) != holders.end()) continue;
    const auto copied = co_await copy_to(node, id);
    if (copied) {
      holders.push_back(node);
    } else {
      failure = fmt::format("node {}: {}", node_name(*view, node), copied.error().context);
    }
  }
  if (holders.size() >= required) co_return Result<void>();
  co_return core::fail(
      Errc::conflict,
      fmt::format("image {} must be on a second node before it is deployed ({})", id, failure));
}

Task<Result<void>> ImageUploads::copy_to(NodeId node, std::string id) {
  const container::ImageRequest request{.image = container::sent_image_name(id)};
  for (int failures = 0;;) {
    const auto status = co_await context_.service.pull(node, request);
    failures = status ? 0 : failures + 1;
    if (failures == kMaxFailedPolls) co_return std::unexpected(status.error());
    if (!status || status->state == PullStatus::State::pulling) continue;
    if (status->state == PullStatus::State::present) co_return Result<void>();
    co_return core::fail(Errc::unavailable, status->error);
  }
}

void ImageUploads::expire() {
  const core::Time now = context_.timers.now();
  std::erase_if(uploads_, [now](const auto& entry) {
    return now - entry.second.written_at > kUploadLifetime;
  });
}

}  // namespace drivers
