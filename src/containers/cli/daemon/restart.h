#pragma once

namespace app {

/// Runs this program anew in this process, with the same words and environment: what it had open is
/// closed, its threads are gone. Returns only if that cannot be.
void start_anew();

}  // namespace app
