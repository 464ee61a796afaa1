#include "base/cli/server/process_samples.h"

#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>

#include "base/cli/version.h"
#include "base/drivers/metrics_text.h"

namespace app {
namespace {

using drivers::Sample;

std::vector<double> own_stat() {
  std::ifstream file("/proc/self/stat");
  return stat_fields({std::istreambuf_iterator<char>(file), {}});
}

/// When the system started, in seconds since 1970; 0 if it does not say.
double boot_time() {
  std::ifstream file("/proc/stat");
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with("btime ")) return std::strtod(line.c_str() + 6, nullptr);
  }
  return 0;
}

double open_files() {
  struct stat facts {};
  if (::stat("/proc/self/fd", &facts) != 0) return 0;
  if (facts.st_size > 0) return static_cast<double>(facts.st_size);  // Linux 6.2 and later.
  std::error_code error;
  double count = 0;
  for (std::filesystem::directory_iterator at("/proc/self/fd", error), end; !error && at != end;
       at.increment(error)) {
    count += 1;
  }
  return count;
}

}  // namespace

std::vector<double> stat_fields(const std::string& text) {
  const std::size_t name_end = text.rfind(')');
  if (name_end == std::string::npos) return {};
  std::istringstream rest(text.substr(name_end + 1));
  char state = 0;
  if (!(rest >> state)) return {};
  std::vector<double> fields{0};
  for (double value = 0; rest >> value;) fields.push_back(value);
  return fields;
}

std::vector<Sample> process_samples() {
  constexpr auto kGauge = Sample::Kind::gauge;
  std::vector<Sample> samples{drivers::sample_of(
      "clouduler_build_info", "Always 1; the labels identify the build", kGauge, 1)};
  samples.back().labels = {{"version", kVersion}, {"compiler", __VERSION__}};
  rusage usage{};
  if (::getrusage(RUSAGE_SELF, &usage) == 0) {
    const auto seconds = [](const timeval& time) {
      return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
    };
    samples.push_back(drivers::sample_of(
        "process_cpu_seconds_total", "User and system CPU time used by the process, in seconds",
        Sample::Kind::counter, seconds(usage.ru_utime) + seconds(usage.ru_stime)));
  }
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) == 0) {
    samples.push_back(drivers::sample_of("process_max_fds",
                                         "Maximum number of open file descriptors", kGauge,
                                         static_cast<double>(limit.rlim_cur)));
  }
  samples.push_back(drivers::sample_of("process_open_fds", "Number of open file descriptors",
                                       kGauge, open_files()));
  // proc(5) counts from 1, and this from its third field.
  constexpr std::size_t kThreads = 20 - 3, kStart = 22 - 3, kVirtual = 23 - 3, kResident = 24 - 3;
  const std::vector<double> stat = own_stat();
  if (stat.size() <= kResident) return samples;
  const auto ticks = static_cast<double>(::sysconf(_SC_CLK_TCK));
  const auto page = static_cast<double>(::sysconf(_SC_PAGESIZE));
  samples.push_back(drivers::sample_of("process_start_time_seconds",
                                       "Start time of the process, in seconds since the Unix epoch",
                                       kGauge, boot_time() + stat[kStart] / ticks));
  samples.push_back(drivers::sample_of("process_threads", "Number of threads in the process",
                                       kGauge, stat[kThreads]));
  samples.push_back(drivers::sample_of("process_virtual_memory_bytes",
                                       "Virtual memory size of the process, in bytes", kGauge,
                                       stat[kVirtual]));
  samples.push_back(drivers::sample_of("process_resident_memory_bytes",
                                       "Resident memory size of the process, in bytes", kGauge,
                                       stat[kResident] * page));
  return samples;
}

}  // namespace app
