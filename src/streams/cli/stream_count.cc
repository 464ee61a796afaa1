#include "streams/cli/stream_count.h"

#include <iterator>
#include <string_view>

#include "streams/protocol/http/target.h"

namespace app {

std::uint64_t streams_of_users(const stream::View& view) {
  std::uint64_t own = 0;
  for (const std::string_view root : {"__access", "__ds", "__groups"}) {
    for (auto at = view.names.from(root); at != std::default_sentinel; ++at) {
      if (!(*at).key.starts_with(root)) break;
      own += durable::is_reserved((*at).key) ? 1 : 0;
    }
  }
  return view.streams.size() - own;
}

}  // namespace app
