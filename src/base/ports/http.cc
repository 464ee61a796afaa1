#include "base/ports/http.h"

namespace ports {

Task<bool> HttpHandler::refuse(HttpExchange&) {
  co_return false;
}

}  // namespace ports
