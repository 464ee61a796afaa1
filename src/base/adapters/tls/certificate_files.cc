#include "base/adapters/tls/certificate_files.h"

#include <fmt/format.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <spdlog/spdlog.h>

#include <ctime>
#include <optional>
#include <utility>

#include "base/adapters/files/whole_file.h"
#include "base/adapters/tls/keys.h"

namespace adapters {
namespace {

core::Result<std::string> content_of(const std::string& path) {
  TRY(std::optional<std::string> bytes, read_file(path));
  if (!bytes) return core::fail(core::Errc::invalid, path + ": no such file");
  return std::move(*bytes);
}

}  // namespace

CertificateFiles::CertificateFiles(std::string certificate, std::string key)
    : certificate_(std::move(certificate)), key_(std::move(key)), watch_({certificate_, key_}) {}

core::Result<std::unique_ptr<CertificateFiles>> CertificateFiles::open(std::string certificate,
                                                                       std::string key) {
  std::unique_ptr<CertificateFiles> files(
      new CertificateFiles(std::move(certificate), std::move(key)));
  TRY(files->shown_, files->read());
  files->watch_.start([raw = files.get()] { return raw->renew(); });
  return files;
}

std::shared_ptr<TlsContext> CertificateFiles::context() const {
  const std::scoped_lock lock(mutex_);
  return shown_.context;
}

core::WallMs CertificateFiles::ends_ms() const {
  const std::shared_ptr<TlsContext> shown = context();
  const X509* certificate = SSL_CTX_get0_certificate(shown->native_handle());
  std::tm parts{};
  if (ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &parts) != 1) return 0;
  return static_cast<core::WallMs>(timegm(&parts)) * 1000;
}

core::Result<CertificateFiles::Pair> CertificateFiles::read() const {
  TRY(const std::string certificate, content_of(certificate_));
  TRY(const std::string key, content_of(key_));
  auto context = make_server_context(certificate, key);
  if (!context) {
    return core::fail(core::Errc::invalid,
                      fmt::format("{} with {}: {}", certificate_, key_, context.error().context));
  }
  return Pair{fingerprint_of(certificate + key), std::move(*context)};
}

/// On the watch's thread.
bool CertificateFiles::renew() {
  auto fresh = read();
  if (!fresh) {
    const std::string& why = fresh.error().context;
    if (why != refusal_) {  // Once, however often it is tried.
      spdlog::error(
          "cannot load the new TLS certificate, so the previous one stays in use: {} [the "
          "certificate stays as it was, the new one is of no use: ]",
          why);
    }
    refusal_ = why;
    return false;
  }
  const std::scoped_lock lock(mutex_);
  const bool was_refused = !std::exchange(refusal_, {}).empty();
  if (fresh->fingerprint != shown_.fingerprint) {
    spdlog::info("the certificate was renewed: {}", certificate_);
    shown_ = std::move(*fresh);
  } else if (was_refused) {
    spdlog::info(
        "the TLS certificate file is valid again and contains the certificate that is already in "
        "use: {}",
        certificate_);
  }
  return true;
}

}  // namespace adapters
