// Loaded with LD_PRELOAD into a node under test: writes down everything that changes the disk below
// one directory, with contents and in order, and every answer that leaves by a socket. What a power
// cut may leave is worked out from that (tests/streams/scenario/support/power).
//
//   DISK_JOURNAL        the file that it appends to, outside of the directory
//   DISK_JOURNAL_BELOW  the directory, absolute and without links
//
// One operation at a time, from before it begins until it is written down: so the order of the
// journal is the order of the disk. A process is killed by making the file $DISK_JOURNAL.kill; it
// ends before its next operation, never between one and its record.
//
// A record: eight u64 (kind, inode, other inode, position, length, sizes of name, second name,
// data), then those three. Directories and files are named by inode, so a renamed folder needs no
// thought.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <netinet/in.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

enum kind {
  kMake = 1,       // inode: of the folder; other: of what is new; position: 1 a folder, 0 a file
  kLink = 2,       // the same, of a file that is there
  kRemove = 3,     // inode: of the folder
  kRename = 4,     // inode, other: of the folders
  kWrite = 5,      // inode, position, data
  kZero = 6,       // inode, position, length: zeros are written, or a hole is made
  kSize = 7,       // inode, length
  kSync = 8,       // inode, of a file or a folder
  kSyncRange = 9,  // inode, position, length: what was just written with RWF_DSYNC
  kAnswer = 10     // inode: port of the client; other: port of the server; data: its beginning
};

struct record {
  uint64_t kind, inode, other, position, length, name, second, data;
};

enum { kAnswerBytes = 256, kPiece = 256 << 10 };

static pthread_mutex_t turn = PTHREAD_MUTEX_INITIALIZER;

