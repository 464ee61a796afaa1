#include "containers/adapters/docker/docker_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "containers/adapters/docker/docker_json.h"
#include "containers/adapters/docker/docker_request.h"
#include "containers/ports/container_engine.h"

namespace adapters {

using core::Errc;
using core::fail;
using core::HttpMethod;
using core::Result;
using docker::error_of;
using ports::Task;

namespace {

// The requests that we use mean the same in all these versions. Docker refuses both versions that
// are too old and versions that are too new.
constexpr int kOldestMinor = 41;
constexpr int kNewestMinor = 44;

bool is_done(unsigned status) {
  return (status >= 200 && status < 300) || status == 304;
}

}  // namespace

Task<Result<std::string>> DockerApi::version() {
  if (!version_.empty()) co_return version_;
  DockerCall call(executor_, path_);
  CO_TRY_VOID(co_await call.begin(HttpMethod::get, "/_ping", std::string(), ports::kLookLimit));
  CO_TRY(const DockerAnswer answer, co_await call.finish());
  const std::string_view newest = answer.fields.find("Api-Version").value_or("");
  int minor = kOldestMinor;
  if (newest.starts_with("1.")) {
    std::from_chars(newest.data() + 2, newest.data() + newest.size(), minor);
  }
  if (minor < kOldestMinor) {
    co_return fail(
        Errc::invalid,
        fmt::format("Docker at {} supports API version {}, but 1.{} or later is required", path_,
                    newest, kOldestMinor));
  }
  server_ = answer.fields.find("Server").value_or("");
  version_ = fmt::format("/v1.{}", std::min(minor, kNewestMinor));
  co_return version_;
}

Task<Result<DockerAnswer>> DockerApi::ask(HttpMethod method, std::string target, std::string body,
                                          core::Time limit) {
  CO_TRY(const std::string prefix, co_await version());
  co_return co_await ask_in(prefix, method, std::move(target), std::move(body), limit);
}

Task<Result<DockerAnswer>> DockerApi::ask_in(std::string prefix, HttpMethod method,
                                             std::string target, std::string body,
                                             core::Time limit) {
  DockerCall call(executor_, path_);
  const auto begun = co_await call.begin(method, prefix + target, std::move(body), limit);
  if (!begun) {
    if (begun.error().code == Errc::unavailable) version_.clear();  // The next one may be another.
    co_return std::unexpected(begun.error());
  }
  co_return co_await call.finish();
}

Task<Result<void>> DockerApi::tell(HttpMethod method, std::string target, std::string body,
                                   unsigned also_fine, core::Time limit) {
  CO_TRY(const DockerAnswer answer,
         co_await ask(method, std::move(target), std::move(body), limit));
  if (is_done(answer.status) || answer.status == also_fine) co_return Result<void>();
  co_return std::unexpected(error_of(answer));
}

Task<Result<std::string>> DockerApi::get(std::string target) {
  CO_TRY(DockerAnswer answer,
         co_await ask(HttpMethod::get, std::move(target), std::string(), ports::kLookLimit));
  if (answer.status != 200) co_return std::unexpected(error_of(answer));
  co_return std::move(answer.body);
}

Task<Result<bool>> DockerApi::exists(std::string target) {
  const auto body = co_await get(std::move(target));
  if (body || body.error().code == Errc::not_found) co_return body.has_value();
  co_return std::unexpected(body.error());
}

}  // namespace adapters
