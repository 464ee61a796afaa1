#include "streams/adapters/chain/chain_object.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/encoding/crc32c.h"
#include "base/core/encoding/fixed.h"
#include "base/core/encoding/number.h"

namespace adapters {
namespace {

constexpr std::string_view kMagic = "CWCO";
constexpr std::size_t kChainCrcAt = kChainHeader - 4;
constexpr std::string_view kOriginMagic = "CWOR";

}  // namespace

std::string encode_chain_header(const ChainHeader& header) {
  std::string bytes(kMagic);
  core::put_le(bytes, kChainVersion);
  core::put_le(bytes, static_cast<std::uint8_t>(header.kind));
  core::put_le(bytes, std::uint8_t{0});
  core::put_le(bytes, static_cast<std::uint32_t>(raw(header.owner.life.node)));
  core::put_le(bytes, header.payload_crc);
  core::put_le(bytes, raw(header.owner.life.epoch));
  core::put_le(bytes, header.number);
  core::put_le(bytes, header.sequence);
  core::put_le(bytes, header.length);
  core::put_le(bytes, header.previous);
  core::put_le(bytes, header.skips);
  core::put_le(bytes, header.confirmed);
  core::put_le(bytes, header.first);
  core::put_le(bytes, header.owner.cluster.high);
  core::put_le(bytes, header.owner.cluster.low);
  bytes.resize(kChainCrcAt, '\0');
  core::append_crc32c(bytes);
  return bytes;
}

std::uint32_t checksum_of(const ChainHeader& header) {
  return core::load_le<std::uint32_t>(encode_chain_header(header).data() + kChainCrcAt);
}

std::optional<ChainHeader> decode_chain_header(std::string_view bytes) {
  if (bytes.size() < kChainHeader) return {};
  const auto checked = core::before_crc32c(bytes.substr(0, kChainCrcAt + core::kCrc32cSize));
  if (!checked) return {};
  core::ByteReader in(*checked);
  if (in.bytes(4) != kMagic || in.le<std::uint16_t>() != kChainVersion) return {};
  ChainHeader header;
  const auto kind = in.le<std::uint8_t>();
  if (kind != 1 && kind != 2) return {};
  header.kind = static_cast<ChainKind>(kind);
  (void)in.le<std::uint8_t>();
  header.owner.life.node = core::NodeId{in.le<std::uint32_t>()};
  header.payload_crc = in.le<std::uint32_t>();
  header.owner.life.epoch = core::Epoch{in.le<std::uint64_t>()};
  header.number = in.le<std::uint64_t>();
  header.sequence = in.le<std::uint64_t>();
  header.length = in.le<std::uint64_t>();
  header.previous = in.le<std::uint32_t>();
  header.skips = in.le<std::uint32_t>();
  header.confirmed = in.le<std::uint64_t>();
  header.first = in.le<std::uint64_t>();
  header.owner.cluster.high = in.le<std::uint64_t>();
  header.owner.cluster.low = in.le<std::uint64_t>();
  return header;
}

std::uint16_t other_chain_version(std::string_view bytes) {
  if (bytes.size() < kMagic.size() + 2 || !bytes.starts_with(kMagic)) return 0;
  const auto version = core::load_le<std::uint16_t>(bytes.data() + kMagic.size());
  return version != kChainVersion ? version : std::uint16_t{0};
}

std::string encode_chain_origin(const ports::WalOrigin& origin) {
  std::string bytes(kOriginMagic);
  core::put_le(bytes, kChainVersion);
  core::put_le(bytes, std::uint16_t{0});
  core::put_le(bytes, static_cast<std::uint32_t>(raw(origin.life.node)));
  core::put_le(bytes, raw(origin.life.epoch));
  core::put_le(bytes, origin.cluster.high);
  core::put_le(bytes, origin.cluster.low);
  core::put_le(bytes, raw(origin.log_index));
  core::put_le(bytes, origin.log_checksum);
  core::append_crc32c(bytes);
  return bytes;
}

std::optional<ports::WalOrigin> decode_chain_origin(std::string_view bytes) {
  if (bytes.size() != kChainOriginSize) return {};
  const auto checked = core::before_crc32c(bytes);
  if (!checked) return {};
  core::ByteReader in(*checked);
  if (in.bytes(4) != kOriginMagic || in.le<std::uint16_t>() != kChainVersion) return {};
  (void)in.le<std::uint16_t>();
  ports::WalOrigin origin;
  origin.life.node = core::NodeId{in.le<std::uint32_t>()};
  origin.life.epoch = core::Epoch{in.le<std::uint64_t>()};
  origin.cluster.high = in.le<std::uint64_t>();
  origin.cluster.low = in.le<std::uint64_t>();
  origin.log_index = core::Index{in.le<std::uint64_t>()};
  origin.log_checksum = in.le<std::uint64_t>();
  return origin;
}

core::Result<ports::WalOrigin> check_chain_origin(const WalOwner& owner, std::string_view bytes) {
  const std::string name = chain_origin_name(owner);
  const auto origin = decode_chain_origin(bytes);
  if (!origin) {
    return core::fail(core::Errc::corrupt,
                      fmt::format("WAL object {} is corrupt; restore it from a backup", name));
  }
  if (origin->cluster == owner.cluster && origin->life == owner.life) return *origin;
  return core::fail(
      core::Errc::corrupt,
      fmt::format(
          "WAL object {} is in the wrong location: it belongs to cluster {}, node {} epoch {}",
          name, text_of(origin->cluster), raw(origin->life.node), raw(origin->life.epoch)));
}

ChainObject decode_chain_object(const core::Bytes& bytes) {
  ChainObject object;
  if (bytes.size() < 2 * kChainHeader) return object;
  const std::size_t length = bytes.size() - 2 * kChainHeader;
  object.header = decode_chain_header(bytes.view());
  if (!object.header)
    object.header = decode_chain_header(bytes.view().substr(kChainHeader + length));
  object.payload = bytes.slice(kChainHeader, length);
  object.is_intact = object.header && object.header->length == length &&
                     object.header->payload_crc == core::crc32c(object.payload.view());
  return object;
}

std::string chain_folder(const WalOwner& owner) {
  return fmt::format("wal/{}/{}/{}/", text_of(owner.cluster), raw(owner.life.node),
                     raw(owner.life.epoch));
}

std::string chain_name(const WalOwner& owner, std::uint64_t number) {
  return fmt::format("{}{:016x}", chain_folder(owner), number);
}

std::string chain_origin_name(const WalOwner& owner) {
  return chain_folder(owner) + "origin";
}

std::optional<std::uint64_t> chain_number(std::string_view last_segment) {
  if (last_segment.size() != 16) return {};
  return core::parse_number<std::uint64_t>(last_segment, 16);
}

}  // namespace adapters
