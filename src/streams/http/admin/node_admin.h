#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "streams/http/admin_service.h"
#include "streams/node/admin/loss_list.h"
#include "streams/node/admin/problem_watch.h"
#include "streams/node/node.h"

namespace drivers {

/// The settings of NodeAdmin, and the parts that only a real process has.
struct NodeAdminOptions {
  std::string cluster_id{};
  std::uint32_t newest_format = cluster::kNewestFormat;
  bool has_kafka = false;
  /// Adds the metrics of the process and its listeners.
  std::function<void(std::vector<Sample>&)> add_samples = [](std::vector<Sample>&) {};
  /// Starts an online fsck. It is not called while one is running.
  std::function<void()> begin_fsck = [] {};
  std::function<admin::StorageCheck()> fsck = [] { return admin::StorageCheck(); };
  ProblemWatch::CertificateEnd certificate_end{};
};

/// Reports the state of a running node and its cluster to the admin API.
class NodeAdmin final : public AdminService {
 public:
  explicit NodeAdmin(Node& node, NodeAdminOptions options = {})
      : node_(node), options_(std::move(options)), watch_(node, options_.certificate_end) {}

  void set_stopping() { is_stopping_ = true; }
  ports::Task<void> watch_problems() { return watch_.run(); }

  admin::NodeReadiness readiness() override;
  admin::Status status() override;
  ports::Task<admin::ClusterStatus> cluster() override;
  ports::Task<admin::StreamNodeList> nodes() override;
  std::optional<admin::StreamStatus> stream(const std::string& name) override;
  admin::StreamFailoverList failovers() override;
  ports::Task<admin::TopicPage> topics(durable::ListQuery wanted) override;
  std::vector<Sample> samples() override;
  ports::Task<core::Result<void>> transfer(std::string name, core::NodeId to, bool pins) override;
  ports::Task<core::Result<void>> set_slots(core::NodeId node, std::uint32_t slots) override;
  ports::Task<core::Result<std::uint32_t>> finalize_upgrade() override;
  core::WallMs believe_clock() override;
  void begin_fsck() override;
  admin::StorageCheck fsck() override { return options_.fsck(); }

 private:
  const Engine& engine() const { return *node_.engine(); }
  std::optional<core::NodeId> lease_holder() const;

  Node& node_;
  const NodeAdminOptions options_;
  ProblemWatch watch_;
  LossCount losses_;
  bool is_stopping_ = false;
};

}  // namespace drivers
