#pragma once

#include "base/http/refusal.h"

namespace durable {

using http::Parsed;
using http::Refusal;
using http::refuse;

}  // namespace durable
