#include "base/web/page_files.h"

#include <algorithm>
#include <array>

// The assembler puts the files of CLOUDULER_PAGE here as they are: no tool has to turn them into
// C++, and none has to compile that. CMakeLists.txt says where they are, and compiles this file
// again when they change.
#define CLOUDULER_EMBED(name, file)                                                               \
  __asm__(".pushsection .rodata\n.global page_" #name "\n.global page_" #name "_end\npage_" #name \
          ":\n.incbin \"" CLOUDULER_PAGE "/" file "\"\npage_" #name                               \
          "_end:\n.byte 0\n.popsection\n");                                                       \
  extern "C" const char page_##name[];                                                            \
  extern "C" const char page_##name##_end[]

CLOUDULER_EMBED(html, "index.html");
CLOUDULER_EMBED(script, "page.js");
CLOUDULER_EMBED(style, "page.css");

namespace app {
namespace {

std::string_view between(const char* begin, const char* end) {
  return {begin, static_cast<std::size_t>(end - begin)};
}

}  // namespace

const PageFile* find_page_file(std::string_view path) {
  static const std::array<PageFile, 3> kFiles{{
      {"/", "text/html; charset=utf-8", between(page_html, page_html_end)},
      {"/page.js", "text/javascript; charset=utf-8", between(page_script, page_script_end)},
      {"/page.css", "text/css; charset=utf-8", between(page_style, page_style_end)},
  }};
  const auto* found = std::find_if(kFiles.begin(), kFiles.end(),
                                   [path](const PageFile& file) { return file.path == path; });
  return found == kFiles.end() ? nullptr : found;
}

}  // namespace app
