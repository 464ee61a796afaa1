#include "containers/model/uploads/upload_ages.h"

#include <set>
#include <utility>

namespace container {

std::vector<std::string> UploadAges::sweep(const std::vector<std::string>& stored,
                                           const std::vector<UploadRef>& in_use, bool has_quorum) {
  std::map<std::string, int> before = std::exchange(sweeps_, {});
  if (!has_quorum) return {};
  std::set<std::string> unused(stored.begin(), stored.end());
  for (const UploadRef& ref : in_use) unused.erase(ref.digest);
  std::vector<std::string> expired;
  for (const std::string& digest : unused) {
    sweeps_[digest] = before[digest] + 1;
    if (is_expired(digest)) expired.push_back(digest);
  }
  return expired;
}

}  // namespace container
