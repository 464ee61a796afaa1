#include "containers/model/compose/travel.h"

#include <fmt/format.h>

#include <utility>

#include "containers/model/compose/limits.h"

namespace container::compose {

bool may_travel(const Place& place, std::size_t bytes, std::string_view what) {
  std::size_t& all = place.reading().file_bytes;
  all += bytes;
  if (all <= kMostFileBytes) return true;
  place.refuse(fmt::format(
      "the files uploaded with the stack exceed the total limit of {} bytes when {} is added",
      kMostFileBytes, shown(what)));
  return false;
}

std::optional<NearbyFile> take_along(const Place& place, std::string_view source,
                                     const std::string& path) {
  auto file = place.reading().files(path);
  if (!file) {
    place.refuse(
        fmt::format("cannot upload {} with the stack: {}", shown(source), file.error().context));
    return std::nullopt;
  }
  if (!may_travel(place, file->content.size(), source)) return std::nullopt;
  return std::move(*file);
}

}  // namespace container::compose
