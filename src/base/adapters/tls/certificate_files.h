#pragma once

#include <memory>
#include <mutex>
#include <string>

#include "base/adapters/tls/context.h"
#include "base/adapters/tls/file_watch.h"
#include "base/core/result.h"
#include "base/core/time.h"

namespace adapters {

/// A server's certificate and its key, in two PEM files that somebody renews while the server runs.
/// Connections begin with what is there by then. A pair that is of no use changes nothing but the
/// log, which says why.
class CertificateFiles {
 public:
  /// invalid: one of them cannot be read, or they are of no use together.
  static core::Result<std::unique_ptr<CertificateFiles>> open(std::string certificate,
                                                              std::string key);
  CertificateFiles(const CertificateFiles&) = delete;
  CertificateFiles& operator=(const CertificateFiles&) = delete;

  /// For a new connection. From any thread.
  std::shared_ptr<TlsContext> context() const;

  /// From when on clients refuse what is shown to them now. From any thread.
  core::WallMs ends_ms() const;

 private:
  struct Pair {
    std::string fingerprint;  // Of both files' content.
    std::shared_ptr<TlsContext> context;
  };

  CertificateFiles(std::string certificate, std::string key);
  core::Result<Pair> read() const;
  bool renew();

  const std::string certificate_;
  const std::string key_;
  std::string refusal_;  // Why what is there now is not shown; empty: it is. The watch's own.

  mutable std::mutex mutex_;
  Pair shown_;       // Guarded by mutex_.
  FileWatch watch_;  // Last: its thread uses all of the above.
};

}  // namespace adapters
