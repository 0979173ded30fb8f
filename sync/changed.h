// The former name of sync/events.h. Deprecated: include that header.
#pragma once

#include "events.h"
