/*
 * The values of the options that are "auto", from what the machine offers this process.
 */
#ifndef BASE_CONF_MACHINE_H
#define BASE_CONF_MACHINE_H

#include "conf.h"

/* 0 for what is not known. */
struct conf_machine {
	unsigned processors;
	uint64_t memory; /* bytes */
	uint64_t files;  /* that may be open */
	uint64_t disk;   /* bytes of the store's file system that can be mapped */
};

/* store is its directory, or NULL where the disk does not matter. */
struct conf_machine conf_machine_measure(const char *store);
/* Sets the options that are still 0. */
void conf_machine_fit(const struct conf_machine *machine, struct conf *conf);

#endif
