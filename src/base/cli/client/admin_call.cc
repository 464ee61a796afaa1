#include "base/cli/client/admin_call.h"

#include <utility>

#include "base/cli/client/client_flags.h"
#include "base/cli/client/client_loop.h"
#include "base/cli/tell.h"

namespace app {
namespace {

class HttpAdminChannel final : public ports::AdminChannel {
 public:
  HttpAdminChannel(ports::asio::any_io_executor executor, Endpoints nodes,
                   adapters::HttpClientOptions options)
      : executor_(std::move(executor)), nodes_(std::move(nodes)), options_(std::move(options)) {}

  ports::Task<core::Result<ports::AdminResponse>> send(ports::AdminRequest request) override {
    if (idle_.empty()) idle_.push_back(std::make_unique<StreamClient>(executor_, nodes_, options_));
    std::unique_ptr<StreamClient> client = std::move(idle_.back());
    idle_.pop_back();
    HeaderList headers;
    if (request.is_binary) {
      headers.emplace_back("Content-Type", "application/cbor");
      headers.emplace_back("X-Clouduler", "1");  // Without it, the listener accepts only JSON.
    } else if (request.method != core::HttpMethod::get) {
      headers.emplace_back("Content-Type", "application/json");
    }
    auto response = co_await client->call(request.method, std::move(request.target),
                                          std::move(headers), std::move(request.body));
    if (!response) client->close();
    idle_.push_back(std::move(client));  // Also after a failure, which selects its next node.
    if (!response) co_return std::unexpected(response.error());
    std::string checksum = field_of(*response, "Clouduler-Crc32c");
    co_return ports::AdminResponse{response->status, std::move(response->body),
                                   std::move(checksum)};
  }

 private:
  ports::asio::any_io_executor executor_;
  Endpoints nodes_;
  adapters::HttpClientOptions options_;
  std::vector<std::unique_ptr<StreamClient>> idle_;
};

std::vector<FlagSpec> with_url_flag(const FlagSpec& url, std::vector<FlagSpec> flags) {
  flags.insert(flags.begin(), {url, {"json", "", "", "Print the result as JSON, for scripts"}});
  return with_connection(std::move(flags));
}

ports::Task<int> run_admin_work(ports::asio::any_io_executor executor, const Invocation& invocation,
                                const AdminOptions& options, const AdminWork& work) {
  AdminCall call(invocation, options, std::move(executor));
  const core::Result<int> status = co_await work(call);
  if (status) co_return *status;
  const core::Error& error = status.error();
  if (error.code == core::Errc::invalid && call.client.has_sent()) {
    co_return complain(call.command, error.context, call.api.rejected_status);
  }
  co_return complain(call.command, error);
}

}  // namespace

std::vector<FlagSpec> admin_flags(std::vector<FlagSpec> own) {
  return with_url_flag(
      {"admin-endpoint", "URL", "http://127.0.0.1:9090", "URL of a stream node's admin listener"},
      std::move(own));
}

std::vector<FlagSpec> api_flags(std::vector<FlagSpec> own) {
  return with_url_flag(
      {"api", "URL", "http://127.0.0.1:8420",
       "URL of a node's API, or ssh://[USER@]HOST[:PORT]; separate several URLs with commas to try "
       "each in turn"},
      std::move(own));
}

std::shared_ptr<ports::AdminChannel> http_channel(ports::asio::any_io_executor executor,
                                                  Endpoints nodes,
                                                  adapters::HttpClientOptions options) {
  return std::make_shared<HttpAdminChannel>(std::move(executor), std::move(nodes),
                                            std::move(options));
}

core::Result<AdminOptions> admin_options(const Invocation& invocation, const AdminApi& api) {
  TRY(Endpoints nodes, endpoints_of(invocation.flags, api.name.flag));
  TRY(const bool json, invocation.flags.on("json"));
  return AdminOptions{invocation.command, api, std::move(nodes), json};
}

AdminCall::AdminCall(const Invocation& invocation, AdminOptions options,
                     ports::asio::any_io_executor loop)
    : AdminOptions(std::move(options)),
      arguments(invocation.arguments),
      flags(invocation.flags),
      executor(std::move(loop)),
      client(http_channel(executor, nodes), api.name) {}

int AdminCall::show(const ApiJson& response, const std::string& text) const {
  constexpr auto kReplace = ApiJson::error_handler_t::replace;
  return finish(command,
                print(json ? response.dump(2, ' ', false, kReplace) + "\n" : printable(text)));
}

void AdminCall::progress(std::string line) {
  if (line != last_progress_) tell("{}\n", line);
  last_progress_ = std::move(line);
}

int run_admin(const Invocation& invocation, const core::Result<AdminOptions>& options,
              const AdminWork& work) {
  if (!options) return complain(invocation.command, options.error());
  return run_client(
      [&](auto executor) { return run_admin_work(executor, invocation, *options, work); });
}

std::function<int(const Invocation&)> calls(const AdminApi& api, AdminWork work) {
  return [api, work = std::move(work)](const Invocation& invocation) {
    return run_admin(invocation, admin_options(invocation, api), work);
  };
}

core::Result<std::string> member_path(const AdminCall& call, const char* collection) {
  const std::string& name = call.arguments.at(0);
  if (name.empty()) return core::fail(core::Errc::invalid, "the name must not be empty");
  return std::string(collection) + "/" + escaped(name);
}

std::string warnings_text(const std::vector<std::string>& warnings) {
  std::string text;
  for (const std::string& warning : warnings) text += "warning: " + warning + "\n";
  return text;
}

}  // namespace app
