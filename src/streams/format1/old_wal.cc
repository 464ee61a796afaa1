#include "streams/format1/old_wal.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/adapters/files/file.h"
#include "base/core/encoding/crc32c.h"
#include "base/core/encoding/fixed.h"
#include "base/core/encoding/number.h"
#include "streams/format1/input_file.h"
#include "streams/format1/old_wal_records.h"

namespace format1 {
namespace {

constexpr std::size_t kNameDigits = 16;
constexpr std::size_t kTableHeader = 20;
constexpr std::size_t kTableChecksumAt = 16;
constexpr std::uint8_t kAppend = 1;
constexpr std::uint8_t kClose = 3;  // 2 is an append that closes the stream.

/// The number of a segment or chain object.
std::optional<std::uint64_t> number_of(std::string_view name, bool is_chain) {
  if (name.size() < kNameDigits || name.substr(kNameDigits) != (is_chain ? "" : ".wal")) return {};
  return core::parse_number<std::uint64_t>(name.substr(0, kNameDigits), 16);
}

/// The entries of a directory whose names are decimal numbers, ascending.
template <class Number>
core::Result<std::vector<Number>> list_numbers(const std::string& directory) {
  std::vector<Number> numbers;
  TRY(const bool is_there, adapters::exists(directory));
  if (!is_there) return numbers;
  TRY(const auto names, adapters::list_directory(directory));
  for (const std::string& name : names) {
    const auto number = core::parse_number<Number>(name);
    if (number && std::to_string(*number) == name) numbers.push_back(*number);
  }
  std::sort(numbers.begin(), numbers.end());
  return numbers;
}

core::Result<void> list_files(const Stores& stores, OldWal& wal) {
  const std::string directory = stores.wal + "/" + wal.directory;
  TRY(wal.files, adapters::list_directory(directory));
  for (const std::string& name : wal.files) {
    if (stores.is_wal_chain && name == "removed") {
      wal.is_obsolete = true;
    } else if (name != "sealed" && !number_of(name, stores.is_wal_chain)) {
      return core::fail(
          core::Errc::conflict,
          fmt::format("{}/{} is not a WAL file; move it out of that directory", directory, name));
    }
  }
  return {};
}

/// The rows of the table at the start of `bytes`, if its checksum is right.
std::optional<std::string_view> table_rows(std::string_view bytes) {
  core::ByteReader in(bytes);
  if (in.bytes(4) != "CWLB" || in.le<std::uint32_t>() != 1) return {};
  const auto length = in.le<std::uint32_t>();
  (void)in.le<std::uint32_t>();  // The number of rows.
  const auto checksum = in.le<std::uint32_t>();
  const std::string_view rows = in.bytes(length);
  const std::uint32_t header = core::crc32c(bytes.substr(0, kTableChecksumAt));
  if (!in.ok() || checksum != core::extend_crc32c(header, rows)) return {};
  return rows;
}

/// A payload starts with its table and ends with a second copy and that copy's length.
std::optional<std::string_view> either_table(std::string_view payload) {
  if (const auto rows = table_rows(payload)) return rows;
  if (payload.size() < sizeof(std::uint32_t)) return {};
  const std::size_t end = payload.size() - sizeof(std::uint32_t);
  const auto length = core::load_le<std::uint32_t>(payload.data() + end);
  if (length > end) return {};
  return table_rows(payload.substr(end - length, length));
}

core::Result<void> visit_entries(std::string_view payload, const std::string& path,
                                 const EntryVisitor& visit) {
  const auto rows = either_table(payload);
  if (!rows) return corrupt_file(path, "both tables of a record have a wrong checksum");
  core::ByteReader batches(payload);
  (void)batches.bytes(kTableHeader + rows->size());
  for (core::ByteReader in(*rows); !in.at_end();) {
    OldWalEntry entry;
    entry.stream = core::StreamId{in.uvarint()};
    (void)in.uvarint();  // The stream's epoch.
    const auto kind = in.le<std::uint8_t>();
    entry.closes = kind != kAppend;
    entry.base = in.uvarint();
    entry.end = entry.base + in.uvarint();
    const std::string_view batch = batches.bytes(in.uvarint());
    if (in.le<std::uint32_t>() == core::crc32c(batch)) entry.batch = batch;
    if (!in.ok() || kind < kAppend || kind > kClose || entry.end < entry.base ||
        (kind == kClose) != (entry.end == entry.base)) {
      return corrupt_file(path, "the table of a record is malformed");
    }
    TRY_VOID(visit(entry, path));
  }
  return {};
}

}  // namespace

core::Result<std::vector<OldWal>> list_old_wals(const Stores& stores) {
  const std::string prefix = stores.is_wal_chain ? "wal/" : "";
  std::vector<OldWal> wals;
  TRY(const auto nodes, list_numbers<std::uint32_t>(stores.wal + "/" + prefix));
  for (const std::uint32_t node : nodes) {
    const std::string folder = prefix + std::to_string(node);
    TRY(const auto epochs, list_numbers<std::uint64_t>(stores.wal + "/" + folder));
    for (const std::uint64_t epoch : epochs) {
      OldWal wal{.life = {core::NodeId{node}, core::Epoch{epoch}},
                 .directory = fmt::format("{}/{}", folder, epoch)};
      TRY_VOID(list_files(stores, wal));
      wals.push_back(std::move(wal));
    }
  }
  return wals;
}

core::Result<void> read_old_wal(const Stores& stores, const OldWal& wal,
                                const EntryVisitor& visit) {
  if (wal.is_obsolete) return {};
  std::vector<std::uint64_t> numbers;
  for (const std::string& name : wal.files) {
    if (const auto number = number_of(name, stores.is_wal_chain)) numbers.push_back(*number);
  }
  const RecordVisitor visit_record = [&visit](std::string_view payload, const std::string& path) {
    return visit_entries(payload, path, visit);
  };
  const auto read_records = stores.is_wal_chain ? read_old_chain : read_old_segments;
  return read_records(stores.wal + "/" + wal.directory, wal.life, numbers, visit_record);
}

}  // namespace format1
