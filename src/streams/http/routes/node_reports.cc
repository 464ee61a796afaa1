#include "streams/http/routes/node_reports.h"

#include <fmt/format.h>

#include <optional>

#include "base/core/encoding/number.h"
#include "streams/engine/engine.h"
#include "streams/http/cleaner/compaction_status.h"
#include "streams/http/routes/admin_sections.h"
#include "streams/kafka/groups/group_coordinator.h"
#include "streams/model/balance/node_status.h"
#include "streams/protocol/http/answer.h"

namespace drivers {
namespace {

/// Limits the size of a report. `is_all` is false in a truncated one.
constexpr std::size_t kMaxReportedOffsets = 10'000;

core::HttpResponse report_response(const JsonResult& result) {
  if (result) return durable::answer_json(200, *result);
  const http::ErrorStatus mapped = http::status_of(result.error().code, kAdminErrors);
  return durable::answer_json(
      mapped.status, core::json_of(http::Error{std::string(mapped.code), result.error().context}));
}

/// Returns an error or a redirect to `target`, unless `id` is the ID of this node.
std::optional<core::HttpResponse> unless_local(const Engine& engine, const std::string& id,
                                               std::string_view target) {
  const auto number = core::parse_number<std::uint32_t>(id);
  if (!number) {
    return report_response(core::fail(core::Errc::invalid,
                                      fmt::format("invalid node ID '{}': expected a number", id)));
  }
  const core::NodeId node{*number};
  if (node == engine.life().node) return std::nullopt;
  const stream::ViewPtr view = engine.view();
  if (!stream::is_member(*view, node)) {
    return report_response(
        core::fail(core::Errc::not_found, fmt::format("there is no node {}", *number)));
  }
  return durable::answer_elsewhere(view->nodes.find(node)->address, target);
}

}  // namespace

ports::Task<core::HttpResponse> group_report(Engine& engine, GroupCoordinator& groups,
                                             std::string query) {
  const auto parsed = http::Query::parse(query);
  if (const std::string id = parsed ? parsed->first("node") : "?"; !id.empty()) {
    if (auto response = unless_local(engine, id, kGroupReportPath)) co_return std::move(*response);
  }
  auto standings = co_await groups.admin.standings(kMaxReportedOffsets);
  if (!standings) {
    co_return report_response(core::fail(core::Errc::unavailable, standings.error().context));
  }
  std::size_t offsets = 0;
  for (const admin::ConsumerGroup& group : *standings) offsets += group.positions.size();
  const admin::ConsumerGroupList list{.groups = std::move(*standings),
                                      .is_all = offsets < kMaxReportedOffsets};
  co_return report_response(core::json_of(list));
}

ports::Task<core::HttpResponse> compaction_report(Engine& engine, std::string query) {
  const auto parsed = http::Query::parse(query);
  if (!parsed) co_return report_response(core::fail(core::Errc::invalid, parsed.error().text));
  // The redirect keeps `node`. Otherwise a misconfigured address would report on the wrong node.
  const std::string target = fmt::format("{}?{}", kCompactionReportPath, query);
  if (auto response = unless_local(engine, parsed->first("node"), target)) {
    co_return std::move(*response);
  }
  std::string topic = parsed->first("topic");
  const auto status = co_await owner_compaction_status(engine, std::move(topic));
  co_return report_response(response_json(status));
}

}  // namespace drivers
