#pragma once

#include <string>
#include <vector>

#include "containers/model/storage/ceph_row.h"

namespace container {

/// The line `mon_host` of a ceph.conf.
std::string monitors_line(const std::vector<std::string>& addresses);

/// A complete ceph.conf for a program that uses the storage through librados.
std::string client_config(const CephRow& ceph, const std::string& key);

}  // namespace container
