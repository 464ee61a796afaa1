#pragma once

namespace app {

/// Whether systemd is about to turn this machine off, or to start it anew. False on one without
/// systemd. Blocks for 15 seconds at most.
bool is_machine_going_off();

}  // namespace app
