#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/encoding/cbor.h"
#include "base/core/encoding/codec.h"
#include "base/core/result.h"

namespace cmdlog {

// A snapshot is stored in parts: a head that is written whole, then rows of one kind after the
// other, a map in each part, which ends with the row that makes it long enough. Each part is sealed
// by itself. docs/internals/formats/snapshot.md, docs/internals/formats/container-log.md.

inline constexpr std::size_t kSnapshotPartBytes = 4u << 20;

class SnapshotParts {
 public:
  SnapshotParts(std::uint8_t version, std::size_t part_bytes)
      : version_(version), most_(part_bytes) {}

  template <class Head>
  void put_head(const Head& head) {
    put(kHead, core::encoded(head));
  }

  /// `kind`: not 0, which the head has.
  template <class Key, class Value>
  void put_row(std::uint8_t kind, const Key& key, const Value& value) {
    core::encode(rows_, key);
    core::encode(rows_, value);
    ++count_;
    if (rows_.bytes().size() >= most_) end_rows(kind);
  }

  /// To be called once there are no more rows of that kind.
  void end_rows(std::uint8_t kind);

  std::vector<std::string> take() && { return std::move(parts_); }

  static constexpr std::uint8_t kHead = 0;

 private:
  void put(std::uint8_t kind, std::string_view content);

  std::uint8_t version_;
  std::size_t most_;
  core::CborWriter rows_;  // Of the part in the making.
  std::uint64_t count_ = 0;
  std::vector<std::string> parts_;
};

/// The encoded head. corrupt: there is none, or the first part is damaged or of another version.
core::Result<std::string_view> head_in(std::uint8_t version, const std::vector<std::string>& parts);

/// Reads all parts but the head. `read` takes the rows of one, all of them, or fails `in`.
/// corrupt: the line says which part, and why.
core::Result<void> read_rows(
    std::uint8_t version, const std::vector<std::string>& parts,
    const std::function<bool(core::CborReader& in, std::uint8_t kind)>& read);

}  // namespace cmdlog
