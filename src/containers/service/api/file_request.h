#pragma once

#include "containers/service/api/api_call.h"

namespace drivers {

// Handlers for configs and secrets. api_routes.cc describes each.

api::ConfigList list_configs(const container::State& state);
api::SecretList list_secrets(const container::State& state);
core::Result<api::File> show_kept_file(const ApiMoment& now, const ApiCall& call, bool is_secret);

/// Creates (POST) or replaces (PUT) a config or a secret. A secret is encrypted before it leaves
/// the connection's thread.
core::Result<ports::Task<core::Result<api::FileResult>>> put_kept_file(ApiCall& call,
                                                                       bool is_secret,
                                                                       api::FileContent content);

ports::Task<core::Result<api::Removed>> remove_kept_file(ApiCall& call, bool is_secret);

}  // namespace drivers
