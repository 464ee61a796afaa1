#include "tests/streams/support/postgres_server.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <pwd.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <utility>

#include "base/core/check.h"
#include "tests/streams/support/loopback_port.h"

namespace tests {
namespace {

constexpr const char* kUser = "postgres";
constexpr auto kPatience = std::chrono::seconds(60);

/// Of the newest version that is installed.
std::string postgres_programs() {
  std::filesystem::path newest;
  for (const auto& version : std::filesystem::directory_iterator("/usr/lib/postgresql")) {
    if (exists(version.path() / "bin/initdb")) newest = std::max(newest, version.path());
  }
  return newest / "bin/";
}

bool is_root() {
  return ::geteuid() == 0;
}

/// Starts a program; it gets SIGQUIT when this process ends.
pid_t spawn_as_it_is(std::vector<std::string> words, const std::string& output) {
  std::vector<char*> arguments;
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  const pid_t pid = ::fork();
  CHECK(pid >= 0);
  if (pid > 0) return pid;
  ::prctl(PR_SET_PDEATHSIG, SIGQUIT);
  const int file = ::open(output.c_str(), O_WRONLY | O_CREAT | O_APPEND, 0644);
  ::dup2(file, 1);
  ::dup2(file, 2);
  if (::chdir("/") == 0) ::execvp(arguments[0], arguments.data());
  ::_exit(127);
}

/// The same, as the server's user.
pid_t spawn(std::vector<std::string> words, const std::string& output) {
  if (is_root()) {
    const std::vector<std::string> as_user{"setpriv",       "--reuid=postgres", "--regid=postgres",
                                           "--init-groups", "--pdeathsig=QUIT", "--"};
    words.insert(words.begin(), as_user.begin(), as_user.end());
  }
  return spawn_as_it_is(std::move(words), output);
}

int wait_for(pid_t pid) {
  int status = 0;
  CHECK(::waitpid(pid, &status, 0) > 0);
  return status;
}

/// With its owners.
bool copy(const std::string& from, const std::string& to) {
  return wait_for(spawn_as_it_is({"cp", "-a", from, to}, "/dev/null")) == 0;
}

/// What initdb makes. That takes a second, and each test is a process of its own: the first one
/// leaves a copy beside its program.
void make_data(const std::string& data) {
  namespace fs = std::filesystem;
  const std::string kept = fs::read_symlink("/proc/self/exe").parent_path() / "postgres-data";
  if (fs::exists(kept)) {
    CHECK(copy(kept, data));
    return;
  }
  const std::vector<std::string> words{postgres_programs() + "initdb",
                                       "-D",
                                       data,
                                       "-U",
                                       kUser,
                                       "-A",
                                       "trust",
                                       "-E",
                                       "UTF8",
                                       "--no-locale",
                                       "--no-sync"};
  CHECK(wait_for(spawn(words, "/dev/null")) == 0);
  const std::string own = kept + std::to_string(::getpid());
  std::error_code is_there;  // By another test.
  if (copy(data, own)) fs::rename(own, kept, is_there);
  fs::remove_all(own, is_there);
}

/// A moment between two looks at something that another process does.
void look_again_soon() {
  ::poll(nullptr, 0, 10);
}

void give_to_user(const std::string& path) {
  if (!is_root()) return;
  const passwd* user = ::getpwnam(kUser);
  CHECK(user != nullptr);
  CHECK(::chown(path.c_str(), user->pw_uid, user->pw_gid) == 0);
}

}  // namespace

PostgresServer::PostgresServer(std::vector<std::string> settings)
    : settings_(std::move(settings)), port_(free_port()) {
  std::string pattern = (std::filesystem::temp_directory_path() / "clouduler-pg-XXXXXX").string();
  CHECK(::mkdtemp(pattern.data()) != nullptr);
  directory_ = pattern;
  give_to_user(directory_);
  make_data(path("data"));
  start();
}

PostgresServer::~PostgresServer() {
  if (pid_ > 0) end(SIGQUIT);
  std::error_code ignored;
  std::filesystem::remove_all(directory_, ignored);
}

PostgresServer& PostgresServer::shared() {
  static PostgresServer server;
  return server;
}

std::string PostgresServer::fresh_schema() {
  return "s" + std::to_string(++schemas_);
}

std::string PostgresServer::url_at(std::uint16_t port, const std::string& schema) {
  return "postgres://postgres@127.0.0.1:" + std::to_string(port) +
         "/postgres?sslmode=disable&gssencmode=disable&schema=" + schema;
}

int PostgresServer::run_to_end(const std::vector<std::string>& words) {
  return wait_for(spawn(words, "/dev/null"));
}

void PostgresServer::start() {
  std::vector<std::string> words{postgres_programs() + "postgres",
                                 "-D",
                                 path("data"),
                                 "-p",
                                 std::to_string(port_),
                                 "-k",
                                 directory_,
                                 "-c",
                                 "listen_addresses=127.0.0.1",
                                 "-c",
                                 "shared_buffers=16MB",
                                 "-c",
                                 "max_connections=60"};
  for (const std::string& setting : settings_) {
    words.emplace_back("-c");
    words.push_back(setting);
  }
  const auto deadline = std::chrono::steady_clock::now() + kPatience;
  const std::vector<std::string> ready{
      postgres_programs() + "pg_isready", "-q", "-h", "127.0.0.1", "-p", std::to_string(port_)};
  while (std::chrono::steady_clock::now() < deadline) {
    // After a kill, what is left of the old server may keep the new one from starting at first.
    if (pid_ < 0) pid_ = spawn(words, path("log"));
    if (is_listening(port_) && run_to_end(ready) == 0) return;
    if (::waitpid(pid_, nullptr, WNOHANG) == pid_) pid_ = -1;
    look_again_soon();
  }
  CHECK(false && "PostgreSQL does not start");
}

/// Its processes, too: what is left of them might still answer.
void PostgresServer::kill9() {
  ::kill(pid_, SIGSTOP);
  const std::string pid = std::to_string(pid_);
  std::ifstream children("/proc/" + pid + "/task/" + pid + "/children");
  for (pid_t child = 0; children >> child;) ::kill(child, SIGKILL);
  end(SIGKILL);
}

void PostgresServer::stop() {
  end(SIGINT);
}

void PostgresServer::end(int signal) {
  CHECK(pid_ > 0);
  ::kill(pid_, signal);
  ::waitpid(pid_, nullptr, 0);
  pid_ = -1;
}

PgBouncer::PgBouncer(const PostgresServer& server) : port_(free_port()) {
  const std::string config = server.path("pgbouncer.ini");
  // `any` connects everybody as one user, who is named with the database.
  std::ofstream(config) << "[databases]\npostgres = host=127.0.0.1 user=postgres port="
                        << server.port()
                        << "\n[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = " << port_
                        << "\nunix_socket_dir =\nauth_type = any\npool_mode = transaction\n"
                           "default_pool_size = 3\nserver_round_robin = 1\n";
  pid_ = spawn({"/usr/sbin/pgbouncer", config}, server.path("pgbouncer.log"));
  const auto deadline = std::chrono::steady_clock::now() + kPatience;
  while (!is_listening(port_)) {
    CHECK(std::chrono::steady_clock::now() < deadline);
    look_again_soon();
  }
}

PgBouncer::~PgBouncer() {
  ::kill(pid_, SIGKILL);
  ::waitpid(pid_, nullptr, 0);
}

}  // namespace tests
