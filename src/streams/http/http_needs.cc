#include "streams/http/http_needs.h"

#include <utility>

#include "base/http/target.h"
#include "streams/http/cleaner/compaction_handler.h"
#include "streams/http/loss/abandon_handler.h"
#include "streams/kafka/groups/group_handler.h"
#include "streams/protocol/http/answer.h"
#include "streams/protocol/http/append.h"
#include "streams/protocol/http/list.h"

namespace drivers {
namespace {

using core::HttpMethod;
using permit::Need;
using permit::Right;

/// What is no stream is for who may see all: it is refused there, with the reason.
const Need kEverything{Right::see, ""};

/// A fork shows what its source has.
std::vector<Need> creation_needs(std::string name, const core::HttpRequest& request,
                                 const durable::StreamRoots& roots) {
  std::vector<Need> needs{{Right::manage, std::move(name)}};
  if (const auto from = request.fields.find(durable::kForkedFrom)) {
    auto source = roots.parse_stream_name(http::split_target(*from).path);
    needs.push_back(source ? Need{Right::read, std::move(*source)} : kEverything);
  }
  return needs;
}

bool is_trim(const core::HttpRequest& request, std::string_view query) {
  const auto before = durable::parse_trim(query, request);
  return !before || before->has_value();
}

}  // namespace

std::vector<Need> stream_needs(const core::HttpRequest& request,
                               const durable::StreamRoots& roots) {
  if (request.method == HttpMethod::options) return {};
  const http::Target target = http::split_target(request.target);
  if (target.path == GroupHandler::kPath || target.path == CompactionOwnerHandler::kPath) {
    return {{Right::view}};
  }
  if (roots.is_root(target.path)) {
    const auto wanted = durable::parse_list(target.query);
    return {wanted ? Need{Right::see, wanted->prefix} : kEverything};
  }
  auto name = roots.parse_stream_name(target.path);
  if (!name) return {kEverything};
  switch (request.method) {
    case HttpMethod::get: return {{Right::read, std::move(*name)}};
    case HttpMethod::head: return {{Right::see, std::move(*name)}};
    case HttpMethod::post:
      return {{is_trim(request, target.query) ? Right::manage : Right::append, std::move(*name)}};
    case HttpMethod::put: return creation_needs(std::move(*name), request, roots);
    default: return {{Right::manage, std::move(*name)}};
  }
}

std::vector<Need> admin_needs(const core::HttpRequest& request, const durable::StreamRoots& roots) {
  const std::string_view path = http::split_target(request.target).path;
  if (path.starts_with(durable::kStreamRoot)) return stream_needs(request, roots);
  // For supervisors and load balancers, which have no tokens.
  if (path == "/health" || path == "/ready" || request.method == HttpMethod::options) return {};
  if (path.starts_with(kAdminTokens) || is_backup_session_path(path)) return {{Right::admin}};
  if (path == AbandonHandler::kPath) return {{Right::admin}};
  const bool is_read = request.method == HttpMethod::get || request.method == HttpMethod::head;
  return {{is_read ? Right::view : Right::operate}};
}

}  // namespace drivers
