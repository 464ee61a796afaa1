#pragma once

#include <functional>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "base/cli/client/stream_client.h"
#include "base/cli/command.h"
#include "base/drivers/admin/admin_client.h"

namespace app {

using drivers::AdminClient;
using drivers::ApiJson;
using drivers::Reply;

/// The conventions of the commands that use one admin API.
struct AdminApi {
  drivers::AdminApiName name;
  int rejected_status;  // The exit status after the node has rejected a request as invalid.
};
constexpr AdminApi kStreamAdmin{
    {drivers::kStreamAdminName.flag, drivers::kStreamAdminName.listener, true}, kFailed};
constexpr AdminApi kContainerApi{drivers::kContainerApiName, kUsage};

/// A command's own flags, with --json, those of with_connection(), and the URL flag: admin_flags()
/// adds that of kStreamAdmin, and api_flags() that of kContainerApi.
std::vector<FlagSpec> admin_flags(std::vector<FlagSpec> own = {});
std::vector<FlagSpec> api_flags(std::vector<FlagSpec> own = {});

/// Uses the nodes in turn, as StreamClient does. Each concurrent request has its own connection.
std::shared_ptr<ports::AdminChannel> http_channel(ports::asio::any_io_executor executor,
                                                  Endpoints nodes,
                                                  adapters::HttpClientOptions options = {});

struct AdminOptions {
  std::string command;
  AdminApi api{};
  Endpoints nodes;
  bool json = false;
};

/// Call it only once, because it may read the access token from stdin.
core::Result<AdminOptions> admin_options(const Invocation& invocation, const AdminApi& api);

/// One run of a command that uses an admin API.
class AdminCall : public AdminOptions {
 public:
  AdminCall(const Invocation& invocation, AdminOptions options, ports::asio::any_io_executor loop);

  /// Prints the response with --json, and otherwise the text. Returns the exit status.
  int show(const ApiJson& response, const std::string& text) const;
  template <class Message>
  int show(const Reply<Message>& reply, const std::string& text) const {
    return show(reply.json, text);
  }

  /// Writes a line to stderr, unless it repeats the previous line.
  void progress(std::string line);

  const std::vector<std::string>& arguments;
  const Flags& flags;
  const ports::asio::any_io_executor executor;
  AdminClient client;

 private:
  std::string last_progress_;
};

/// The body of a command. It returns the exit status, or an error for run_admin() to print.
using AdminTask = ports::Task<core::Result<int>>;
using AdminWork = std::function<AdminTask(AdminCall&)>;

int run_admin(const Invocation& invocation, const core::Result<AdminOptions>& options,
              const AdminWork& work);

/// The CommandSpec::run of a command with this body.
std::function<int(const Invocation&)> calls(const AdminApi& api, AdminWork work);

/// The body of a command that reads `target` and prints it.
template <class Response>
AdminTask get_and_show(AdminCall& call, std::string target,
                       std::string (*text)(const Reply<Response>&)) {
  CO_TRY(const Reply<Response> reply, co_await call.client.get<Response>(std::move(target)));
  co_return call.show(reply, text(reply));
}

/// The CommandSpec::run of a command that always reads the same path.
template <class Response>
std::function<int(const Invocation&)> shows(const AdminApi& api, const char* target,
                                            std::string (*text)(const Reply<Response>&)) {
  return calls(api, [target, text](AdminCall& call) { return get_and_show(call, target, text); });
}

/// The path `collection/NAME` for the command's first argument. invalid: the argument is empty.
core::Result<std::string> member_path(const AdminCall& call, const char* collection);

/// The body of a command that reads `collection/NAME` or a path below it, and prints it.
template <class Response>
AdminTask show_member(AdminCall& call, const char* collection, const char* below,
                      std::string (*text)(const Reply<Response>&)) {
  CO_TRY(const std::string path, member_path(call, collection));
  co_return co_await get_and_show(call, path + below, text);
}

template <class Response>
std::function<int(const Invocation&)> shows_member(const AdminApi& api, const char* collection,
                                                   std::string (*text)(const Reply<Response>&),
                                                   const char* below = "") {
  return calls(api, [=](AdminCall& call) { return show_member(call, collection, below, text); });
}

/// A line for each warning.
std::string warnings_text(const std::vector<std::string>& warnings);

}  // namespace app
