#pragma once

#include <string>
#include <string_view>

#include "base/cluster/problem.h"

namespace cluster {

struct CertificateProblemKinds {
  ProblemKind expiring;
  ProblemKind expired;
};

/// Appends a problem if the certificate expires within 14 days. `name` starts the problem's text,
/// as in "the API certificate of node a". `left_ms` is not positive once it has expired.
void check_certificate_expiry(Problems& problems, const CertificateProblemKinds& kinds,
                              std::string subject, std::string_view name, core::WallMs left_ms);

}  // namespace cluster
