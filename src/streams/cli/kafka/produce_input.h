#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"

namespace app {

struct ProduceOptions {
  bool has_keys = false;        // Lines are `key<TAB>value`.
  std::int32_t partitions = 1;  // Of the topic.
  std::int32_t partition = -1;  // All go there; -1: by key, or in turn.
};

/// Lines for one partition.
struct ProduceBatch {
  struct Record {
    std::string key;  // Only with has_keys.
    std::string value;
    bool operator==(const Record&) const = default;
  };
  std::int32_t partition = 0;
  std::vector<Record> records;
  bool operator==(const ProduceBatch&) const = default;
};

/// Makes batches of lines: those at hand for one partition travel together, up to kBatchBytes.
class ProduceInput {
 public:
  static constexpr std::size_t kBatchBytes = std::size_t{512} << 10;

  explicit ProduceInput(const ProduceOptions& options) : options_(options) {}

  /// The batches that are complete with this piece of input: all whole lines are in them.
  std::vector<ProduceBatch> feed(std::string_view piece);

  /// The input is over: a last line may lack its newline.
  std::vector<ProduceBatch> finish();

  /// invalid: a line had no key; nothing from it on was handed out.
  core::Result<void> error() const;

 private:
  void take_line(std::string_view line, std::vector<ProduceBatch>& batches);
  std::int32_t place(const std::string& key) const;

  ProduceOptions options_;
  std::string rest_;
  std::int32_t turn_ = 0;
  std::uint64_t line_ = 0;
  std::string why_;
};

}  // namespace app
