#pragma once

#include <vector>

#include "adapters/tls/certificate_files.h"
#include "drivers/access/token_book.h"
#include "drivers/metrics_text.h"

namespace app {

/// What /metrics tells of who was turned away, and of the certificate. `certificate` may be null.
std::vector<drivers::Sample> access_samples(const drivers::TokenBook& tokens,
                                            const adapters::CertificateFiles* certificate);

}  // namespace app
