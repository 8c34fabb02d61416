/* The writes of a day at the border, as the service makes them, for bench/years. */
#ifndef BENCH_YEARS_H
#define BENCH_YEARS_H

#include "nation.h"

#define YEARS_DAY_MS INT64_C(86400000)

/* Each of these writes is about the person or the case with this number. */
typedef void years_write(const struct nation_store *o, struct db_txn *txn, uint64_t number);

years_write years_decide;
/* Stores a face and a portrait for 180 days, in place of those of an earlier visit. */
years_write years_arrive;
years_write years_erase;
/* Erases the next expired visit, if there is one. */
years_write years_expire;
/* These open a case with a whole frame, decide it, and erase it. */
years_write years_refer, years_judge, years_close;

/* Fills the register, and opens the store with an empty gallery of arrivals. */
struct nation_store years_open(uint64_t registered);

#endif
