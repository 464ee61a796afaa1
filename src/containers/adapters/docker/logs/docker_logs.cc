#include "containers/adapters/docker/logs/docker_logs.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "containers/adapters/docker/docker_request.h"
#include "containers/adapters/docker/logs/log_decoder.h"
#include "containers/ports/container_engine.h"

namespace adapters {
namespace {

// For `since`, Docker reads the log file from its start before it sends anything.
constexpr core::Time kLogScanTimeout = std::chrono::seconds(60);
// A container may write nothing for any length of time.
constexpr core::Time kLogFollowTimeout = std::chrono::hours(24 * 365);
constexpr unsigned kNotImplemented = 501;

std::string log_target(const std::string& id, const ports::LogRange& range) {
  constexpr std::int64_t kSecond = 1'000'000'000;
  std::string target = fmt::format(
      "/containers/{}/logs?stdout=1&stderr=1&timestamps=1&follow={:d}&tail={}", docker::encoded(id),
      range.follows, range.tail ? std::to_string(*range.tail) : "all");
  if (range.since_ns > 0) {
    target += fmt::format("&since={}.{:09}", range.since_ns / kSecond, range.since_ns % kSecond);
  }
  return target;
}

core::Time log_read_timeout(const ports::LogRange& range) {
  if (range.follows) return kLogFollowTimeout;
  return range.since_ns > 0 ? kLogScanTimeout : ports::kLookLimit;
}

core::Error log_error(const DockerAnswer& answer) {
  if (answer.status == kNotImplemented) {
    return {
        core::Errc::invalid,
        "its logging driver does not support reading; set logging.driver to local or json-file"};
  }
  core::Error error = docker::error_of(answer);
  if (answer.status == 409) error.code = core::Errc::not_found;  // Dead, or being removed.
  return error;
}

class DockerOpenLog final : public ports::OpenLog {
 public:
  DockerOpenLog(const DockerApi& api, const ports::LogRange& range)
      : call_(api.executor(), api.socket_path()),
        timeout_(log_read_timeout(range)),
        decoder_(range.keeps_line_breaks) {}

  ports::Task<core::Result<void>> begin(std::string target) {
    CO_TRY(const unsigned status, co_await call_.begin(core::HttpMethod::get, std::move(target),
                                                       std::string(), ports::kLookLimit));
    if (status == 200) co_return core::Result<void>();
    CO_TRY(const DockerAnswer answer, co_await call_.finish());
    co_return std::unexpected(log_error(answer));
  }

  ports::Task<core::Result<DockerLogDecoder::Records>> read() override {
    while (!has_ended_) {
      CO_TRY(const std::string piece, co_await call_.read_some(timeout_));
      has_ended_ = piece.empty();
      CO_TRY(auto records, decoder_.feed(piece));
      if (!records.empty()) co_return records;
    }
    co_return decoder_.finish();
  }

 private:
  DockerCall call_;
  core::Time timeout_;
  DockerLogDecoder decoder_;
  bool has_ended_ = false;
};

}  // namespace

ports::Task<core::Result<std::unique_ptr<ports::OpenLog>>> open_docker_log(DockerApi& api,
                                                                           std::string id,
                                                                           ports::LogRange range) {
  CO_TRY(const std::string version, co_await api.version());
  auto log = std::make_unique<DockerOpenLog>(api, range);
  std::string target = version + log_target(id, range);
  CO_TRY_VOID(co_await log->begin(std::move(target)));
  co_return std::unique_ptr<ports::OpenLog>(std::move(log));
}

}  // namespace adapters
