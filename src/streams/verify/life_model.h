#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "streams/verify/history.h"
#include "streams/verify/judge.h"

namespace app::verify {

/// What a server that keeps its promises has of one stream.
struct StreamModel {
  struct Record {
    std::uint32_t number = 0;
    std::string end{};  // The offset behind it; empty: nobody was told.
    auto operator<=>(const Record&) const = default;
  };
  struct Producer {
    std::uint64_t epoch = 0;
    std::uint64_t next = 0;
    auto operator<=>(const Producer&) const = default;
  };
  bool exists = false;
  bool closed = false;
  std::size_t start = 0;   // Records before this one were trimmed.
  std::size_t forked = 0;  // So many came from the source.
  std::vector<Record> records;
  std::set<std::uint32_t> beyond_fork;  // Records that the source had behind the fork point.
  std::map<std::string, Producer> producers;
  auto operator<=>(const StreamModel&) const = default;

  /// How many records lie before `offset`. None: nobody was told of that offset.
  std::optional<std::size_t> place_of(const std::string& offset) const;
  /// Empty: nobody was told.
  std::string tail() const { return records.empty() ? "" : records.back().end; }
};

struct Mismatch {
  Fault fault = Fault::lost;
  std::string what{};
  std::optional<std::uint32_t> missing{};  // lost: this record. Stale instead if it shows up later.
  std::optional<std::uint32_t> stranger{};  // phantom: this one. Undead instead if it was deleted.
};

/// What a server that keeps its promises has of all streams of one keeper. Nothing stays of a
/// stream that was deleted: pasts that differ only in that must compare equal, or they multiply.
class LifeModel {
 public:
  /// Carries `call` out, so that `reply` is what comes of it. Without a reply, or with one that
  /// leaves it open: as it goes when it is carried out. A mismatch says why that cannot be the
  /// reply; the model is then unchanged.
  std::optional<Mismatch> step(const Call& call, const std::optional<Reply>& reply);

  auto operator<=>(const LifeModel&) const = default;

 private:
  using Verdict = std::optional<Mismatch>;
  Verdict create(const Call& call, const Reply* reply);
  Verdict append(const Call& call, const Reply* reply);
  Verdict close(const Call& call, const Reply* reply);
  Verdict trim(const Call& call, const Reply* reply);
  Verdict remove(const Call& call, const Reply* reply);
  Verdict read(const Call& call, const Reply& reply) const;
  Verdict head(const Call& call, const Reply& reply) const;

  Verdict judge_records(const Call& call, const Reply& reply, const StreamModel& stream,
                        std::size_t from) const;
  Mismatch explain_stranger(const std::string& name, const StreamModel& stream,
                            std::uint32_t number) const;

  std::map<std::string, StreamModel> streams_;
};

}  // namespace app::verify
