#include "base/adapters/process/shared_library.h"

#include <dlfcn.h>
#include <link.h>

#include "base/core/check.h"

namespace adapters {

core::Result<SharedLibrary> SharedLibrary::load(const std::string& name) {
  void* handle = ::dlopen(name.c_str(), RTLD_NOW | RTLD_LOCAL);
  if (handle != nullptr) return SharedLibrary(handle);
  return core::fail(core::Errc::not_found, ::dlerror());
}

std::string SharedLibrary::path() const {
  link_map* loaded = nullptr;
  CHECK(::dlinfo(handle_, RTLD_DI_LINKMAP, static_cast<void*>(&loaded)) == 0);
  return loaded->l_name;
}

void* SharedLibrary::find(const char* symbol) const {
  return ::dlsym(handle_, symbol);
}

}  // namespace adapters
