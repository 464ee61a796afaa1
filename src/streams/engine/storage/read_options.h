#pragma once

#include <cstddef>

namespace drivers {

/// How data objects are read. The defaults suit a bucket, whose requests take tens of milliseconds.
struct ReadOptions {
  /// The most that is loaded ahead of one sequential reader.
  std::size_t readahead_bytes = 64u << 20;
  /// Neighboring blocks share a request of up to this size.
  std::size_t request_bytes = 4u << 20;
  /// A request also reads a gap of up to this size, which takes less time than another request.
  std::size_t gap_bytes = 256u << 10;
  std::size_t max_requests = 32;
  /// Whether a block stays cached after the sequential reader for which it was loaded has passed.
  bool keeps_read_blocks = true;

  /// The page cache holds these objects too. A short window whose memory is reused at once stays in
  /// the processor's cache.
  static ReadOptions for_directory() {
    return {.readahead_bytes = 4u << 20,
            .request_bytes = 1u << 20,
            .gap_bytes = 0,
            .max_requests = 8,
            .keeps_read_blocks = false};
  }
};

}  // namespace drivers
