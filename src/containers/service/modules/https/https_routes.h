#pragma once

#include "containers/model/api/https.h"
#include "containers/service/api/api_call.h"

namespace drivers {

// Handlers for HTTPS. api_routes.cc describes each.

api::HttpsSettings https_settings(const container::State& state);
ports::Task<core::Result<api::ChangedHttps>> change_https(ApiCall& call, api::HttpsChange change);
ports::Task<core::Result<api::HttpsStatus>> show_https(ApiCall& call);
ports::Task<core::Result<api::AddedCertificate>> add_certificate(ApiCall& call,
                                                                 api::NewCertificate request);
ports::Task<core::Result<api::Removed>> remove_certificate(ApiCall& call);

}  // namespace drivers
