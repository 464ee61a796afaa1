#include "streams/node/stream_tokens.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <utility>

#include "streams/model/features.h"

namespace drivers {

/// A token never changes: it is made with its settings, and loses them when it is taken back. So
/// nothing has happened to any as long as the same streams have settings.
void StreamTokens::update(const stream::ViewPtr& view) {
  if (view->topics == seen_) return;
  seen_ = view->topics;
  permit::Tokens tokens;
  for (const auto& [id, nothing] : view->topics) {
    const stream::StreamRow& row = *view->find(id);
    if (row.deleted || !row.name.starts_with(kTokenStreams)) continue;
    auto token = permit::parse_token(row.name.substr(kTokenStreams.size()), *row.topic);
    if (token) {
      tokens.emplace(token->name, std::move(*token));
    } else {
      spdlog::error("access: ignoring an invalid stored access token: {}", token.error().context);
    }
  }
  book_.replace(std::move(tokens));
}

ports::Task<core::Result<void>> StreamTokenKeeper::add(permit::Token token) {
  if (token.name == kFirstToken) {
    co_return core::fail(core::Errc::conflict,
                         fmt::format("the name '{}' is reserved for the access token from "
                                     "--bootstrap-token-file; choose another name",
                                     kFirstToken));
  }
  const stream::ViewPtr view = engine_.view();
  CO_TRY_VOID(view->nodes.cluster.require(stream::feature::kAccessTokens));
  if (permit::is_limited(token)) {
    CO_TRY_VOID(view->nodes.cluster.require(stream::feature::kLimitedTokens));
  }
  std::string name = std::string(kTokenStreams) + token.name;
  if (const stream::StreamRow* row = view->find(name)) {
    if (row->topic) {
      co_return core::fail(
          core::Errc::conflict,
          fmt::format("access token '{}' already exists; revoke it first or choose another name",
                      token.name));
    }
    // What is left of one that was taken back while its stream's owner was away.
    std::string left = name;
    CO_TRY_VOID(co_await engine_.admin().remove_anywhere(std::move(left)));
  }
  co_return co_await engine_.admin().create_anywhere(std::move(name), permit::fields_of(token));
}

ports::Task<core::Result<void>> StreamTokenKeeper::remove(std::string name) {
  const std::string kept = std::string(kTokenStreams) + name;
  const stream::ViewPtr view = engine_.view();
  const core::StreamId* id = view->names.find(kept);
  const stream::StreamRow* row = id == nullptr ? nullptr : view->find(*id);
  if (row == nullptr || !row->topic) {
    co_return core::fail(core::Errc::not_found,
                         fmt::format("access token '{}' does not exist", name));
  }
  // Any node may say this, at once; the stream is its owner's to delete, who may be away.
  const core::StreamId kept_in = *id;
  stream::TopicSettings had = *row->topic;
  stream::TopicSettings none;
  CO_TRY_VOID(co_await engine_.admin().configure_topic(kept_in, std::move(had), std::move(none)));
  (void)co_await engine_.admin().remove_anywhere(kept);
  co_return core::Result<void>{};
}

}  // namespace drivers
