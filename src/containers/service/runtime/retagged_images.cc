#include "containers/service/runtime/retagged_images.h"

#include <set>

#include "containers/model/reconcile/labels.h"
#include "containers/model/spec/parts.h"

namespace drivers {

ports::Task<core::Result<container::Words>> find_retagged_services(ports::ContainerEngine& engine,
                                                                   container::StatePtr view,
                                                                   std::string stack) {
  CO_TRY(const auto containers,
         co_await engine.list(container::kClusterLabel, core::text_of(view->cluster.identity)));
  container::Texts ids;  // By image name; empty: the name refers to no image.
  std::set<std::string> services;
  for (const ports::ContainerSeen& seen : containers) {
    const container::Run run = container::from_labels(seen.labels).run;
    const auto row = view->instances.find(run.instance);
    if (run.instance.stack != stack || row == view->instances.end()) continue;
    if (row->second.epoch != run.epoch || row->second.is_outdated) continue;
    const container::ServiceSpec& service = *find_spec(*view, run.instance);
    if (is_pinned_image(service)) continue;
    if (!ids.contains(service.image)) {
      const auto image = co_await engine.inspect_image(service.image);
      if (!image && image.error().code != core::Errc::not_found)
        co_return std::unexpected(image.error());
      ids[service.image] = image ? image->id : "";
    }
    const std::string& id = ids.at(service.image);
    if (!id.empty() && id != seen.image_id) services.insert(service.name);
  }
  co_return container::Words(services.begin(), services.end());
}

}  // namespace drivers
