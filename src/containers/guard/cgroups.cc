#include "containers/guard/cgroups.h"

#include <dirent.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <cstring>
#include <fstream>
#include <sstream>

#include "containers/guard/board.h"

namespace guard {
namespace {

// Containers make cgroups in theirs, and those may do so again.
constexpr int kDeepest = 8;

/// Reads at most `size` bytes of a small file; how many there were.
std::size_t read_at(int directory, const char* path, char* into, std::size_t size) {
  const int file = ::openat(directory, path, O_RDONLY | O_CLOEXEC);
  if (file < 0) return 0;
  const ssize_t count = ::read(file, into, size);
  ::close(file);
  return count > 0 ? static_cast<std::size_t>(count) : 0;
}

/// Calls `see` with each directory in one, by name.
template <class See>
void each_directory(int directory, See see) {
  struct Entry {
    std::uint64_t inode;
    std::int64_t offset;
    std::uint16_t size;
    std::uint8_t type;
    char name[1];
  };
  alignas(Entry) std::array<char, 4096> bytes;
  for (;;) {
    const long count = ::syscall(SYS_getdents64, directory, bytes.data(), bytes.size());
    if (count <= 0) return;
    for (long at = 0; at < count;) {
      const auto* entry = reinterpret_cast<const Entry*>(bytes.data() + at);
      at += entry->size;
      if (entry->type == DT_DIR && entry->name[0] != '.') see(entry->name);
    }
  }
}

/// Calls `see` with each process of a v1 or v2 cgroup and of those in it, until that returns false.
template <class See>
bool each_process(int parent, const char* path, See& see, int depth = 0) {
  const int directory = ::openat(parent, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (directory < 0) return true;
  bool goes_on = true;
  std::array<char, 4096> text;
  // As many as fit: whoever kills comes again until none is left.
  std::size_t size = read_at(directory, "cgroup.procs", text.data(), text.size());
  while (size > 0 && text[size - 1] != '\n') --size;  // Half a number is another process.
  for (const char* at = text.data(); goes_on && at < text.data() + size; ++at) {
    pid_t pid = 0;
    at = std::from_chars(at, text.data() + size, pid).ptr;
    if (pid > 0) goes_on = see(pid);
  }
  if (depth < kDeepest) {
    each_directory(directory, [&](const char* name) {
      if (goes_on) goes_on = each_process(directory, name, see, depth + 1);
    });
  }
  ::close(directory);
  return goes_on;
}

bool has_process(int root, const char* path) {
  bool found = false;
  const auto see = [&found](pid_t) {
    found = true;
    return false;
  };
  each_process(root, path, see);
  return found;
}

void kill_each(int root, const char* path) {
  const auto see = [](pid_t pid) {
    ::kill(pid, SIGKILL);
    return true;
  };
  each_process(root, path, see);
}

/// Bottom up: a cgroup goes only once it has none in it.
bool remove_tree(int parent, const char* path, int depth = 0) {
  const int directory = ::openat(parent, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (directory < 0) return true;
  if (depth < kDeepest) {
    each_directory(directory, [&](const char* name) { remove_tree(directory, name, depth + 1); });
  }
  ::close(directory);
  return ::unlinkat(parent, path, AT_REMOVEDIR) == 0 || errno == ENOENT;
}

void make_directories(int root, std::string path) {
  for (std::size_t at = path.find('/'); at != std::string::npos; at = path.find('/', at + 1)) {
    path[at] = '\0';
    ::mkdirat(root, path.c_str(), 0755);
    path[at] = '/';
  }
  ::mkdirat(root, path.c_str(), 0755);
}

}  // namespace

// ---- where they are ----------------------------------------------------------------------------

void Cgroups::Path::add(std::string_view part) {
  const std::size_t fits = std::min(part.size(), text.size() - 1 - size);
  std::memcpy(text.data() + size, part.data(), fits);
  size += fits;
}

/// clouduler/GROUP/RUN, or clouduler.slice/clouduler-GROUP.slice/clouduler-GROUP-RUN.slice: a dash
/// in a slice's name is a level, so that a run's own dashes are written otherwise.
Cgroups::Path Cgroups::path_of(std::string_view run, std::string_view file) const {
  Path path;
  if (has_slices_) {
    path.add("clouduler.slice/clouduler-");
    path.add(group_);
    path.add(".slice");
    if (!run.empty()) {
      path.add("/clouduler-");
      path.add(group_);
      path.add("-");
      const std::size_t begin = path.size;
      path.add(run);
      std::replace(path.text.begin() + static_cast<std::ptrdiff_t>(begin),
                   path.text.begin() + static_cast<std::ptrdiff_t>(path.size), '-', '_');
      path.add(".slice");
    }
  } else {
    path.add("clouduler/");
    path.add(group_);
    if (!run.empty()) {
      path.add("/");
      path.add(run);
    }
  }
  if (!file.empty()) {
    path.add("/");
    path.add(file);
  }
  return path;
}

std::string Cgroups::parent_of(std::string_view run) const {
  const std::string path = path_of(run).c_str();
  return has_slices_ ? path.substr(path.rfind('/') + 1) : "/" + path;
}

std::string Cgroups::slice_of(const std::string& group, std::string_view run) {
  Cgroups groups;
  groups.group_ = group;
  groups.has_slices_ = true;
  return groups.parent_of(run);
}

core::Result<Cgroups> Cgroups::open(const std::string& group, bool has_slices) {
  Cgroups groups;
  groups.group_ = group;
  groups.has_slices_ = has_slices;
  std::ifstream mounts("/proc/self/mountinfo");
  for (std::string line; std::getline(mounts, line);) {
    std::istringstream words(line);
    std::string word;
    std::string point;
    for (int i = 0; i < 5; ++i) words >> point;
    while (words >> word && word != "-") {
    }
    std::string kind;
    std::string source;
    std::string options;
    words >> kind >> source >> options;
    if (kind != "cgroup" && kind != "cgroup2") continue;
    const int root = ::open(point.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (root < 0) continue;
    groups.roots_.push_back(root);
    if (kind == "cgroup2") groups.unified_ = root;
    if (("," + options + ",").find(",freezer,") != std::string::npos) groups.freezer_ = root;
  }
  if (groups.unified_ < 0 && groups.freezer_ < 0) {
    return core::fail(core::Errc::unavailable,
                      "this machine has neither cgroup v2 nor the cgroup v1 freezer");
  }
  return groups;
}

bool Cgroups::write(int root, const Path& path, std::string_view text) const {
  const int file = ::openat(root, path.c_str(), O_WRONLY | O_CLOEXEC);
  if (file < 0) return false;
  const ssize_t count = ::write(file, text.data(), text.size());
  ::close(file);
  return count == static_cast<ssize_t>(text.size());
}

// ---- what is done with them --------------------------------------------------------------------

bool Cgroups::make(std::string_view run) const {
  const std::string path = path_of(run).c_str();
  for (const int root : {unified_, freezer_}) {
    if (root < 0) continue;
    make_directories(root, path);
    struct stat there {};
    if (::fstatat(root, path.c_str(), &there, 0) != 0) return false;
  }
  return true;
}

bool Cgroups::remove(std::string_view run) const {
  if (is_populated(run)) return false;
  bool is_gone = true;
  // The engine has made it in all hierarchies.
  for (const int root : roots_) is_gone = remove_tree(root, path_of(run).c_str()) && is_gone;
  return is_gone;
}

void Cgroups::kill(std::string_view run) const {
  if (unified_ >= 0) {
    write(unified_, path_of(run, "cgroup.freeze"), "1");
    // Linux before 5.14 has no such file; there a frozen process of v2 dies of a signal, too.
    if (!write(unified_, path_of(run, "cgroup.kill"), "1")) {
      kill_each(unified_, path_of(run).c_str());
    }
  }
  if (freezer_ < 0) return;
  // An engine that knows only v1 has put nothing into the other one.
  const Path path = path_of(run);
  const Path state = path_of(run, "freezer.state");
  if (has_process(freezer_, path.c_str())) {
    write(freezer_, state, "FROZEN");
    kill_each(freezer_, path.c_str());
    write(freezer_, state, "THAWED");
  } else if (unified_ < 0) {
    write(freezer_, state, "FROZEN");
  }
}

bool Cgroups::has_text(int root, const Path& path, std::string_view text) const {
  if (root < 0) return false;
  std::array<char, 256> bytes;
  const std::size_t size = read_at(root, path.c_str(), bytes.data(), bytes.size());
  return std::string_view(bytes.data(), size).find(text) != std::string_view::npos;
}

bool Cgroups::needs_freezer(std::string_view run) const {
  return freezer_ >= 0 && !has_text(unified_, path_of(run, "cgroup.events"), "populated 1");
}

void Cgroups::set_frozen(std::string_view run, bool is_frozen) const {
  if (unified_ >= 0) write(unified_, path_of(run, "cgroup.freeze"), is_frozen ? "1" : "0");
  if (is_frozen ? needs_freezer(run) : freezer_ >= 0) {
    write(freezer_, path_of(run, "freezer.state"), is_frozen ? "FROZEN" : "THAWED");
  }
}

bool Cgroups::is_frozen(std::string_view run) const {
  return needs_freezer(run) ? has_text(freezer_, path_of(run, "freezer.state"), "FROZEN")
                            : has_text(unified_, path_of(run, "cgroup.events"), "frozen 1");
}

bool Cgroups::is_populated(std::string_view run) const {
  if (has_text(unified_, path_of(run, "cgroup.events"), "populated 1")) return true;
  return freezer_ >= 0 && has_process(freezer_, path_of(run).c_str());
}

std::vector<std::string> Cgroups::found() const {
  std::vector<std::string> runs;
  const int root = unified_ >= 0 ? unified_ : freezer_;
  const int directory = ::openat(root, path_of({}).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (directory < 0) return runs;
  each_directory(directory, [&](std::string_view name) {
    if (has_slices_) {
      const std::size_t prefix = std::string_view("clouduler--").size() + group_.size();
      constexpr std::string_view kEnd = ".slice";
      if (name.size() <= prefix + kEnd.size()) return;
      name = name.substr(prefix, name.size() - prefix - kEnd.size());
    }
    runs.emplace_back(name);
  });
  ::close(directory);
  return runs;
}

core::Result<void> Cgroups::prove() const {
  constexpr std::string_view kRun = "proof";
  const auto fail = [](const char* why) {
    return core::fail(core::Errc::unavailable, fmt::format("the cgroup self-test failed: {}", why));
  };
  remove(kRun);  // Of a guard that was killed right here.
  if (!make(kRun)) return fail("cannot create a cgroup");
  const pid_t child = ::fork();
  if (child < 0) return fail("cannot start a test process");
  if (child == 0) {
    for (;;) ::pause();
  }
  const std::string pid = std::to_string(child);
  bool is_in = true;
  for (const int root : {unified_, freezer_}) {
    if (root >= 0) is_in = write(root, path_of(kRun, "cgroup.procs"), pid) && is_in;
  }
  const bool is_seen = is_populated(kRun);
  kill(kRun);
  // A second is what a kill may take in all (rule Q26).
  bool is_dead = false;
  for (int i = 0; i < 100 && !is_dead; ++i) {
    is_dead = ::waitpid(child, nullptr, WNOHANG) == child;
    if (!is_dead) ::poll(nullptr, 0, 10);
  }
  if (!is_dead) {
    ::kill(child, SIGKILL);
    return fail("killing a cgroup did not kill its process");
  }
  const bool is_empty = !is_populated(kRun) && remove(kRun);
  if (!is_in || !is_seen || !is_empty) {
    return fail("the test cgroup did not report its processes correctly");
  }
  return {};
}

void Cgroups::leave_the_daemon() const {
  const std::string path = "clouduler-guard/" + group_;
  const std::string pid = std::to_string(::getpid());
  for (const int root : roots_) {
    make_directories(root, path);
    // A cpuset takes no process before it has processors. What fails leaves this where it was.
    for (const char* file : {"cpuset.cpus", "cpuset.mems"}) {
      for (const std::string& into : {std::string("clouduler-guard"), path}) {
        std::array<char, 1024> text;
        const std::size_t size = read_at(root, file, text.data(), text.size());
        Path name;
        name.add(into + "/" + file);
        if (size > 0) write(root, name, std::string_view(text.data(), size));
      }
    }
    Path procs;
    procs.add(path + "/cgroup.procs");
    write(root, procs, pid);
  }
}

}  // namespace guard
