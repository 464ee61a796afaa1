#pragma once

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "sim/base/world.h"
#include "streams/ports/wal.h"

namespace sim {

/// What goes wrong with simulated write-ahead logs.
struct WalFaults {
  std::size_t max_in_flight = 1;
  std::uint64_t lost_on_crash = 50;  // Percent of appends under way that die with their writer;
                                     // the others arrive, late.
  std::uint64_t unavailable = 0;     // Percent of appends that fail so.
  bool is_full = false;              // Neither an append nor a creation fits.
  core::Time least_latency = std::chrono::microseconds(100);
  core::Time most_latency = std::chrono::milliseconds(1);
};

/// Write-ahead logs in memory, kept by the world: they survive the nodes that write them. An append
/// under way when its writer dies is there afterwards or is not; a record torn by a crash is one
/// that is not, because replay cuts it.
class SimWalStore final : public ports::WalStore {
 public:
  explicit SimWalStore(SimWorld& world) : world_(world) {}

  WalFaults& faults() { return faults_; }

  /// A record that would end beyond this size starts a new segment. 0: there is only one segment.
  std::uint64_t segment_bytes = 0;
  /// The records of a finished segment as they were written, or nothing if all were trimmed.
  /// Like a file, it keeps its trimmed records until then.
  std::optional<std::string> finished_segment(core::Life life, std::uint64_t file) const;

  ports::Task<core::Result<core::WalPlace>> claim(core::ClusterIdentity cluster,
                                                  core::StoreId fresh, bool may_be_new) override;
  ports::Task<core::Result<std::unique_ptr<ports::Wal>>> create(ports::WalOrigin origin) override;
  ports::Task<core::Result<std::vector<core::Life>>> lives(core::NodeId node) override;
  ports::Task<core::Result<std::optional<ports::WalOrigin>>> origin(core::Life life) override;
  ports::Task<core::Result<void>> take_over(core::Life ended) override;
  ports::Task<core::Result<std::vector<ports::WalRecord>>> replay(core::Life ended,
                                                                  std::uint64_t from,
                                                                  std::size_t max_bytes) override;
  ports::Task<core::Result<std::uint64_t>> trimmed_records(core::Life life) override;
  ports::Task<core::Result<std::vector<core::Bytes>>> read(
      core::Life life, std::vector<ports::WalLocation> locations) override;
  ports::Task<core::Result<void>> remove(core::Life ended) override;

  /// Flips one bit of a record that is there; replay reports the damage until it is flipped again.
  void flip(core::Life life, std::uint64_t sequence, std::uint64_t position);

  struct Place {
    core::Life life;
    std::uint64_t sequence = 0;
    std::uint64_t size = 0;
    bool operator==(const Place&) const = default;
  };
  /// All records that are there.
  std::vector<Place> places() const;

  /// Puts a whole record at the end of a log, whoever wrote it. For tests.
  void forge(core::Life life, core::Bytes payload);

  /// Loses up to `count` of the newest records without a trace.
  void lose_newest(core::Life life, std::size_t count);
  /// Loses one whole WAL.
  void lose(core::Life life) { logs_.erase(life); }

  /// As if the place had been emptied, marker and all.
  void lose_everything();

  /// Records of `life` that are durable and not trimmed. For checkers.
  std::size_t count(core::Life life) const;

 private:
  friend class SimWal;

  struct Record {
    std::uint64_t sequence = 0;
    std::uint64_t position = 0;  // Of its first byte, in its segment.
    core::Bytes payload;
    bool is_damaged = false;
    std::uint64_t file = 0;
  };
  struct Log {
    ports::WalOrigin origin;
    std::vector<Record> records;
    std::map<std::uint64_t, std::string> segments;  // By file. Empty if `segment_bytes` is 0.
    std::uint64_t next_sequence = 0;
    std::uint64_t next_position = 0;
    std::uint64_t file = 0;
    bool is_open = false;  // Created and not removed.
    bool is_sealed = false;
  };

  ports::WalRecord store_record(Log& log, const core::Bytes& payload) const;
  static std::optional<core::Bytes> bytes_at(const Log& log, const ports::WalLocation& location);
  ports::Task<void> latency();
  core::Time draw_latency();

  SimWorld& world_;
  WalFaults faults_;
  std::optional<core::Marker> marker_;
  std::map<core::Life, Log> logs_;
};

}  // namespace sim
