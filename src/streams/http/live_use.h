#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "streams/http/feed.h"
#include "streams/http/serve_thread.h"

namespace drivers {

/// Who waits for a stream's news uses it: one with a TTL must not expire under its readers. The
/// service knows of requests alone, so it is told again and again, once for all who share a feed.
class LiveUse {
 public:
  /// For a reader that has just read. All of these outlive it.
  LiveUse(ServeThread& thread, Feed& feed, const std::string& name,
          std::optional<std::uint64_t> ttl_s);

  /// When the stream must hear of its readers next. Never, if it has no TTL.
  core::Time due() const;

  /// Tells it, if it is time to.
  ports::Task<void> tell();

  /// The reader goes: the TTL begins now.
  ports::Task<void> leave();

 private:
  ports::Task<void> use();

  ServeThread& thread_;
  Feed& feed_;
  const std::string& name_;
  core::Time interval_{0};  // 0: no TTL, or one that nothing keeps alive.
};

}  // namespace drivers
