#include "containers/service/uploads/local_uploads.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>
#include <vector>

#include "base/ports/concurrency.h"
#include "containers/model/uploads/upload_file.h"
#include "containers/model/uploads/upload_refs.h"

namespace drivers {

using container::UploadRef;
using core::Errc;
using core::Result;
using ports::Task;

namespace {

constexpr core::Time kUploadChunkTimeout = std::chrono::seconds(5);
constexpr core::Time kUploadFetchPause = std::chrono::seconds(2);
constexpr core::Time kUploadTurnPause = std::chrono::milliseconds(10);

Task<Result<std::string>> encrypt_upload(UploadRef upload, std::string content,
                                         container::SecretBox secrets) {
  co_return encode_upload_file(upload, content, secrets);
}

Task<Result<std::string>> decrypt_upload(UploadRef upload, std::string file,
                                         container::SecretBox secrets) {
  co_return decode_upload_file(upload, file, secrets);
}

Task<std::set<std::string>> hash_inline_mounts(container::StatePtr view) {
  co_return inline_mount_digests(*view);
}

/// The other nodes in the order in which to try them. Each node starts at a different voter, which
/// spreads the load. Unreachable nodes come last, because the view may be outdated.
std::vector<core::NodeId> upload_sources(const container::State& view, core::NodeId self,
                                         core::NodeId first) {
  std::vector<core::NodeId> nodes;
  for (const auto& [id, row] : view.nodes) {
    if (id != self && id != first) nodes.push_back(id);
  }
  std::ranges::rotate(nodes, std::ranges::upper_bound(nodes, self));
  std::ranges::stable_sort(nodes, {}, [&view](core::NodeId id) {
    const container::NodeRow& row = view.nodes.at(id);
    return std::pair(!row.is_reachable, row.role != container::NodeRole::voter);
  });
  if (first != self) nodes.insert(nodes.begin(), first);
  return nodes;
}

}  // namespace

LocalUploads::LocalUploads(const ContainerNodePorts& ports, NodeRequests& requests,
                           core::NodeId self, View view)
    : ports_(ports),
      requests_(requests),
      self_(self),
      view_(std::move(view)),
      stack_changed_(ports.executor) {
  requests_.handle<ReadUploadChunk>([this](core::NodeId, const ReadUploadChunk& request) {
    return ports_.uploads.read(request.upload.digest, request.offset, kUploadChunkBytes);
  });
  requests_.handle<KeepUpload>([this](core::NodeId from, const KeepUpload& request) {
    ages_.renew(request.upload.digest);
    return obtain(request.upload, from);
  });
}

void LocalUploads::see(const container::State& view) {
  for (const auto& [name, row] : view.stacks) {
    if (row.version <= newest_stack_) continue;
    newest_stack_ = row.version;
    has_new_stack_ = true;
  }
  if (has_new_stack_) stack_changed_.notify_all();
}

std::string LocalUploads::obstacle(const container::Mount& mount) const {
  if (mount.stored.empty() || sound_.contains(mount.stored.digest)) return "";
  const auto problem = problems_.find(mount.stored.digest);
  return fmt::format("waiting for this node to fetch the uploaded files for {}{}", mount.target,
                     problem == problems_.end() ? "" : ": " + problem->second);
}

/// Changes when a key rotation selects another key for encryption.
std::string LocalUploads::key_mark() const {
  return ports_.secrets.seal("", "");
}

Task<void> LocalUploads::run_fetches() {
  for (;;) {
    has_new_stack_ = false;
    const std::string mark = key_mark();
    const std::vector<UploadRef> in_use = uploads_in_use(*view_(), self_);
    for (const UploadRef& upload : in_use) {
      const auto copy = sound_.find(upload.digest);
      if (copy != sound_.end() && copy->second == mark) continue;
      const auto obtained = co_await obtain(upload, self_);
      if (!obtained && problems_[upload.digest] != obtained.error().context) {
        problems_[upload.digest] = obtained.error().context;
        log_warning(
            fmt::format("cannot fetch upload {}: {}", upload.digest, obtained.error().context));
        on_change();
      }
      if (has_new_stack_) break;  // Its uploads may be more urgent than the remaining ones.
    }
    if (has_new_stack_) continue;
    co_await ports::first_of(stack_changed_.wait(),
                             ports_.timers.sleep_until(ports_.timers.now() + kUploadFetchPause));
  }
}

Task<void> LocalUploads::run_sweeps(std::function<bool()> has_quorum) {
  for (;;) {
    co_await ports_.timers.sleep_until(ports_.timers.now() + container::kUploadSweepInterval);
    co_await sweep(has_quorum());
  }
}

Task<void> LocalUploads::sweep(bool has_quorum) {
  const auto sound_before = sound_;
  const auto stored = co_await ports_.uploads.list();
  if (!stored) co_return;  // Fetches and deploys report the disk's errors.
  for (const auto& [digest, mark] : sound_before) {
    if (!std::ranges::binary_search(*stored, digest)) sound_.erase(digest);
  }
  const std::vector<UploadRef> in_use = uploads_in_use(*view_(), self_);
  std::erase_if(obtaining_, [](const auto& one) { return one.second.expired(); });
  std::erase_if(problems_, [&in_use](const auto& one) {
    return std::ranges::count(in_use, one.first, &UploadRef::digest) == 0;
  });
  std::vector<std::string> expired = ages_.sweep(*stored, in_use, has_quorum);
  if (!expired.empty()) co_await remove(std::move(expired));
}

Task<void> LocalUploads::remove(std::vector<std::string> expired) {
  auto hashing = hash_inline_mounts(view_());
  const auto mounted = co_await ports::run_on(ports_.worker, std::move(hashing));
  for (const std::string& digest : expired) {
    // Deploys continue meanwhile.
    const container::StatePtr view = view_();
    if (may_run_forgotten_version(*view, self_)) co_return;
    const std::vector<UploadRef> in_use = uploads_in_use(*view, self_);
    if (mounted.contains(digest) || std::ranges::count(in_use, digest, &UploadRef::digest) > 0) {
      ages_.renew(digest);
    }
    if (!ages_.is_expired(digest)) continue;
    sound_.erase(digest);
    const auto removed = co_await ports_.uploads.remove(digest);
    if (removed) continue;
    ages_.renew(digest);
    log_warning("cannot remove an unused upload: " + removed.error().context);
  }
}

Task<Result<void>> LocalUploads::put(UploadRef upload, std::string content) {
  ages_.renew(upload.digest);
  return write(std::move(upload), std::move(content));
}

Task<Result<std::string>> LocalUploads::read(UploadRef upload) {
  auto content = co_await read_local(upload);
  if (content) co_return content;
  CO_TRY_VOID(co_await obtain(upload, self_));
  co_return co_await read_local(upload);
}

/// Verifies this node's copy, and replaces it if it is missing, corrupt or under a former key.
Task<Result<void>> LocalUploads::obtain(UploadRef upload, core::NodeId first_source) {
  const auto turn = std::make_shared<int>();
  while (!obtaining_[upload.digest].expired()) {
    co_await ports_.timers.sleep_until(ports_.timers.now() + kUploadTurnPause);
  }
  obtaining_[upload.digest] = turn;
  auto content = co_await read_local(upload);
  if (!content) co_return co_await fetch(upload, first_source);
  const auto written = co_await write(upload, std::move(*content));
  if (!written) {
    // The copy under the former key is still sound. The next start tries again.
    sound_[upload.digest] = key_mark();
    on_change();
    log_warning("cannot encrypt an upload with the current key: " + written.error().context);
  }
  co_return Result<void>();
}

Task<Result<void>> LocalUploads::fetch(UploadRef upload, core::NodeId first_source) {
  const container::StatePtr view = view_();
  const std::vector<core::NodeId> sources = upload_sources(*view, self_, first_source);
  std::vector<std::string> failed;
  for (const core::NodeId source : sources) {
    auto content = co_await download(upload, source);
    if (content) co_return co_await write(upload, std::move(*content));
    if (content.error().code == Errc::not_found || !view->nodes.contains(source)) continue;
    failed.push_back(fmt::format(
        "node {} {}", view->nodes.at(source).name,
        content.error().code == Errc::corrupt ? "has a corrupt copy" : "did not respond"));
  }
  co_return core::fail(
      Errc::unavailable,
      fmt::format("no reachable node has a copy{}; start a node that has one, or run `clouduler "
                  "stack deploy` in the project directory",
                  failed.empty() ? "" : fmt::format(" ({})", fmt::join(failed, ", "))));
}

Task<Result<std::string>> LocalUploads::download(UploadRef upload, core::NodeId source) {
  std::string file;
  for (bool is_whole = false; !is_whole;) {
    const ReadUploadChunk request{.upload = upload, .offset = file.size()};
    CO_TRY(const std::string chunk, co_await requests_.call(source, request, kUploadChunkTimeout));
    file += chunk;
    is_whole = chunk.size() < kUploadChunkBytes ||
               file.size() > upload.bytes + container::kUploadFileOverhead;
  }
  co_return co_await decrypt(upload, std::move(file));
}

Task<Result<std::string>> LocalUploads::read_file(UploadRef upload) {
  return ports_.uploads.read(upload.digest, 0, upload.bytes + container::kUploadFileOverhead);
}

Task<Result<std::string>> LocalUploads::read_local(UploadRef upload) {
  auto content = co_await read_file(upload);
  if (content) content = co_await decrypt(upload, std::move(*content));
  if (content) co_return content;
  const bool is_known = sound_.erase(upload.digest) == 0 && problems_.contains(upload.digest);
  if (content.error().code != Errc::not_found && !is_known) {
    log_warning(fmt::format("this node's copy of upload {} is unusable: {}", upload.digest,
                            content.error().context));
  }
  co_return content;
}

Task<Result<std::string>> LocalUploads::decrypt(UploadRef upload, std::string file) {
  return ports::run_on(ports_.worker,
                       decrypt_upload(std::move(upload), std::move(file), ports_.secrets));
}

/// Leaves a file alone that already has the right bytes.
Task<Result<void>> LocalUploads::write(UploadRef upload, std::string content) {
  const std::string mark = key_mark();
  auto encrypting = encrypt_upload(upload, std::move(content), ports_.secrets);
  CO_TRY(std::string file, co_await ports::run_on(ports_.worker, std::move(encrypting)));
  const auto present = co_await read_file(upload);
  if (!present || *present != file) {
    CO_TRY_VOID(co_await ports_.uploads.write(upload.digest, std::move(file)));
  }
  sound_[upload.digest] = mark;
  problems_.erase(upload.digest);
  on_change();
  co_return Result<void>();
}

}  // namespace drivers
