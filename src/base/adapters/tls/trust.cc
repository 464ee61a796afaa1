#include "base/adapters/tls/trust.h"

#include <spdlog/spdlog.h>

#include <optional>
#include <utility>
#include <vector>

#include "base/adapters/files/whole_file.h"

namespace adapters {

core::Result<std::shared_ptr<TlsContext>> TlsTrust::context() {
  const std::scoped_lock lock(mutex_);
  if (context_) return context_;
  TRY(context_, read());
  return context_;
}

core::Result<std::shared_ptr<TlsContext>> TlsTrust::read() const {
  std::string bytes;
  if (!authorities_.empty()) {
    TRY(std::optional<std::string> found, read_file(authorities_));
    if (!found) return core::fail(core::Errc::invalid, authorities_ + ": no such file");
    bytes = std::move(*found);
    if (bytes.empty()) return core::fail(core::Errc::invalid, authorities_ + " is empty");
  }
  auto made = make_client_context(bytes);
  if (!made) return core::fail(core::Errc::invalid, authorities_ + ": " + made.error().context);
  return made;
}

void TlsTrust::follow_file() {
  if (authorities_.empty()) return;  // The system's are looked up as they are needed.
  watch_ = std::make_unique<FileWatch>(std::vector<std::string>{authorities_});
  (void)context();  // What is there now stays, should the next one be of no use.
  watch_->start([this] { return renew(); });
}

/// On the watch's thread.
bool TlsTrust::renew() {
  auto fresh = read();
  if (!fresh) {
    const std::string& why = fresh.error().context;
    if (why != refusal_) {  // Once, however often it is tried.
      spdlog::error(
          "cannot load the new --tls-ca file, so the previous CA certificates stay in use: {} "
          "[--tls-ca stays as it was, the new file is of no use: ]",
          why);
    }
    refusal_ = why;
    return false;
  }
  refusal_.clear();
  spdlog::info("--tls-ca was read again: {}", authorities_);
  const std::scoped_lock lock(mutex_);
  context_ = std::move(*fresh);
  return true;
}

}  // namespace adapters
