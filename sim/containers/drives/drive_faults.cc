#include "sim/base/draw.h"
#include "sim/containers/container_run.h"

namespace sim {

void ContainerRun::schedule_drive_fault() {
  after(draw_time(chance_, std::chrono::seconds(1), std::chrono::seconds(25)), [this] {
    const core::Time duration =
        draw_time(chance_, std::chrono::milliseconds(100), std::chrono::seconds(30));
    const auto hang = [this, duration](ContainerHost& host) {
      note(name_of(host) + ": its shared drive hangs");
      host.drives().set_hung("shared", true);
      after(duration, [this, &host] {
        note(name_of(host) + ": its shared drive responds");
        host.drives().set_hung("shared", false);
      });
    };
    const std::uint64_t kind = chance_.below(100);
    if (kind < 60) {
      count("drive hangs");
      hang(victim());
    } else if (kind < 75) {
      count("drive stalls everywhere");
      for (const auto& host : hosts_) hang(*host);
    } else if (kind < 85) {
      note("the storage refuses to fence");
      storage_.failure = core::Error{core::Errc::unavailable, "the storage is busy"};
      after(duration, [this] { storage_.failure.reset(); });
    } else {
      ContainerHost& host = any();
      note(name_of(host) + ": its managed mount disappears");
      host.drives().lose_mount("shared");
    }
    restore_fenced_machines();
    schedule_drive_fault();
  });
}

/// After a fence command, the operator reboots the machine and then restores its access.
void ContainerRun::restore_fenced_machines() {
  for (const auto& host : hosts_) {
    if (!storage_.shut_out_of.contains({"shared", host->id()})) continue;
    note(name_of(*host) + ": an operator reboots it and restores its access to the storage");
    host->cut_power();
    storage_.shut_out_of.erase({"shared", host->id()});
    host->restore_power();
  }
}

}  // namespace sim
