// Includes everything that syncline::store offers: replicas, keyspaces and data types.
#pragma once

#include "../crdt/crdt.h"
#include "attachments.h"
#include "edits.h"
#include "elected_job.h"
#include "expiry.h"
#include "finding.h"
#include "gathered_counter.h"
#include "grants.h"
#include "key_json.h"
#include "keyspace.h"
#include "lease.h"
#include "member.h"
#include "order.h"
#include "replica.h"
