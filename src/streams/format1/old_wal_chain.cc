#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "base/core/encoding/crc32c.h"
#include "base/core/encoding/fixed.h"
#include "streams/format1/input_file.h"
#include "streams/format1/old_wal_records.h"

namespace format1 {
namespace {

// A chain object is a header, the payload and a copy of the header.
constexpr std::size_t kChainHeader = 80;
constexpr std::size_t kChainChecksumAt = 76;
constexpr std::uint8_t kSeal = 2;
// Few objects are stored beyond the end of a chain: those that were in flight or were skipped.
constexpr std::size_t kNewest = 8;

struct Link {
  bool is_seal = false;
  std::uint64_t length = 0;
  std::uint32_t previous = 0;   // The header checksum of the preceding object.
  std::uint32_t skips = 0;      // Numbers that are unused after this one.
  std::uint64_t confirmed = 0;  // The chain was durable below this number.
  std::uint64_t first = 0;      // Objects below this number are obsolete.
  std::uint32_t checksum = 0;
};

std::optional<Link> decode(std::string_view bytes, core::Life life, std::uint64_t number) {
  core::ByteReader in(bytes);
  Link link;
  if (in.bytes(4) != "CWCO" || in.le<std::uint16_t>() != 1) return {};
  link.is_seal = in.le<std::uint16_t>() == kSeal;
  if (in.le<std::uint32_t>() != raw(life.node)) return {};
  (void)in.le<std::uint32_t>();  // The payload's checksum.
  if (in.le<std::uint64_t>() != raw(life.epoch) || in.le<std::uint64_t>() != number) return {};
  (void)in.le<std::uint64_t>();  // The record's sequence number.
  link.length = in.le<std::uint64_t>();
  link.previous = in.le<std::uint32_t>();
  link.skips = in.le<std::uint32_t>();
  link.confirmed = in.le<std::uint64_t>();
  link.first = in.le<std::uint64_t>();
  (void)in.le<std::uint32_t>();
  link.checksum = in.le<std::uint32_t>();
  if (!in.ok() || link.checksum != core::crc32c(bytes.substr(0, kChainChecksumAt))) return {};
  return link;
}

core::Result<Link> read_link(const InputFile& file, core::Life life, std::uint64_t number) {
  for (const std::uint64_t position : {std::uint64_t{0}, file.size() - kChainHeader}) {
    TRY(const std::string bytes, file.read(position, kChainHeader));
    if (const auto link = decode(bytes, life, number)) return *link;
  }
  return corrupt_file(file.path(), "both copies of its header are invalid");
}

}  // namespace

core::Result<void> read_old_chain(const std::string& directory, core::Life life,
                                  const std::vector<std::uint64_t>& numbers,
                                  const RecordVisitor& visit) {
  const auto open = [&directory](std::uint64_t number) {
    return InputFile::open(fmt::format("{}/{:016x}", directory, number));
  };
  std::uint64_t next = 0;
  std::uint64_t confirmed = 0;
  for (std::size_t i = numbers.size() - std::min(numbers.size(), kNewest); i < numbers.size();
       ++i) {
    TRY(const InputFile file, open(numbers[i]));
    TRY(const Link link, read_link(file, life, numbers[i]));
    next = std::max(next, link.first);
    confirmed = std::max(confirmed, link.confirmed);
  }
  // The chain ends at a seal or at the first absent object that was never confirmed.
  std::optional<std::uint32_t> previous;
  while (next < confirmed || std::binary_search(numbers.begin(), numbers.end(), next)) {
    TRY(const InputFile file, open(next));
    TRY(const Link link, read_link(file, life, next));
    if (link.is_seal) break;
    if (previous && link.previous != *previous) {
      return corrupt_file(file.path(), "it does not continue the preceding object of the chain");
    }
    TRY(const std::string payload, file.read(kChainHeader, link.length));
    TRY_VOID(visit(payload, file.path()));
    previous = link.checksum;
    next += std::uint64_t{1} + link.skips;
  }
  return {};
}

}  // namespace format1
