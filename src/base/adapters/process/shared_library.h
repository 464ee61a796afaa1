#pragma once

#include <string>

#include "base/core/result.h"

namespace adapters {

/// A library that is loaded at run time, so that only its users need it. It is never unloaded.
class SharedLibrary {
 public:
  /// `name` is a soname. not_found: the error has the loader's message.
  static core::Result<SharedLibrary> load(const std::string& name);

  /// The file that was loaded.
  std::string path() const;

  /// Null if the library has no such symbol.
  void* find(const char* symbol) const;

 private:
  explicit SharedLibrary(void* handle) : handle_(handle) {}

  void* handle_;
};

/// The soname of Ceph's client library.
inline constexpr const char* kLibrados = "librados.so.2";

}  // namespace adapters
