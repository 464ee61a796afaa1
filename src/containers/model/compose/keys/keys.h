#pragma once

#include <functional>
#include <span>
#include <string_view>
#include <vector>

#include "containers/model/compose/syntax/place.h"

namespace container::compose {

/// A key that a map may have, and what becomes of it.
template <class Target>
struct Key {
  std::string_view name;
  void (*read)(const Place& value, Target& target) = nullptr;  // None: it is not supported.
  Severity severity = Severity::error;                         // Whether that changes what runs...
  std::string_view why = {};                                   // ...and what to do instead.
};

/// False, with a message: it is no map.
bool check_map(const Place& place);
void refuse_unsupported(const Place& value, Severity severity, std::string_view why);
void refuse_unknown(const Place& value, const std::vector<std::string_view>& known);

/// Calls `read`, and turns its errors into warnings that the key is ignored. Returns whether it
/// had none.
bool read_leniently(const Place& place, const std::function<void()>& read);

/// Calls `Read`. If that reports errors, they become warnings and `target` keeps its value.
template <auto Read, class Target>
void read_or_ignore(const Place& place, Target& target) {
  Target changed = target;
  if (read_leniently(place, [&] { Read(place, changed); })) target = changed;
}

/// Reads each key of a map as `keys` say. What begins with `x-` is somebody else's.
template <class Target, std::size_t N>
void read_map(const Place& place, const Key<Target> (&keys)[N], Target& target) {
  if (!check_map(place)) return;
  for (const Place& value : place.items()) {
    if (value.key().starts_with("x-")) continue;
    const Key<Target>* found = nullptr;
    for (const Key<Target>& key : keys) {
      if (key.name == value.key()) found = &key;
    }
    if (found == nullptr) {
      std::vector<std::string_view> known;
      for (const Key<Target>& key : keys) known.push_back(key.name);
      refuse_unknown(value, known);
    } else if (found->read == nullptr) {
      refuse_unsupported(value, found->severity, found->why);
    } else {
      found->read(value, target);
    }
  }
}

}  // namespace container::compose
