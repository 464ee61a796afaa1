#include "streams/ports/generation.h"

#include <fmt/format.h>

namespace ports {

std::string generation_prefix(core::ClusterIdentity cluster) {
  return fmt::format("clusters/{}/generation/", core::text_of(cluster));
}

std::string generation_marker_name(core::ClusterIdentity cluster, std::uint64_t generation) {
  return fmt::format("{}{:016x}", generation_prefix(cluster), generation);
}

Task<core::Result<void>> check_generation(ObjectStore& store, core::ClusterIdentity cluster,
                                          std::uint64_t generation) {
  const std::string name = generation_marker_name(cluster, generation + 1);
  // S3 needs a second request to explain why a HEAD found nothing.
  const auto marker = co_await store.get_range(name, 0, 1);
  if (!marker && marker.error().code == core::Errc::not_found) co_return core::Result<void>();
  if (!marker) co_return std::unexpected(marker.error());
  co_return core::fail(
      core::Errc::fenced,
      fmt::format("this node's command log is of generation {}, but `clouduler admin recover` has "
                  "started a newer one (marker {}). Set --meta-url to the recovered database, or "
                  "run `clouduler admin recover` again if it was interrupted",
                  generation, name));
}

}  // namespace ports
