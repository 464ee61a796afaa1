#include "containers/service/modules/images/images_module.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/core/encoding/base64.h"
#include "base/ports/concurrency.h"
#include "containers/model/images/sent_image.h"
#include "containers/service/api/asked.h"
#include "containers/service/api/responses.h"

namespace drivers {

using core::Errc;
using core::HttpMethod;
using core::Result;
using ports::Task;

namespace {

constexpr core::Time kArchiveExpiryInterval = std::chrono::seconds(10);

Result<std::uint64_t> byte_count_in(const ApiJson& body, const char* name) {
  const auto field = body.find(name);
  if (field != body.end() && field->is_number_unsigned()) return field->get<std::uint64_t>();
  return core::fail(Errc::invalid, fmt::format("'{}' must be a number of bytes", name));
}

Result<std::string> chunk_in(const ApiJson& body) {
  const auto field = body.find("base64");
  if (field != body.end() && field->is_string()) {
    if (auto bytes = core::decode_base64(field->get_ref<const std::string&>())) {
      return std::move(*bytes);
    }
  }
  return core::fail(Errc::invalid, "'base64' must be a string in padded Base64");
}

tl::unexpected<core::Error> no_image_route() {
  return core::fail(Errc::not_found, "the API does not support this method on this path");
}

}  // namespace

ImagesModule::ImagesModule(ModuleContext context, ImagePorts image_ports,
                           container::CleanupPolicy policy)
    : context_(std::move(context)),
      ports_(std::move(image_ports)),
      ledger_(context_, *ports_.images, *ports_.record),
      cleaner_(context_, *ports_.images, ledger_, policy),
      exchange_(context_, *ports_.archives, ledger_),
      uploads_(context_, *ports_.archives, exchange_),
      logins_(context_, *ports_.registries) {}

Task<Result<void>> ImagesModule::pull(std::string image, bool always) {
  const std::string id = container::sent_image_id(image);
  if (!always || !id.empty()) {
    CO_TRY(const bool is_present, co_await ledger_.use(image));
    if (is_present) co_return Result<void>();
  }
  if (!id.empty()) co_return co_await exchange_.fetch(id);
  const ImageLedger::Download download = [this, image] {
    return context_.engine.pull(image, true);
  };
  co_return co_await ledger_.add(image, download);
}

Task<void> ImagesModule::run() {
  ports::Timers& timers = context_.timers;
  for (core::Time cleaned_at = timers.now();;) {
    co_await timers.sleep_until(timers.now() +
                                std::min(kArchiveExpiryInterval, cleaner_.interval()));
    exchange_.expire();
    uploads_.expire();
    if (timers.now() < cleaned_at + cleaner_.interval()) continue;
    co_await cleaner_.clean();
    cleaned_at = timers.now();
  }
}

Task<bool> ImagesModule::handle(ports::HttpExchange& exchange, ApiPath path) {
  if (path.size() < 2 || path[0] != "v1" || (path[1] != "images" && path[1] != "registries")) {
    co_return false;
  }
  auto operation = route(exchange.request(), path);
  if (!operation) {
    exchange.respond(refused(operation.error()));
    co_return true;
  }
  auto json = co_await ports::run_on(context_.logic, std::move(*operation));
  exchange.respond(answered(std::move(json)));
  co_return true;
}

Result<ImagesModule::Operation> ImagesModule::route(const core::HttpRequest& request,
                                                    const ApiPath& path) {
  const HttpMethod method = request.method == HttpMethod::head ? HttpMethod::get : request.method;
  if (path[1] == "images") return route_image(method, path, request.body);
  if (path.size() == 2 && method == HttpMethod::get) return logins_.list();
  const bool is_login = method == HttpMethod::put;
  if (path.size() != 3 || (!is_login && method != HttpMethod::remove)) return no_image_route();
  TRY(ApiJson body, body_object(request.body));
  if (is_login) return logins_.login(path[2], std::move(body));
  TRY_VOID(check_names(body, {}));
  return logins_.logout(path[2]);
}

Result<ImagesModule::Operation> ImagesModule::route_image(HttpMethod method, const ApiPath& path,
                                                          const std::string& text) {
  if (path.size() == 3 && method == HttpMethod::get) return uploads_.describe(path[2]);
  if (path.size() != 4) return no_image_route();
  if (method == HttpMethod::put && path[2] == "uploads") {
    TRY(const ApiJson body, body_object(text));
    TRY_VOID(check_names(body, {"offset", "base64"}));
    TRY(const std::uint64_t offset, byte_count_in(body, "offset"));
    TRY(std::string chunk, chunk_in(body));
    return uploads_.write(path[3], offset, std::move(chunk));
  }
  if (method == HttpMethod::post && path[3] == "uploads") {
    TRY(const ApiJson body, body_object(text));
    TRY_VOID(check_names(body, {"size"}));
    TRY(const std::uint64_t size, byte_count_in(body, "size"));
    return uploads_.begin(path[2], size);
  }
  if (method != HttpMethod::post || path[3] != "distribute") return no_image_route();
  TRY(const ApiJson body, body_object(text));
  TRY_VOID(check_names(body, {"upload"}));
  TRY(const auto upload, text_in(body, "upload"));
  return uploads_.distribute(path[2], upload.value_or(""));
}

}  // namespace drivers
