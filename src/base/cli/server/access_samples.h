#pragma once

#include <vector>

#include "base/adapters/tls/certificate_files.h"
#include "base/drivers/access/token_book.h"
#include "base/drivers/metrics_text.h"

namespace app {

/// What /metrics tells of who was turned away, and of the certificate. `certificate` may be null.
std::vector<drivers::Sample> access_samples(const drivers::TokenBook& tokens,
                                            const adapters::CertificateFiles* certificate);

}  // namespace app
