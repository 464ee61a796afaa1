#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/core/identity.h"
#include "base/core/ids.h"

namespace stream {

/// What a data object's name says: whose it is, who made it, and which it is. Rule P08.
struct DataObject {
  core::ClusterIdentity cluster;
  core::Life life;  // That reserved it.
  core::ObjectId id{};
  bool operator==(const DataObject&) const = default;
};

/// `data/{cluster}/`, before the names of all of a cluster's data objects.
std::string data_prefix(core::ClusterIdentity cluster);

/// `data/{cluster}/{node}/{epoch}/{id as 16 hexadecimal digits}`.
std::string name_of(const DataObject& object);

/// None: not the name of a data object of that cluster.
std::optional<DataObject> data_object_of(core::ClusterIdentity cluster, std::string_view name);

/// kObjectNameSize bytes that say the same inside the object, and back.
void store_data_object(char* at, const DataObject& object);
DataObject load_data_object(const char* at);

}  // namespace stream
