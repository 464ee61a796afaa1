#include "containers/service/modules/https/https_module.h"

#include <fmt/format.h>

#include <utility>

#include "base/ports/concurrency.h"
#include "containers/model/health/problem_kinds.h"
#include "containers/service/api/names.h"
#include "containers/service/modules/https/address_keeper.h"

namespace drivers {

HttpsModule::HttpsModule(ModuleContext context, ports::asio::any_io_executor worker,
                         NetworkKeeper& network, HttpsPorts ports)
    : context_(std::move(context)),
      ports_(ports),
      proxy_(context_, std::move(worker), network, ports_.codec, ports_.proxy),
      certificates_(context_, proxy_, ports_.codec, ports_.acme) {}

ports::Task<void> HttpsModule::run() {
  return ports::both_of(ports::both_of(proxy_.run(), certificates_.run()),
                        keep_address(context_, ports_.address));
}

cluster::Problems HttpsModule::find_problems() {
  cluster::Problems found = proxy_.problems();
  if (certificates_.obstacle().empty()) return found;
  const std::string node = node_name(*context_.service.view(), context_.service.status().self);
  add(found, container::problem::kAcmeClient, node,
      fmt::format("node {} cannot order certificates as the leader: {}", node,
                  certificates_.obstacle()));
  return found;
}

}  // namespace drivers
