#pragma once

#include "base/http/http_message.h"
#include "base/ports/http.h"
#include "base/web/page_files.h"

namespace app {

/// The web page before the API that it talks to (docs/internals/web-ui.md): whatever is no file of
/// the page goes there.
class PageHandler final : public ports::HttpHandler {
 public:
  explicit PageHandler(ports::HttpHandler& api) : api_(api) {}

  ports::Task<void> handle(ports::HttpExchange& exchange) override;
  ports::Task<bool> refuse(ports::HttpExchange& exchange) override { return api_.refuse(exchange); }

 private:
  ports::HttpHandler& api_;
};

/// The file as the client can take it; 304 if it has it already.
core::HttpResponse page_answer(const PageFile& file, const core::HttpFields& fields);

}  // namespace app
