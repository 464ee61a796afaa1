#include "streams/engine/audit/store_check.h"

#include "streams/engine/audit/store_scan.h"
#include "streams/ports/generation.h"
#include "streams/ports/store_claim.h"

namespace drivers {

ports::Task<core::Result<std::vector<stream::DataObject>>> check_object_names(
    Proposer& proposer, ports::ObjectStore& store, core::StoreId fresh, bool may_be_new) {
  const core::ClusterIdentity cluster = proposer.view()->nodes.cluster.identity;
  const ports::StoreClaim claim{core::StoreKind::objects, cluster, fresh, may_be_new};
  CO_TRY_VOID(co_await ports::claim_store(store, claim));
  const std::uint64_t generation = proposer.view()->archive.generation;
  CO_TRY_VOID(co_await ports::check_generation(store, cluster, generation));
  // An ID is reserved before its object exists, so the view must be newer than the listing.
  CO_TRY(const auto objects, co_await store.list(stream::data_prefix(cluster)));
  CO_TRY_VOID(co_await proposer.sync());
  const stream::ViewPtr view = proposer.view();
  std::vector<stream::RollbackEvidence> evidence;
  std::vector<stream::DataObject> orphans;
  for (const ports::ObjectInfo& info : objects) {
    const auto object = stream::data_object_of(cluster, info.name);
    if (!object) continue;
    if (auto ahead = stream::check_object_name(*view, *object)) evidence.push_back(*ahead);
    if (stream::is_orphan(*view, *object)) orphans.push_back(*object);
  }
  if (evidence.empty()) co_return orphans;
  co_return std::unexpected(stream::rollback_error(view->applied, evidence));
}

ports::Task<core::Result<std::vector<stream::DataObject>>> check_objects(Proposer& proposer,
                                                                         ports::ObjectStore& store,
                                                                         core::StoreId fresh,
                                                                         bool may_be_new) {
  CO_TRY(auto orphans, co_await check_object_names(proposer, store, fresh, may_be_new));
  stream::RollbackAudit audit;
  CO_TRY_VOID(co_await scan_archive(audit, proposer.view(), proposer.log(), store));
  const auto evidence = audit.evidence(*proposer.view());
  if (evidence.empty()) co_return orphans;
  co_return std::unexpected(stream::rollback_error(proposer.view()->applied, evidence));
}

}  // namespace drivers
