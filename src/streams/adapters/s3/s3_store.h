#pragma once

#include <memory>
#include <string>
#include <vector>

#include "streams/adapters/s3/client.h"
#include "streams/ports/object_store.h"

namespace adapters {

/// Objects in a bucket of S3 or of what speaks its protocol. docs/internals/s3.md says what it asks
/// of it.
///
/// A creation carries `If-None-Match: *` and a token of its own as metadata. Whenever the store
/// says that the object exists, its token tells whether that was this very call, whose answer was
/// lost. What cannot be told is `unknown`: the bytes may even arrive later, after a deletion too.
///
/// Used by one executor, and destroyed before it ends.
class S3Store final : public ports::ObjectStore {
 public:
  S3Store(s3::Place place, const s3::AwsSettings& settings, ports::Timers& timers,
          core::Random random, s3::Options options = {});
  ~S3Store() override;

  /// Whether the bucket is there and may be used. invalid: no, and why. unavailable: no telling.
  ports::Task<core::Result<void>> check_bucket();

  /// The time in the Date header of a response. None: the store sends no such header.
  ports::Task<core::Result<std::optional<core::WallMs>>> read_clock();

  /// What about this bucket an operator should know: versions that are kept, rules that remove
  /// objects. Lines for the log; empty where the store does not say.
  ports::Task<std::vector<std::string>> find_hazards();

  /// Aborts what uploads in parts died long ago left. Gives their number.
  ports::Task<core::Result<std::size_t>> abort_abandoned();

  ports::Task<core::Result<void>> put_if_absent(std::string name,
                                                std::vector<core::Bytes> parts) override;
  ports::Task<core::Result<core::Bytes>> get_range(std::string name, std::uint64_t position,
                                                   std::uint64_t length) override;
  ports::Task<core::Result<ports::ObjectInfo>> head(std::string name) override;
  ports::Task<core::Result<std::vector<ports::ObjectInfo>>> list(std::string prefix) override;
  ports::Task<core::Result<void>> remove(std::string name) override;
  ports::Task<core::Result<void>> remove_all(std::vector<std::string> names) override;

  const s3::Counters& counters() const { return client_.counters(); }

 private:
  std::string key_of(const std::string& name) const { return client_.place().prefix + name; }
  std::unexpected<core::Error> failure(const s3::Reply& reply, const std::string& key) const {
    return std::unexpected<core::Error>(client_.error_of(reply, key));
  }
  ports::Task<core::Result<s3::Reply>> put_whole(std::string key, s3::Fields headers,
                                                 std::vector<core::Bytes> parts);
  ports::Task<core::Result<void>> settle(std::string key, std::string token, s3::Reply reply);
  ports::Task<core::Result<s3::Reply>> head_key(std::string key);
  ports::Task<core::Result<void>> check_bucket_exists();
  ports::Task<core::Result<void>> remove_some(std::vector<std::string> keys);
  ports::Task<core::Result<void>> list_page(std::string prefix, std::string& token,
                                            std::vector<ports::ObjectInfo>& found);

  s3::Client client_;
};

}  // namespace adapters
