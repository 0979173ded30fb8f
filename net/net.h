// Includes everything that syncline::net offers: nodes, replicas and data types.
#pragma once

#include "../store/store.h"
#include "keys.h"
#include "logins.h"
#include "node.h"
#include "profile.h"
