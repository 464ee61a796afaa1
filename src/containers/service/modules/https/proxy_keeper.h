#pragma once

#include <memory>
#include <set>
#include <string>

#include "containers/service/modules/https/certificate_store.h"
#include "containers/service/modules/module.h"
#include "containers/service/network/network_keeper.h"

namespace drivers {

/// Keeps the configuration of this node's proxy equal to the view.
class ProxyKeeper {
 public:
  /// The arguments must outlive this object.
  ProxyKeeper(const ModuleContext& context, ports::asio::any_io_executor worker,
              NetworkKeeper& network, const ports::CertificateCodec& codec, ports::ProxyHost& host);

  ports::Task<void> run();

  struct Snapshot {
    container::StatePtr view;
    std::shared_ptr<const CertificateStore> store;
  };
  /// The present view, with its certificates.
  ports::Task<Snapshot> read();

  /// As of the last pass.
  const cluster::Problems& problems() const { return problems_; }

 private:
  struct Pass {
    std::string document;
    cluster::Problems problems;
  };
  ports::Task<Pass> plan_pass(Snapshot now, std::set<core::NodeId> silent,
                              core::WallMs now_ms) const;
  ports::Task<Snapshot> read_store(Snapshot before) const;
  ports::Task<void> configure(std::set<core::NodeId> silent);

  const ModuleContext& context_;
  const ports::asio::any_io_executor worker_;
  NetworkKeeper& network_;
  const ports::CertificateCodec& codec_;
  ports::ProxyHost& host_;
  const container::Certificate default_certificate_;
  std::shared_ptr<const CertificateStore> store_ = std::make_shared<CertificateStore>();
  cluster::Problems problems_;
};

}  // namespace drivers
