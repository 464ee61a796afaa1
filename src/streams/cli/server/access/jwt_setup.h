#pragma once

#include <memory>
#include <string>

#include "base/core/result.h"
#include "base/drivers/access/jwt_verifier.h"

namespace app {

/// Reads the file of `--jwt-issuers` and the keys that it names, and starts to fetch its JWKS URLs.
/// invalid: names the field and the rule.
core::Result<std::unique_ptr<drivers::JwtVerifier>> open_jwt_verifier(const std::string& path);

}  // namespace app