static int journal(void) {
  static int fd = -1;
  if (fd < 0) {
    fd = (int)syscall(SYS_openat, AT_FDCWD, getenv("DISK_JOURNAL"),
                      O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    if (fd < 0) abort();
  }
  return fd;
}

static void die_if_told(void) {
  char path[PATH_MAX];
  snprintf(path, sizeof path, "%s.kill", getenv("DISK_JOURNAL"));
  if (syscall(SYS_faccessat, AT_FDCWD, path, F_OK) == 0) kill(getpid(), SIGKILL);
}

static void begin(void) {
  pthread_mutex_lock(&turn);
  die_if_told();
}

static void end(void) {
  int error = errno;
  pthread_mutex_unlock(&turn);
  errno = error;
}

static void put(const void *from, size_t length) {
  for (const char *at = from; length > 0;) {
    ssize_t wrote = syscall(SYS_write, journal(), at, length);
    if (wrote < 0) abort();
    at += wrote;
    length -= (size_t)wrote;
  }
}

static void note(struct record record, const char *name, const char *second, const void *data) {
  int error = errno;
  record.name = name ? strlen(name) : 0;
  record.second = second ? strlen(second) : 0;
  put(&record, sizeof record);
  put(name, record.name);
  put(second, record.second);
  put(data, record.data);
  errno = error;
}

// ---- whose it is -------------------------------------------------------------------------------

static int is_below(const char *path) {
  const char *below = getenv("DISK_JOURNAL_BELOW");
  return strncmp(path, below, strlen(below)) == 0;
}

/// Of a file or folder below the directory; else 0.
static uint64_t inode_of(int fd) {
  char link[64];
  char path[PATH_MAX];
  struct stat status;
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  ssize_t length = readlink(link, path, sizeof path - 1);
  if (length <= 0) return 0;
  path[length] = 0;
  return is_below(path) && fstat(fd, &status) == 0 ? status.st_ino : 0;
}

struct place {
  uint64_t folder;  // Its inode; 0 if it is not below the directory.
  uint64_t inode;   // 0 if there is nothing of that name.
  char name[NAME_MAX + 1];
};

static struct place find(int at, const char *path) {
  struct place found = {0, 0, ""};
  char text[PATH_MAX];
  char folder[PATH_MAX];
  struct stat status;
  int error = errno;
  if (at == AT_FDCWD || path[0] == '/') {
    snprintf(text, sizeof text, "%s", path);
  } else {
    char link[64];
    snprintf(link, sizeof link, "/proc/self/fd/%d", at);
    ssize_t length = readlink(link, text, sizeof text - 1);
    if (length < 0) length = 0;
    snprintf(text + length, sizeof text - (size_t)length, "/%s", path);
  }
  char *slash = strrchr(text, '/');
  snprintf(found.name, sizeof found.name, "%.*s", NAME_MAX, slash ? slash + 1 : text);
  if (slash) *slash = 0;
  if (realpath(slash ? (text[0] ? text : "/") : ".", folder) && is_below(folder) &&
      stat(folder, &status) == 0) {
    found.folder = status.st_ino;
    strcat(strcat(folder, "/"), found.name);
    if (lstat(folder, &status) == 0) found.inode = status.st_ino;
  }
  errno = error;
  return found;
}

// ---- files -------------------------------------------------------------------------------------

static uint64_t position_of(int fd) {
  struct stat status;
  if ((fcntl(fd, F_GETFL) & O_APPEND) != 0 && fstat(fd, &status) == 0)
    return (uint64_t)status.st_size;
  return (uint64_t)lseek(fd, 0, SEEK_CUR);
}

static int is_zero(const char *bytes, size_t length) {
  return length > 0 && bytes[0] == 0 && memcmp(bytes, bytes + 1, length - 1) == 0;
}

static void note_piece(uint64_t inode, uint64_t position, const char *from, size_t length) {
  if (length == kPiece && is_zero(from, length)) {
    note((struct record){kZero, inode, 0, position, length, 0, 0, 0}, 0, 0, 0);
  } else {
    note((struct record){kWrite, inode, 0, position, 0, 0, 0, length}, 0, 0, from);
  }
}

/// Zeros are told by their number: logs are made of them, and the journal stays small.
static void note_write(uint64_t inode, uint64_t position, const char *from, ssize_t length) {
  if (inode == 0) return;
  while (length > 0) {
    size_t piece = length < kPiece ? (size_t)length : kPiece;
    note_piece(inode, position, from, piece);
    position += piece;
    from += piece;
    length -= (ssize_t)piece;
  }
}

static void note_writes(uint64_t inode, uint64_t position, const struct iovec *parts, int count,
                        ssize_t wrote) {
  for (int i = 0; i < count && wrote > 0; ++i) {
    ssize_t length = (ssize_t)parts[i].iov_len < wrote ? (ssize_t)parts[i].iov_len : wrote;
    note_write(inode, position, parts[i].iov_base, length);
    position += (uint64_t)length;
    wrote -= length;
  }
}

ssize_t write(int fd, const void *from, size_t length) {
  begin();
  uint64_t inode = inode_of(fd);
  uint64_t position = inode ? position_of(fd) : 0;
  ssize_t wrote = REAL(write)(fd, from, length);
  note_write(inode, position, from, wrote);
  end();
  return wrote;
}

ssize_t writev(int fd, const struct iovec *parts, int count) {
  begin();
  uint64_t inode = inode_of(fd);
  uint64_t position = inode ? position_of(fd) : 0;
  ssize_t wrote = REAL(writev)(fd, parts, count);
  if (inode) note_writes(inode, position, parts, count, wrote);
  end();
  return wrote;
}

ssize_t pwrite64(int fd, const void *from, size_t length, off64_t position) {
  begin();
  ssize_t wrote = REAL(pwrite64)(fd, from, length, position);
  note_write(inode_of(fd), (uint64_t)position, from, wrote);
  end();
  return wrote;
}

ssize_t pwrite(int fd, const void *from, size_t length, off_t position) {
  return pwrite64(fd, from, length, position);
}

ssize_t pwritev64v2(int fd, const struct iovec *parts, int count, off64_t position, int flags) {
  begin();
  uint64_t inode = inode_of(fd);
  ssize_t wrote = REAL(pwritev64v2)(fd, parts, count, position, flags);
  if (inode) note_writes(inode, (uint64_t)position, parts, count, wrote);
  if (inode && wrote > 0 && (flags & (RWF_DSYNC | RWF_SYNC)) != 0) {
    note((struct record){kSyncRange, inode, 0, (uint64_t)position, (uint64_t)wrote, 0, 0, 0}, 0, 0,
         0);
  }
  end();
  return wrote;
}

ssize_t pwritev2(int fd, const struct iovec *parts, int count, off_t position, int flags) {
  return pwritev64v2(fd, parts, count, position, flags);
}

static void note_size(int fd) {
  struct stat status;
  uint64_t inode = inode_of(fd);
  if (inode == 0 || fstat(fd, &status) != 0) return;
  note((struct record){kSize, inode, 0, 0, (uint64_t)status.st_size, 0, 0, 0}, 0, 0, 0);
}

int ftruncate64(int fd, off64_t length) {
  begin();
  int result = REAL(ftruncate64)(fd, length);
  if (result == 0) note_size(fd);
  end();
  return result;
}

int ftruncate(int fd, off_t length) { return ftruncate64(fd, length); }

int fallocate64(int fd, int mode, off64_t position, off64_t length) {
  begin();
  int result = REAL(fallocate64)(fd, mode, position, length);
  uint64_t inode = result == 0 ? inode_of(fd) : 0;
  if (inode && (mode & FALLOC_FL_PUNCH_HOLE) != 0) {
    note((struct record){kZero, inode, 0, (uint64_t)position, (uint64_t)length, 0, 0, 0}, 0, 0, 0);
  } else if (inode) {
    note_size(fd);
  }
  end();
  return result;
}

int fallocate(int fd, int mode, off_t position, off_t length) {
  return fallocate64(fd, mode, position, length);
}

static void note_sync(int fd) {
  uint64_t inode = inode_of(fd);
  if (inode) note((struct record){kSync, inode, 0, 0, 0, 0, 0, 0}, 0, 0, 0);
}

// The disk of the test need not be waited for: what counts is what is written down.
int fdatasync(int fd) {
  begin();
  note_sync(fd);
  end();
  return 0;
}

int fsync(int fd) { return fdatasync(fd); }

// ---- names -------------------------------------------------------------------------------------

static void note_made(struct place before, int at, const char *path, uint64_t is_folder) {
  struct place made = find(at, path);
  if (before.folder == 0) return;
  note((struct record){kMake, made.folder, made.inode, is_folder, 0, 0, 0, 0}, made.name, 0, 0);
}

static int open_any(const char *path, int flags, int mode) {
  if ((flags & O_ACCMODE) == O_RDONLY && (flags & (O_CREAT | O_TRUNC)) == 0) {
    return REAL(open64)(path, flags, mode);
  }
  begin();
  struct place before = find(AT_FDCWD, path);
  int fd = REAL(open64)(path, flags, mode);
  if (fd >= 0 && before.folder && before.inode == 0) note_made(before, AT_FDCWD, path, 0);
  if (fd >= 0 && before.folder && before.inode != 0 && (flags & O_TRUNC) != 0) note_size(fd);
  end();
  return fd;
}

static int mode_of(int flags, va_list rest) { return (flags & O_CREAT) ? va_arg(rest, int) : 0; }

int open(const char *path, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  int mode = mode_of(flags, rest);
  va_end(rest);
  return open_any(path, flags, mode);
}

int open64(const char *path, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  int mode = mode_of(flags, rest);
  va_end(rest);
  return open_any(path, flags, mode);
}

int mkdir(const char *path, mode_t mode) {
  begin();
  struct place before = find(AT_FDCWD, path);
  int result = REAL(mkdir)(path, mode);
  if (result == 0) note_made(before, AT_FDCWD, path, 1);
  end();
  return result;
}

int link(const char *from, const char *to) {
  begin();
  struct place before = find(AT_FDCWD, from);
  int result = REAL(link)(from, to);
  struct place made = find(AT_FDCWD, to);
  if (result == 0 && made.folder) {
    note((struct record){kLink, made.folder, before.inode, 0, 0, 0, 0, 0}, made.name, 0, 0);
  }
  end();
  return result;
}

int rename(const char *from, const char *to) {
  begin();
  struct place before = find(AT_FDCWD, from);
  struct place after = find(AT_FDCWD, to);
  int result = REAL(rename)(from, to);
  if (result == 0 && before.folder) {
    note((struct record){kRename, before.folder, after.folder, 0, 0, 0, 0, 0}, before.name,
         after.name, 0);
  }
  end();
  return result;
}

static void note_removed(int result, const struct place *gone) {
  if (result != 0 || gone->folder == 0) return;
  note((struct record){kRemove, gone->folder, 0, 0, 0, 0, 0, 0}, gone->name, 0, 0);
}

int unlinkat(int at, const char *path, int flags) {
  begin();
  struct place gone = find(at, path);
  int result = REAL(unlinkat)(at, path, flags);
  note_removed(result, &gone);
  end();
  return result;
}

int unlink(const char *path) {
  begin();
  struct place gone = find(AT_FDCWD, path);
  int result = REAL(unlink)(path);
  note_removed(result, &gone);
  end();
  return result;
}

int rmdir(const char *path) {
  begin();
  struct place gone = find(AT_FDCWD, path);
  int result = REAL(rmdir)(path);
  note_removed(result, &gone);
  end();
  return result;
}

int remove(const char *path) {
  struct stat status;
  if (lstat(path, &status) != 0) return -1;
  return S_ISDIR(status.st_mode) ? rmdir(path) : unlink(path);
}

// ---- answers -----------------------------------------------------------------------------------

static uint64_t port_of(int fd, int (*ask)(int, struct sockaddr *, socklen_t *)) {
  struct sockaddr_in address;
  socklen_t length = sizeof address;
  if (ask(fd, (struct sockaddr *)&address, &length) != 0 || address.sin_family != AF_INET) return 0;
  return ntohs(address.sin_port);
}

static void note_answer(int fd, const char *bytes, size_t length) {
  if (length < 9 || memcmp(bytes, "HTTP/1.1 ", 9) != 0) return;
  if (length > kAnswerBytes) length = kAnswerBytes;
  begin();
  int error = errno;
  note((struct record){kAnswer, port_of(fd, getpeername), port_of(fd, getsockname), 0, 0, 0, 0,
                       length},
       0, 0, bytes);
  errno = error;
  end();
}

ssize_t send(int fd, const void *from, size_t length, int flags) {
  note_answer(fd, from, length);
  return REAL(send)(fd, from, length, flags);
}

ssize_t sendmsg(int fd, const struct msghdr *message, int flags) {
  if (message->msg_iovlen > 0) {
    note_answer(fd, message->msg_iov[0].iov_base, message->msg_iov[0].iov_len);
  }
  return REAL(sendmsg)(fd, message, flags);
}
