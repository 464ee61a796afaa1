#include "streams/node/recover/generation_markers.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/core/encoding/number.h"

namespace drivers {
namespace {

// Keeps the generation's IDs far below the limit of a valid state.
constexpr std::uint64_t kMaxGeneration = 1'000'000;

ports::Task<core::Result<std::set<std::uint64_t>>> list_generation_markers(
    ports::ObjectStore& store, core::ClusterIdentity cluster) {
  const std::string prefix = ports::generation_prefix(cluster);
  CO_TRY(const auto objects, co_await store.list(prefix));
  std::set<std::uint64_t> generations;
  for (const ports::ObjectInfo& object : objects) {
    const auto number = core::parse_number<std::uint64_t>(object.name.substr(prefix.size()), 16);
    if (!number || object.name != ports::generation_marker_name(cluster, *number)) continue;
    if (*number >= kMaxGeneration) {
      co_return core::fail(core::Errc::corrupt,
                           fmt::format("generation marker {} is invalid: generations end at {}; "
                                       "delete the object if no recovery created it",
                                       object.name, kMaxGeneration));
    }
    generations.insert(*number);
  }
  co_return generations;
}

}  // namespace

ports::Task<core::Result<std::uint64_t>> newest_generation_marker(ports::ObjectStore& store,
                                                                  core::ClusterIdentity cluster) {
  CO_TRY(const auto generations, co_await list_generation_markers(store, cluster));
  const std::uint64_t newest = generations.empty() ? 0 : *generations.rbegin();
  co_return newest;
}

ports::Task<core::Result<bool>> create_generation_markers(ports::ObjectStore& store,
                                                          core::ClusterIdentity cluster,
                                                          std::uint64_t generation) {
  CO_TRY(const auto existing, co_await list_generation_markers(store, cluster));
  bool is_created = false;
  for (std::uint64_t number = 1; number <= generation; ++number) {
    is_created = false;
    if (existing.contains(number)) continue;
    std::vector<core::Bytes> content;
    content.emplace_back(fmt::format("`clouduler admin recover` started generation {}\n", number));
    std::string name = ports::generation_marker_name(cluster, number);
    const auto put = co_await store.put_if_absent(std::move(name), std::move(content));
    if (!put && put.error().code != core::Errc::conflict) co_return std::unexpected(put.error());
    is_created = put.has_value();
  }
  co_return is_created;
}

}  // namespace drivers
