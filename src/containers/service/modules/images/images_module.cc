#include "containers/service/modules/images/images_module.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/core/encoding/base64.h"
#include "containers/model/images/sent_image.h"
#include "containers/service/api/asked.h"

namespace drivers {

using core::Errc;
using core::Result;
using ports::Task;

namespace {

constexpr core::Time kImageUpkeepInterval = std::chrono::seconds(10);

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

}  // namespace

ImagesModule::ImagesModule(ModuleContext context, ImagePorts image_ports,
                           container::CleanupPolicy policy)
    : context_(std::move(context)),
      ports_(std::move(image_ports)),
      ledger_(context_, *ports_.images, *ports_.record),
      cleaner_(context_, *ports_.images, ledger_, policy),
      disks_(context_, *ports_.images),
      exchange_(context_, *ports_.archives, ledger_),
      uploads_(context_, *ports_.archives, exchange_),
      logins_(context_, *ports_.registries) {}

Task<Result<void>> ImagesModule::pull(std::string image, bool always) {
  const std::string id = container::sent_image_id(image);
  if (!always || !id.empty()) {
    CO_TRY(const bool is_present, co_await ledger_.use(image));
    if (is_present) co_return Result<void>();
  }
  if (!id.empty()) {
    // `docker image prune -a` removes this name from an image in use that has a second name.
    const ImageLedger::Download rename = [this, id, image] {
      return ports_.images->tag(id, image);
    };
    const auto renamed = co_await ledger_.add(image, rename);
    if (renamed) co_return renamed;
    co_return co_await exchange_.fetch(id);
  }
  const ImageLedger::Download download = [this, image] {
    return context_.engine.pull(image, true);
  };
  co_return co_await ledger_.add(image, download);
}

Task<void> ImagesModule::run() {
  ports::Timers& timers = context_.timers;
  for (core::Time cleaned_at = timers.now();;) {
    co_await disks_.check();
    co_await timers.sleep_until(timers.now() + std::min(kImageUpkeepInterval, cleaner_.interval()));
    exchange_.expire();
    uploads_.expire();
    if (timers.now() < cleaned_at + cleaner_.interval()) continue;
    co_await cleaner_.clean();
    cleaned_at = timers.now();
  }
}

Result<ApiTask> log_in_to_registry(ApiCall& call) {
  TRY(const ApiJson body, body_object(call.exchange.request().body));
  return call.options.modules.images->logins().login(call.name, body);
}

Result<ApiTask> log_out_of_registry(ApiCall& call) {
  TRY(const ApiJson body, body_object(call.exchange.request().body));
  TRY_VOID(check_names(body, {}));
  return call.options.modules.images->logins().logout(call.name);
}

Result<ApiTask> begin_image_upload(ApiCall& call) {
  TRY(const ApiJson body, body_object(call.exchange.request().body));
  TRY_VOID(check_names(body, {"size"}));
  TRY(const std::uint64_t size, byte_count_in(body, "size"));
  return call.options.modules.images->uploads().begin(call.name, size);
}

Result<ApiTask> write_image_chunk(ApiCall& call) {
  TRY(const ApiJson body, body_object(call.exchange.request().body));
  TRY_VOID(check_names(body, {"offset", "base64"}));
  TRY(const std::uint64_t offset, byte_count_in(body, "offset"));
  TRY(std::string chunk, chunk_in(body));
  return call.options.modules.images->uploads().write(call.name, offset, std::move(chunk));
}

Result<ApiTask> distribute_image(ApiCall& call) {
  TRY(const ApiJson body, body_object(call.exchange.request().body));
  TRY_VOID(check_names(body, {"upload"}));
  TRY(const auto upload, text_in(body, "upload"));
  return call.options.modules.images->uploads().distribute(call.name, upload.value_or(""));
}

}  // namespace drivers
