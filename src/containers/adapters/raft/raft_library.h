#pragma once

// The library's headers, which say nothing of C++. Its functions and structs share names, hence the
// `struct` before some of them elsewhere.

#include <uv.h>

extern "C" {
#include <raft.h>
#include <raft/uv.h>
}
