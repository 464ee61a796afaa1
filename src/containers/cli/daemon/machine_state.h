#pragma once

namespace app {

/// Whether systemd is about to turn this machine off, or to start it anew. False on one without
/// systemd. Blocks for a second or two at most.
bool is_machine_going_off();

}  // namespace app
