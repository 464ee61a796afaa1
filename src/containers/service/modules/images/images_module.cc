#include "containers/service/modules/images/images_module.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/core/encoding/base64.h"
#include "containers/model/images/sent_image.h"

namespace drivers {

using core::Errc;
using core::Result;
using ports::Task;

namespace {

constexpr core::Time kImageUpkeepInterval = std::chrono::seconds(10);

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

Result<Task<Result<api::ImageChunkStored>>> write_image_chunk(ApiCall& call,
                                                              api::ImageChunk chunk) {
  auto bytes = core::decode_base64(chunk.base64);
  if (!bytes) return core::fail(Errc::invalid, "'base64' must be a string in padded Base64");
  return call.options.modules.images->uploads().write(call.name, chunk.offset, std::move(*bytes));
}

}  // namespace drivers
