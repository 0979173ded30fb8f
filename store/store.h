// Includes everything that syncline::store offers: replicas, keyspaces and data types.
#pragma once

#include "crdt/crdt.h"
#include "store/attachments.h"
#include "store/edits.h"
#include "store/elected_job.h"
#include "store/expiry.h"
#include "store/grants.h"
#include "store/journal.h"
#include "store/key_json.h"
#include "store/keyspace.h"
#include "store/lease.h"
#include "store/member.h"
#include "store/order.h"
#include "store/replica.h"
