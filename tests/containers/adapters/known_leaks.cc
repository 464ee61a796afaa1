/// What libraries never free: libraft a few bytes when it cannot read its files, libgit2 what it
/// matches patterns with, and some of a push that is refused. libgit2 runs in a process that ends
/// after a request.
extern "C" const char* __lsan_default_suppressions();

extern "C" const char* __lsan_default_suppressions() {
  return "leak:configurationAdd\nleak:libraft.so\nleak:libpcre2-8\nleak:libgit2.so\n";
}
