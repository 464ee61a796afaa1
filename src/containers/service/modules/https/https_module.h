#pragma once

#include "containers/service/modules/https/certificate_keeper.h"
#include "containers/service/modules/https/proxy_keeper.h"

namespace drivers {

/// They outlive the module.
struct HttpsPorts {
  const ports::CertificateCodec& codec;
  ports::AcmeClient& acme;
  ports::ProxyHost& proxy;
  ports::AddressCommand* address = nullptr;  // Null: this node has none.
};

/// Configures this node's proxy, keeps the certificates, and moves the public address. See
/// docs/internals/https.md.
class HttpsModule final : public Module {
 public:
  HttpsModule(ModuleContext context, ports::asio::any_io_executor worker, NetworkKeeper& network,
              HttpsPorts ports);

  ports::Task<void> run() override;
  cluster::Problems find_problems() override;

  ports::Task<ProxyKeeper::Snapshot> read() { return proxy_.read(); }
  const ports::CertificateCodec& codec() const { return ports_.codec; }

 private:
  const ModuleContext context_;
  const HttpsPorts ports_;
  ProxyKeeper proxy_;
  CertificateKeeper certificates_;
};

}  // namespace drivers
