#pragma once

#include <chrono>
#include <string>

#include "base/adapters/files/file.h"

namespace adapters {

// Blocking sockets, for threads that may wait.

/// Limits the time that each connect, send and receive on the socket blocks.
void set_socket_timeout(const File& socket, std::chrono::seconds timeout);

/// Connects to a Unix stream socket, with that timeout. On failure the file is not open, and errno
/// has the reason.
File connect_unix_socket(const std::string& path, std::chrono::seconds timeout);

/// Waits for a poll event. Returns false if the deadline comes first.
bool await_socket(const File& socket, short event, std::chrono::steady_clock::time_point deadline);

}  // namespace adapters
