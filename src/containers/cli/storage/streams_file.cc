#include "containers/cli/storage/streams_file.h"

// The assembler finds the file on the include path. CMakeLists.txt compiles this source again when
// the file changes.
__asm__(
    ".pushsection .rodata\n.global streams_stack_text\nstreams_stack_text:\n"
    ".incbin \"packaging/streams-on-storage.yaml\"\n.byte 0\n.popsection\n");
extern "C" const char streams_stack_text[];

namespace app {

std::string_view streams_stack_file() {
  return streams_stack_text;
}

}  // namespace app
