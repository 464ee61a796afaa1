#include "streams/adapters/s3/probe_bucket.h"

#include <fmt/format.h>

#include <string>
#include <vector>

#include "streams/adapters/store_probe.h"

namespace adapters {
namespace {

constexpr const char* kFolder = "probe/";
// A store that rejects the condition would otherwise delay every start by the full retry time.
constexpr core::Time kMultipartProbeTime = std::chrono::seconds(1);

ports::Task<core::Result<void>> create_and_delete(S3Store& store, std::string prefix,
                                                  std::vector<std::string> names) {
  const std::vector<core::Bytes> content{core::Bytes(std::string("probe"))};
  for (const std::string& name : names) CO_TRY_VOID(co_await store.put_if_absent(name, content));
  CO_TRY_VOID(co_await store.remove_all(names));
  CO_TRY(const auto left, co_await store.list(prefix));
  if (left.empty()) co_return core::Result<void>();
  co_return core::fail(core::Errc::invalid,
                       fmt::format("object {} is still listed after its deletion", left[0].name));
}

}  // namespace

std::string BucketSupport::fallback_notice() const {
  return fmt::format(
      "the bucket failed the test of conditional multipart uploads, so each object is sent in one "
      "PUT and may have at most {} GiB. The test's result: {}",
      s3::kMaxWholePutBytes >> 30, multipart_problem);
}

ports::Task<core::Result<BucketSupport>> probe_bucket(s3::Place place, s3::AwsSettings settings,
                                                      ports::Timers& timers, core::Random random) {
  const s3::Options usual;
  S3Store whole(place, settings, timers, core::Random(random.next()), usual);
  CO_TRY_VOID(co_await whole.check_bucket());
  CO_TRY_VOID(co_await probe_store(whole, timers, random, usual.backoff, kFolder));
  s3::Options always_in_parts;
  always_in_parts.most_in_one = 0;
  S3Store in_parts(place, settings, timers, core::Random(random.next()), always_in_parts);
  core::BackoffOptions briefly = usual.backoff;
  briefly.give_up_after = kMultipartProbeTime;
  const auto probed = co_await probe_store(in_parts, timers, random, briefly, kFolder);
  BucketSupport support;
  if (probed) co_return support;
  // An outage that began during the probe is an error, not a missing feature.
  CO_TRY_VOID(co_await probe_store(whole, timers, random, usual.backoff, kFolder));
  support.multipart_problem = probed.error().problem();
  co_return support;
}

ports::Task<core::Result<void>> probe_batch_delete(S3Store& store, core::Random& random) {
  const std::string prefix = fmt::format("{}{:016x}-", kFolder, random.next());
  const std::vector<std::string> names{prefix + "1", prefix + "2"};
  const auto probed = co_await create_and_delete(store, prefix, names);
  if (probed) co_return probed;
  for (const std::string& name : names) (void)co_await store.remove(name);
  co_return probed;
}

}  // namespace adapters
