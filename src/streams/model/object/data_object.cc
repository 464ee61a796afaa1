#include "streams/model/object/data_object.h"

#include <fmt/format.h>

#include <charconv>

#include "base/core/encoding/fixed.h"

namespace stream {
namespace {

/// Takes a number from the front of `text`, and `/` behind it unless it is the last one.
bool take_number(std::string_view& text, int base, bool is_last, std::uint64_t& number) {
  const char* end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, number, base);
  if (error != std::errc() || (is_last ? stop != end : stop == end || *stop != '/')) return false;
  text.remove_prefix(static_cast<std::size_t>(stop - text.data()) + (is_last ? 0 : 1));
  return true;
}

}  // namespace

std::string data_prefix(core::ClusterIdentity cluster) {
  return fmt::format("data/{}/", text_of(cluster));
}

std::string name_of(const DataObject& object) {
  return fmt::format("{}{}/{}/{:016x}", data_prefix(object.cluster), raw(object.life.node),
                     raw(object.life.epoch), raw(object.id));
}

std::optional<DataObject> data_object_of(core::ClusterIdentity cluster, std::string_view name) {
  const std::string prefix = data_prefix(cluster);
  if (!name.starts_with(prefix)) return std::nullopt;
  std::string_view rest = name.substr(prefix.size());
  std::uint64_t node = 0;
  std::uint64_t epoch = 0;
  std::uint64_t id = 0;
  const bool is_one = take_number(rest, 10, false, node) && take_number(rest, 10, false, epoch) &&
                      take_number(rest, 16, true, id);
  if (!is_one || node > 0xffffffff) return std::nullopt;
  const DataObject object{cluster,
                          {core::NodeId{static_cast<std::uint32_t>(node)}, core::Epoch{epoch}},
                          core::ObjectId{id}};
  // Whatever is not the one way to write it is somebody else's.
  if (name_of(object) != name) return std::nullopt;
  return object;
}

void store_data_object(char* at, const DataObject& object) {
  core::store_le(at, raw(object.id));
  core::store_le(at + 8, static_cast<std::uint32_t>(raw(object.life.node)));
  core::store_le(at + 12, raw(object.life.epoch));
  core::store_le(at + 20, object.cluster.high);
  core::store_le(at + 28, object.cluster.low);
}

DataObject load_data_object(const char* at) {
  return DataObject{
      .cluster = {core::load_le<std::uint64_t>(at + 20), core::load_le<std::uint64_t>(at + 28)},
      .life = {core::NodeId{core::load_le<std::uint32_t>(at + 8)},
               core::Epoch{core::load_le<std::uint64_t>(at + 12)}},
      .id = core::ObjectId{core::load_le<std::uint64_t>(at)}};
}

}  // namespace stream
