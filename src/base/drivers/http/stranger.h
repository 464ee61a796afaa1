#pragma once

#include <string>

#include "base/http/http_message.h"

namespace drivers {

/// Why a request may come from a web page that a browser on this machine shows, rather than from
/// somebody who means it (rule Q20): it names another host than this machine, as a name that was
/// made to point here does; it comes from a page of another origin; or it would change something
/// and is nothing that a form could not send. Empty: it is fine.
///
/// `is_loopback`: the listener is reached from this machine alone; behind one that is not, any name
/// may be its own.
std::string stranger_in(const core::HttpRequest& request, bool is_loopback);

}  // namespace drivers
