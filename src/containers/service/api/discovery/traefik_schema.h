#pragma once

#include <string_view>

namespace drivers::discovery {

/// The release of Traefik whose options are known.
inline constexpr std::string_view kTraefikRelease = "3.7";

/// The type of the whole dynamic configuration.
inline constexpr std::string_view kRootType = "Configuration";

/// An option of Traefik's dynamic configuration. Its type is one of these:
///
///     string, bool, int, duration
///     list      strings, which a label separates with commas
///     plugin    any tree of strings
///     ignored   an option that Traefik does not read from labels
///     Name      a section with at least one of the options of `Name`
///     Name?     a section that may be empty, and that a label can turn on or off
///     TYPE[]    an array
///     TYPE{}    a map whose keys the user chooses
struct TraefikOption {
  std::string_view name;
  std::string_view type;
};

/// The option of a section, by its name in lower case. nullptr: there is no such option.
const TraefikOption* find_traefik_option(std::string_view section, std::string_view name);

}  // namespace drivers::discovery
