#include "containers/adapters/drives/run_record.h"

#include <fcntl.h>

#include <cstdio>

#include "base/adapters/files/file.h"
#include "base/adapters/files/whole_file.h"

namespace adapters {
namespace {

const std::string& boot_id_line() {
  static const std::string line =
      read_file("/proc/sys/kernel/random/boot_id").value_or(std::nullopt).value_or("");
  return line;
}

}  // namespace

core::Result<void> write_run_record(const std::string& file, const std::string& bytes) {
  const std::string temporary = file + ".new";
  const File out = File::open(temporary, O_WRONLY | O_CREAT | O_TRUNC, 0600);
  if (const int error = out ? write_all_at(out.fd(), boot_id_line() + bytes, 0) : errno) {
    return disk_failure("cannot write", temporary, error);
  }
  if (::rename(temporary.c_str(), file.c_str()) != 0) return disk_failure("cannot write", file);
  return {};
}

core::Result<std::string> read_run_record_bytes(const std::string& file) {
  TRY(const auto bytes, read_file(file));
  if (!bytes || !bytes->starts_with(boot_id_line())) return std::string();
  return bytes->substr(boot_id_line().size());
}

}  // namespace adapters
