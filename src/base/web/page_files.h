#pragma once

#include <string_view>

namespace app {

/// A file of the web page, as it was built from web/ and lies in this binary
/// (docs/internals/web-ui.md).
struct PageFile {
  std::string_view path;  // Where it is served.
  std::string_view type;
  std::string_view content;
};

/// Null: there is none at that path.
const PageFile* find_page_file(std::string_view path);

}  // namespace app
