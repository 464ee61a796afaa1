#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <limits>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "base/core/file_tree.h"
#include "base/core/result.h"
#include "containers/model/spec/service_spec.h"

namespace container {

// Writes and reads the JSON files of a backup.

using BackupJson = nlohmann::ordered_json;

inline core::TreeFile json_tree_file(const BackupJson& json) {
  return {.content = json.dump(2, ' ', false, BackupJson::error_handler_t::replace) + "\n"};
}

/// Reads the fields of one JSON object and keeps the first error.
class FieldReader {
 public:
  FieldReader(BackupJson object, std::string place)
      : object_(std::move(object)), place_(std::move(place)) {
    if (!object_.is_object()) error_ = place_ + ": the value must be a JSON object";
  }

  BackupJson field(const char* key) const {
    return object_.contains(key) ? object_.at(key) : BackupJson();
  }

  bool has(const char* key) const { return object_.contains(key); }

  bool expect(bool holds, const char* key, const char* wanted) {
    if (!holds && error_.empty()) error_ = fmt::format("{}: '{}' must be {}", place_, key, wanted);
    return holds;
  }

  bool flag(const char* key) {
    return expect(field(key).is_boolean(), key, "true or false") && field(key).get<bool>();
  }

  std::uint16_t number(const char* key) {
    const BackupJson value = field(key);
    const bool fits = value.is_number_unsigned() &&
                      value.get<std::uint64_t>() <= std::numeric_limits<std::uint16_t>::max();
    return expect(fits, key, "a number up to 65535") ? value.get<std::uint16_t>() : 0;
  }

  std::string text(const char* key) {
    return expect(field(key).is_string(), key, "a string") ? field(key).get<std::string>() : "";
  }

  Words words(const char* key) {
    const BackupJson list = field(key);
    const auto is_text = [](const BackupJson& item) { return item.is_string(); };
    const bool is_list = list.is_array() && std::all_of(list.begin(), list.end(), is_text);
    return expect(is_list, key, "a list of strings") ? list.get<Words>() : Words();
  }

  core::Result<void> finish() const {
    if (error_.empty()) return {};
    return core::fail(core::Errc::corrupt, error_);
  }

 private:
  BackupJson object_;
  std::string place_;
  std::string error_;
};

}  // namespace container
