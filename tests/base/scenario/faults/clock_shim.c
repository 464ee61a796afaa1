// Loaded with LD_PRELOAD into a node under test: moves that process's wall clock by the number of
// seconds in the target of the symbolic link CLOCK_SHIM_OFFSET.
#include <errno.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int clock_gettime(clockid_t clock, struct timespec* now) {
  if (syscall(SYS_clock_gettime, clock, now) != 0) return -1;
  const char* link = clock == CLOCK_REALTIME ? getenv("CLOCK_SHIM_OFFSET") : NULL;
  const int error = errno;
  char seconds[32] = {0};
  if (link != NULL && readlink(link, seconds, sizeof seconds - 1) > 0) now->tv_sec += atol(seconds);
  errno = error;
  return 0;
}
