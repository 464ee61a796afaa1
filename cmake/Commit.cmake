# Run at every build: writes the commit of SOURCE_DIR into OUTPUT, which changes only if that does.
execute_process(COMMAND git describe --always --dirty --abbrev=12 --exclude=*
  WORKING_DIRECTORY ${SOURCE_DIR} OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
if(commit STREQUAL "")
  set(commit unknown)
endif()
file(CONFIGURE OUTPUT ${OUTPUT}
  CONTENT "namespace app {\nconst char* build_commit() { return \"${commit}\"; }\n}\n")
