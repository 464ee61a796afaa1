#pragma once

#include <string>
#include <vector>

#include "base/cli/client/stream_client.h"
#include "base/core/backoff.h"
#include "base/core/random.h"
#include "streams/cli/verify/run.h"

namespace app::verify {

/// Leads two streams through their lives: `a` is made, appended to, trimmed, closed, deleted and
/// made again; `b` is a fork of it now and then. Old appends are repeated much later. One write at
/// a time, and beside it one read at a time; both are written down in the ledger's history.
class Keeper {
 public:
  Keeper(ports::asio::any_io_executor executor, Run& run, std::uint32_t life);

  /// Until the run's writing ends, or it gives up.
  ports::Task<void> write_all();
  ports::Task<void> read_all();

  /// What both streams are at last.
  ports::Task<void> read_finally();

 private:
  /// A stream as this keeper made it.
  struct Kept {
    bool exists = false;
    bool closed = false;
    std::uint64_t epoch = 0;
    std::uint64_t next = 0;
    std::size_t trimmed = 0;           // Of `offsets`: those before are below the trim.
    std::vector<std::string> offsets;  // Where appends ended, as far as it was told.
    std::vector<Call> appends;         // Of producers, to be repeated.
  };

  Call next_write();
  Call next_read();
  Call next_append(const std::string& name, Kept& kept);
  Call plain_append(const std::string& name);
  Call creation();
  Call fork();
  void learn(const Call& call, const Reply& reply);
  const std::string& some_offset(const Kept& kept);

  ports::Task<Reply> carry_out(StreamClient& client, Call call);
  ports::Task<core::Result<adapters::HttpAnswer>> send(StreamClient& client, const Call& call);
  Reply reply_of(const Call& call, const adapters::HttpAnswer& answer) const;
  std::string stream_name(const std::string& stream) const;

  Run& run_;
  std::uint32_t life_;
  StreamClient writing_;
  StreamClient reading_;
  core::Random random_;
  Kept a_;
  Kept b_;
  std::uint32_t records_ = 0;
};

}  // namespace app::verify
