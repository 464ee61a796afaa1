#pragma once

#include <string>
#include <utility>
#include <vector>

#include "base/drivers/http/headers_handler.h"
#include "base/http/http_message.h"
#include "base/ports/http.h"

namespace drivers {

/// What the admin listener of a stream node answers: its administration, and the streams, so that
/// the web page needs no other address than the one that it came from (docs/internals/web-ui.md). A
/// web page from elsewhere gets nothing here (rule Q20) but whether the node lives, unless the
/// operator lets it read administration. What a stream holds is shown as if it came from elsewhere,
/// too: it may be a page, and that of anybody who may append.
class OperatorHandler final : public ports::HttpHandler {
 public:
  struct Options {
    bool is_loopback = false;            // The listener is reached from this machine alone.
    std::vector<std::string> readers{};  // Origins, such as https://dash.example; `*`: any.
  };

  /// `streams` must not redirect: browsers are told to go nowhere else.
  OperatorHandler(ports::HttpHandler& admin, ports::HttpHandler& streams, Options options)
      : admin_(admin),
        streams_(streams, "Content-Security-Policy: sandbox\r\n"),
        options_(std::move(options)) {}

  ports::Task<void> handle(ports::HttpExchange& exchange) override;
  ports::Task<bool> refuse(ports::HttpExchange& exchange) override;

 private:
  /// Empty: it is not.
  std::string why_refused(const core::HttpRequest& request) const;
  bool is_reader(const core::HttpRequest& request) const;

  ports::HttpHandler& admin_;
  HeadersHandler streams_;
  const Options options_;
};

}  // namespace drivers
