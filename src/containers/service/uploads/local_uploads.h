#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/ports/signal.h"
#include "containers/model/uploads/upload_ages.h"
#include "containers/service/node_ports.h"
#include "containers/service/node_requests.h"

namespace drivers {

struct UploadCallLayout {
  std::uint8_t number = 0;
  container::UploadRef upload = {};
  std::uint64_t offset = 0;
};

/// Returns up to kUploadChunkBytes of the stored file.
struct ReadUploadChunk {
  container::UploadRef upload = {};
  std::uint64_t offset = 0;
  using Reply = std::string;
  static constexpr bool kHasRawReply = true;
  static constexpr NodeCall<UploadCallLayout> kCall{NodeRequest::uploads, 0};
};

/// The node replies once it has a durable, verified copy.
struct KeepUpload {
  container::UploadRef upload = {};
  using Reply = void;
  static constexpr NodeCall<UploadCallLayout> kCall{NodeRequest::uploads, 1};
};

/// A node requests one chunk at a time, so a transfer queues at most this much ahead of a
/// heartbeat: 5 ms at 100 Mbit/s.
inline constexpr std::uint64_t kUploadChunkBytes = 64 << 10;

/// This node's copies of the cluster's uploads. It fetches every upload that the view refers to,
/// serves its copies to other nodes, and removes unused ones. Use it on the logic thread.
class LocalUploads {
 public:
  using View = std::function<container::StatePtr()>;

  LocalUploads(const ContainerNodePorts& ports, NodeRequests& requests, core::NodeId self,
               View view);

  /// Both run until they are cancelled.
  ports::Task<void> run_fetches();
  ports::Task<void> run_sweeps(std::function<bool()> has_quorum);

  /// Call it for each new view.
  void see(const container::State& view);

  /// Stores the content durably, for a deploy that is about to refer to it.
  ports::Task<core::Result<void>> put(container::UploadRef upload, std::string content);

  /// Returns the content. Fetches it first if this node has no sound copy.
  ports::Task<core::Result<std::string>> read(container::UploadRef upload);

  /// Why a container with this mount cannot be created yet; empty: it can.
  std::string obstacle(const container::Mount& mount) const;

  /// Called when obstacle() may have changed.
  std::function<void()> on_change = [] {};
  std::function<void(const std::string&)> log_warning = [](const std::string&) {};

 private:
  ports::Task<core::Result<void>> obtain(container::UploadRef upload, core::NodeId first_source);
  ports::Task<core::Result<void>> fetch(container::UploadRef upload, core::NodeId first_source);
  ports::Task<core::Result<std::string>> download(container::UploadRef upload, core::NodeId source);
  ports::Task<core::Result<std::string>> read_file(container::UploadRef upload);
  ports::Task<core::Result<std::string>> read_local(container::UploadRef upload);
  ports::Task<core::Result<std::string>> decrypt(container::UploadRef upload, std::string file);
  ports::Task<core::Result<void>> write(container::UploadRef upload, std::string content);
  ports::Task<void> sweep(bool has_quorum);
  ports::Task<void> remove(std::vector<std::string> expired);
  std::string key_mark() const;

  const ContainerNodePorts& ports_;
  NodeRequests& requests_;
  const core::NodeId self_;
  View view_;
  // All three are by digest.
  std::map<std::string, std::string> sound_;     // The key_mark() at the copy's last verification.
  std::map<std::string, std::string> problems_;  // Why the last fetch failed.
  std::map<std::string, std::weak_ptr<int>> obtaining_;  // Expires when obtain() ends.
  container::UploadAges ages_;
  core::Index newest_stack_{};
  bool has_new_stack_ = false;
  ports::Signal stack_changed_;
};

}  // namespace drivers
