#pragma once

#include <memory>
#include <mutex>
#include <string>

#include "base/adapters/tls/context.h"
#include "base/adapters/tls/file_watch.h"
#include "base/core/result.h"

namespace adapters {

/// Whom this process believes where it is the client of a server that speaks TLS.
class TlsTrust {
 public:
  /// `authorities`: a PEM file of those who sign servers' certificates; empty: whom this system
  /// trusts.
  explicit TlsTrust(std::string authorities = {}) : authorities_(std::move(authorities)) {}

  /// Read when it is first asked for, which many a process never does. invalid: the file is of no
  /// use. From any thread.
  core::Result<std::shared_ptr<TlsContext>> context();

  /// For who runs for long, before anything else: the file is read again when it changes. One that
  /// is of no use changes nothing but the log, which says why.
  void follow_file();

 private:
  core::Result<std::shared_ptr<TlsContext>> read() const;
  bool renew();

  const std::string authorities_;
  std::string refusal_;  // As CertificateFiles has it.
  std::mutex mutex_;
  std::shared_ptr<TlsContext> context_;  // Guarded by mutex_.
  std::unique_ptr<FileWatch> watch_;     // Last: its thread uses all of the above.
};

}  // namespace adapters
