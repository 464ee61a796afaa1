#pragma once

#include "containers/ports/https.h"

namespace adapters {

class OpensslCertificateCodec final : public ports::CertificateCodec {
 public:
  core::Result<container::Certificate> read(const std::string& pem) const override;
  std::string make_account_key() const override;
  container::Certificate make_default_certificate(core::WallMs now_ms) const override;
  core::Result<std::string> thumbprint(const std::string& account_key) const override;
};

}  // namespace adapters
