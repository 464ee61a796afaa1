#pragma once

#include <boost/asio/awaitable.hpp>

namespace ports {

namespace asio = boost::asio;

/// A coroutine of the logic thread that gives a T. CONTRIBUTING.md has the rules for them.
template <class T>
using Task = asio::awaitable<T>;

}  // namespace ports
