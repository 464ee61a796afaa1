#pragma once

#include <map>
#include <string>

#include "containers/model/compose/service.h"

namespace container::compose {

/// A service as it was read, and where.
struct ReadService {
  Place place;
  ServiceDraft draft;
};

/// What holds between services: who waits for whom, and who writes where others write (rules Q28
/// and Q44). `left_out`: services of profiles that were not chosen; what may do without them no
/// longer names them afterwards.
void check_services(std::map<std::string, ReadService>& services,
                    const std::map<std::string, Place>& left_out);

}  // namespace container::compose
